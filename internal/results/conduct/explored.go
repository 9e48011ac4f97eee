package conduct

import (
	"context"
	"fmt"
	"strings"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/explore"
)

// playExplored records an explored run in r. If same is not nil, the run must repeat that history.
func playExplored(ctx context.Context, tr *run.Trial, r *store.Run, same *Identity) error {
	err := tr.Place.Play(ctx, tr, func(op histories.Op) error {
		if same != nil {
			same.note(op)
		}
		return r.Record(op)
	})
	if err == nil {
		err = saveTrace(r.Dir, explore.Messages(tr))
	}
	if err == nil && same != nil {
		return same.verify()
	}
	return err
}

// transcribe adds the transcript of an explored run to o and to the run's directory. It does
// nothing for other runs.
func (o *Outcome) transcribe(tr *run.Trial) error {
	if o.Transcript = explore.Transcript(tr, o.Result); o.Transcript == nil {
		return nil
	}
	return store.Dir(o.Run).SaveFile(store.TranscriptName, []byte(strings.Join(o.Transcript, "\n")+"\n"))
}

// replayable returns an error if tr is an explored run that cannot be repeated in a world. ""
// stands for its own.
func replayable(tr *run.Trial, world string) error {
	if tr.Manifest.Explored != nil && world != "" {
		return fmt.Errorf("an explored run fixes the order of all messages and timers, which the world %s cannot do. Leave out --world", world)
	}
	if err := explore.Repeatable(tr); err != nil {
		return fmt.Errorf("%w. The nodes or run.json have changed since the search. To test a repair, explore %s again", err, tr.Target.Name)
	}
	return nil
}
