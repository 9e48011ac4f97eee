package conduct

import (
	"fmt"

	"go.uber.org/zap"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/trust"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/run/hunted"
	"github.com/torture-harness/torture/internal/sim/programs"
)

// Admit returns an error if tr, which was read from path, has commands, containers or addresses that this user has
// neither given nor agreed to. It shows them first. With c.Trust, it remembers them instead. It executes and
// contacts nothing.
//
// Replay and Shrink call Admit. Any other caller must do so before it passes a trial of Open to Do.
func (c *Conductor) Admit(tr *run.Trial, path string) error {
	if c.Trust == OwnRun {
		return nil
	}
	request, err := trust.Stored(c.Targets, tr)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if request.Trusted() {
		return nil
	}
	if p := tr.Manifest.Program; p != nil {
		_, err = programs.Describe(tr.Options(), *p)
	}
	if err != nil { // the user may only be in another directory
		return fmt.Errorf("%s: %w", path, err)
	}
	c.say("the run executes or contacts the following, with your rights and your environment:")
	for _, line := range request.Lines() {
		c.say("  " + line)
	}
	if c.Trust != Agreed {
		return fmt.Errorf("%s: there is no record that you have given these commands, containers or addresses, so nothing was started. If you trust them, pass --trust", path)
	}
	err = request.Remember()
	if err != nil {
		c.say(fmt.Sprintf("note: --trust holds only for this command, since it cannot be remembered: %v", err))
	}
	return nil
}

// Trust says which stored runs a Conductor may execute.
type Trust int

// The values of Trust.
const (
	Remembered Trust = iota // those whose commands, containers and addresses the user has given or agreed to before
	Agreed                  // all, since the user agrees now
	OwnRun                  // all, since the present command has made them
)

// remember notes that the user has given or agreed to all that tr executes. A run goes on without that note, and
// its replay then asks.
func (c *Conductor) remember(tr *run.Trial, log *zap.Logger) {
	request, err := trust.Given(c.Targets, tr)
	rememberOrLog(request, err, log)
}

// rememberCopies is like remember, for the copies of programs that the run o has stored. It skips a run that its hunt
// deletes, since a command may name a file that changes with each seed.
func (c *Conductor) rememberCopies(tr *run.Trial, o *Outcome, log *zap.Logger) {
	if o == nil || hunted.Is() && o.Verdict == checker.Valid {
		return
	}
	request, err := trust.Copied(c.Targets, tr, store.Dir(o.Run))
	rememberOrLog(request, err, log)
}

func rememberOrLog(request trust.Request, err error, log *zap.Logger) {
	if err == nil {
		err = request.Remember()
	}
	if err != nil {
		log.Info("a replay of the run will need --trust", zap.Error(err))
	}
}
