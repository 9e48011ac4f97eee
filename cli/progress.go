package cli

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/torture-harness/torture/cli/terminal"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/run"
)

// progress shows the progress of a run, with the faults in force, in the last line of a
// terminal. If stderr is no terminal, it shows nothing.
type progress struct {
	con   console
	limit time.Duration
	most  time.Duration // replaces limit if clients go on after it; 0: they do not
	done  chan struct{}
	wait  sync.WaitGroup

	mu     sync.Mutex
	now    histories.Time
	counts [5]int   // ops of clients, by histories.Type
	faults []string // IDs of the faults in force, in the order of their injection
}

// watch shows the progress of the run tr until stop is called. The caller passes each
// recorded op to note.
func (con console) watch(tr *run.Trial) (note func(histories.Op), stop func()) {
	p := &progress{con: con, limit: tr.Manifest.TimeLimit, most: tr.Manifest.TimeLimitMax, done: make(chan struct{})}
	if terminal.Is(con.stderr) && !con.json {
		p.wait.Go(p.draw)
	}
	return p.note, p.stop
}

func (p *progress) note(op histories.Op) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.now = op.Time
	if op.Process.Client() {
		p.counts[op.Type]++
		if op.Type == histories.Invoke && !op.Final && op.Time.Duration() > p.limit+time.Second {
			p.limit = max(p.limit, p.most)
		}
		return
	}
	if !op.Process.Nemesis() || op.Type == histories.Invoke {
		return
	}
	e, _ := histories.Decode[nemesis.Evidence](op)
	if op.F == histories.Inject && op.Type == histories.OK {
		p.faults = append(p.faults, e.ID)
	} else {
		p.faults = slices.DeleteFunc(p.faults, func(id string) bool { return id == e.ID })
	}
}

func (p *progress) stop() {
	close(p.done)
	p.wait.Wait()
}

func (p *progress) draw() {
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-p.done:
			terminal.Redraw(p.con.stderr, "")
			return
		case <-tick.C:
			terminal.Redraw(p.con.stderr, p.line())
		}
	}
}

func (p *progress) line() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := time.Duration(p.now).Truncate(100 * time.Millisecond)
	return fmt.Sprintf("%v of %v  ok %d  fail %d  info %d  in force: %s", at, p.limit,
		p.counts[histories.OK], p.counts[histories.Fail], p.counts[histories.Info], strings.Join(p.faults, " "))
}
