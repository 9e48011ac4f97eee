package cluster

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/system"
)

func TestASlowStartIsAnnounced(t *testing.T) {
	var said []string
	nodes := []system.Node{{Name: "n1"}, {Name: "n2"}, {Name: "n3"}}
	cl, err := New(Config{
		Dir: t.TempDir(), Nodes: []string{"n1", "n2", "n3"}, Foreign: &Foreign{System: system.System{Nodes: nodes}},
		Say: func(text string) { said = append(said, text) },
	}, faultless{})
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(*testing.T) {
		all, giveUp := cl.Foreigners(), time.Now().Add(4*time.Minute)
		for i, probe := range []string{"alive", "ready", "alive"} {
			all[i].awaited.Store(&probeWait{probe, giveUp})
		}
		defer cl.announceWaits(firstNotice, noticeEvery)()
		for _, m := range all {
			time.Sleep(40 * time.Second)
			m.awaited.Store(nil)
		}
		time.Sleep(time.Hour)
	})
	want := []string{
		"waiting for n1, n3 to be alive and n2 to be ready, at most 3m50s more",
		"waiting for n3 to be alive and n2 to be ready, at most 2m50s more",
	}
	if !slices.Equal(said, want) {
		t.Errorf("got %q, want %q", said, want)
	}
}
