package targets_test

import (
	"testing"
	"time"

	"github.com/torture-harness/torture/targets"
)

func TestFlagParse(t *testing.T) {
	var (
		enum     = targets.Enum("e", "", "a", "b")
		yes      = targets.Bool("b", "", true)
		number   = targets.Int("i", "", 5, 1, 10, 7)
		duration = targets.Duration("d", "", time.Minute, time.Second, time.Hour)
	)
	for _, test := range []struct {
		flag        targets.Flag
		value, want string
	}{
		{enum, "b", "b"}, {enum, "c", "want one of a, b"}, {enum, "", "want one of a, b"},
		{yes, "true", "true"}, {yes, "off", "false"}, {yes, "0", "false"}, {yes, "yes", "want true or false"},
		{number, "10", "10"}, {number, "+1", "1"}, {number, "11", "want a whole number from 1 to 10"}, {number, "0", "want a whole number from 1 to 10"}, {number, "1.5", "want a whole number from 1 to 10"},
		{duration, "60s", "1m0s"}, {duration, "1ms", "want a duration from 1s to 1h0m0s"}, {duration, "5", "want a duration from 1s to 1h0m0s"},
	} {
		got, err := test.flag.Parse(test.value)
		if err != nil {
			got = err.Error()
		}
		if got != test.want {
			t.Errorf("%s %q: got %q, want %q", test.flag.Name, test.value, got, test.want)
		}
	}
	for _, f := range []targets.Flag{enum, yes, number, duration} {
		for _, v := range append([]string{f.Default}, f.Values...) {
			if got, err := f.Parse(v); err != nil || got != v {
				t.Errorf("%s: value %q is %q, %v", f.Name, v, got, err)
			}
		}
	}
}

// Between distant regions, other defaults apply, but not instead of what the user or a bug sets.
func TestFlagsApart(t *testing.T) {
	target := targets.Target{
		Flags: []targets.Flag{targets.Int("patience", "", 1, 1, 9)},
		Apart: map[string]map[string]string{"geo": {"patience": "5"}},
		Bugs:  []targets.Bug{{Name: "hasty", Flags: map[string]string{"patience": "2"}}},
	}
	for _, test := range []struct {
		latency, bug, given, want string
	}{
		{"", "", "", "1"}, {"wan", "", "", "1"}, {"geo", "", "", "5"}, {"geo", "", "1", "1"}, {"geo", "hasty", "", "2"}, {"geo", "hasty", "3", "3"},
	} {
		given := map[string]string{}
		if test.given != "" {
			given["patience"] = test.given
		}
		if got := target.FlagsApart(test.latency, test.bug, given)["patience"]; got != test.want {
			t.Errorf("%+v: got %s", test, got)
		}
	}
	if target.Apart["geo"]["patience"] != "5" {
		t.Error("the declaration has changed")
	}
}

// Run directories of earlier versions have on and off as values of a bool.
func TestFlagsOf(t *testing.T) {
	target := targets.Target{Flags: []targets.Flag{targets.Bool("pre-vote", "", true), targets.Int("n", "", 1, 1, 2)}}
	got := target.FlagsOf("", map[string]string{"pre-vote": "off", "n": "7"})
	if got["pre-vote"] != "false" || got["n"] != "7" {
		t.Errorf("got %v", got)
	}
	if err := target.CheckFlags(got); err == nil || err.Error() != "--n 7: want a whole number from 1 to 2" {
		t.Errorf("got %v", err)
	}
}
