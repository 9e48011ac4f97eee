package tracer

import (
	"sync"
	"testing"
	"time"
)

func TestManyProgramsAndGoroutines(t *testing.T) {
	var all []*session
	for seed := range uint64(25) {
		all = append(all, start(t, seed, goNode(t, "echo")))
	}
	for _, line := range []string{"a\n", "b\n"} {
		var wg sync.WaitGroup
		for _, s := range all {
			wg.Go(func() { s.play(line, time.Second) })
		}
		wg.Wait()
	}
	for _, s := range all {
		s.want(t, "a\nb\n", nil)
	}
}

func TestStartDoesNotDelayAnotherProgramsClose(t *testing.T) {
	s := start(t, 1, script(t, `
import select
late = 0
while sys.stdin.readline() == "again\n":
    r, w = os.pipe()
    os.write(w, b"x"); os.read(r, 1); os.close(w)
    late += not select.select([r], [], [], 0)[0]
    os.close(r)
print(late)`))
	other, done := tool(t, "true"), make(chan struct{})
	go Do(func() {
		defer close(done)
		for range 100 {
			if p, err := Start(Command{Path: other, Args: []string{other}}); err == nil {
				p.Close()
			} else {
				t.Error(err)
			}
		}
	})
	for {
		select {
		case <-done:
			s.play("end\n", time.Second)
			s.want(t, "0\n", success)
			return
		default:
			s.play("again\n", time.Second)
		}
	}
}
