package docker

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/internal/histories/crashpoint"
	"github.com/torture-harness/torture/nemesis"
)

func TestErasureIsRefused(t *testing.T) {
	during := nemesis.Trigger{During: crashpoint.FirstStart}
	try, pause := crashAt(nemesis.Kill, during, three...), nemesis.Fault{ID: "p", Kind: nemesis.Pause, Targets: three[:1]}
	inject := func(w *World, f nemesis.Fault) error {
		_, err := w.firstStarts.admit(nemesis.InjectOp(f), w.faults.Begin)
		return err
	}
	for want, attempt := range map[string]func(*World) error{
		"precede all operations": func(w *World) error {
			w.firstStarts.admitsClient()
			return inject(w, try)
		},
		"precede all other faults": func(w *World) error {
			_ = inject(w, pause)
			return inject(w, try)
		},
		"in progress": func(w *World) error {
			if err := inject(w, try); err != nil || w.firstStarts.admitsClient() {
				t.Errorf("want that the fault begins, and keeps clients out: %v", err)
			}
			return inject(w, pause)
		},
		"has not served": func(w *World) error {
			_ = inject(w, try)
			w.firstStarts.resume(false)
			return inject(w, try)
		},
		"of all nodes": func(w *World) error { return inject(w, crashAt(nemesis.Kill, during, "n1")) },
		"a kill":       func(w *World) error { return inject(w, crashAt(nemesis.Power, during, three...)) },
	} {
		w := fakeWorld(t, nil, nil)
		if err := inject(w, try); err != errNoFirstStarts {
			t.Fatalf("without the sequence: %v", err)
		}
		w.firstStarts.refusal = nil
		if err := attempt(w); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}
