package nodename

import "testing"

var shop = Services{"lb", "app", "app", "n4", "db"}

func TestAnnotate(t *testing.T) {
	for in, want := range map[string]string{
		"n5: did not restart. n5 ended, as did n1.":   "n5 (db): did not restart. n5 ended, as did n1 (lb).",
		"recovery of n2, n3 and n4; (n5)":             "recovery of n2 (app), n3 (app) and n4; (n5 (db))",
		"n5 (db, leader) lost what n5 wrote":          "",
		`read "at n1 only", or “n2 first”, or ["n3"]`: "",
		"see nodes/n1/log, n2's log, n3:80, n6, n01":  "",
		"n2, line 1 of its log: lost contact with n1": "n2 (app), line 1 of its log: lost contact with n1",
		"try it (--aim n1,n2) or --aim n5":            "",
	} {
		if want == "" {
			want = in
		}
		if got := shop.Annotate(in); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	for _, same := range []Services{nil, {"db", "db"}} {
		if got := same.Annotate("at n1") + same.Label("n1"); got != "at n1n1" {
			t.Errorf("%v: got %s", same, got)
		}
	}
}

func TestList(t *testing.T) {
	if got, want := shop.List([]string{"n1", "n2", "n3", "n4", "clients", "n5"}), "n1 (lb) n2 n3 (app) n4 clients n5 (db)"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
