package hunts

import (
	"reflect"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/torture-harness/torture/internal/hunt"
)

func knownOf(t testing.TB, text string) Known {
	t.Helper()
	known, err := readKnown("known.txt", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return known
}

func TestKnownAsPeopleSaveIt(t *testing.T) {
	const text = "# issue 12\nlost under power,kill\n\nnode-panic: term N: is old # really\n\"double booking\" under pause: seat\nlost under kill with stale,\"a:b\": text\n"
	want := Known{
		{Anomaly: "lost", Under: []string{"kill", "power"}}, {Anomaly: "node-panic", Text: "term N: is old # really"},
		{Anomaly: "double booking", Under: []string{"pause"}, Text: "seat"}, {Anomaly: "lost", Under: []string{"kill"}, With: []string{"a:b", "stale"}, Text: "text"},
	}
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	for _, saved := range []string{
		text, strings.TrimSpace(text), "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), wide,
		strings.NewReplacer(",", " , ", "\n", " \n\t", " under", "\tunder").Replace(text),
		"\x1b[1m" + strings.ReplaceAll(text, "\n", "\x1b[0m\n\x1b[1;31m"),
	} {
		if got := knownOf(t, saved); !reflect.DeepEqual(got, want) {
			t.Errorf("%q gives %q", saved, got)
		}
	}
	for saved, remedy := range map[string]string{strings.ReplaceAll(text, "\n", "\r"): "with LF", "lost with stale under kill": "want ANOMALY"} {
		_, err := readKnown("known.txt", strings.NewReader(saved))
		if err == nil || !strings.Contains(err.Error(), remedy) {
			t.Errorf("%q gives the error %v", saved, err)
		}
	}
	for _, e := range want {
		if got := knownOf(t, e.String()); !reflect.DeepEqual(got, Known{e}) {
			t.Errorf("%s is read as %q", e, got)
		}
	}
	if knownOf(t, "") == nil {
		t.Error("an empty file counts as no file")
	}
}

func TestWrongLinesOfKnownAreNamed(t *testing.T) {
	_, err := readKnown("known.txt", strings.NewReader("lost\nlost power\nlost under powr\nlost # old\nlost under\n: text\n\xff\nlost with\nlost under with stale\n"))
	for _, want := range []string{`known.txt:2: "lost power": want ANOMALY`, `known.txt:3: fault "powr" is unknown`, "known.txt:4:", "known.txt:5:", "known.txt:6:", "known.txt:7: this is not text", "known.txt:8:", "known.txt:9:"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q in: %v", want, err)
		}
	}
}

func TestKnownCoversOnlyWholeSeeds(t *testing.T) {
	known := knownOf(t, "lost under power\nnode-panic: is old")
	lost := func(faults ...string) hunt.Symptom { return hunt.Symptom{Anomaly: "lost", Faults: faults} }
	for i, c := range []struct {
		symptoms []hunt.Symptom
		want     bool
	}{
		{[]hunt.Symptom{lost("delay", "power")}, true},
		{[]hunt.Symptom{lost("partition")}, false},
		{[]hunt.Symptom{lost("power"), {Anomaly: "node-panic", Cause: "term N is old"}}, true},
		{[]hunt.Symptom{lost("power"), {Anomaly: "node-panic", Cause: "no leader"}}, false},
		{nil, false},
	} {
		if got := known.Covers(hunt.Seed{Symptoms: c.symptoms}); got != c.want {
			t.Errorf("case %d: %v", i, got)
		}
	}
}

// An anomaly without a message of a node has its sentence as the message.
func TestTextOfASentence(t *testing.T) {
	known := knownOf(t, "lost with stale: key 7:\nlost: never\nnode-panic: op")
	all := sightings{}
	for seed, sentence := range []string{"key 7: op 3 added 1", "key 8: op 3 added 1", "key 7: op 9 added 2"} {
		symptoms := []hunt.Symptom{{Anomaly: "lost", Sentence: sentence}, {Anomaly: "stale", Follows: &hunt.Symptom{Anomaly: "lost"}}}
		if got := known.Covers(hunt.Seed{Symptoms: symptoms}); got != (seed != 1) {
			t.Errorf("%s: covered %t", sentence, got)
		}
		for _, s := range known.attribute(symptoms) {
			all.add(sighting{Symptom: s, Seeds: 1, Example: Example{Seed: uint64(seed)}})
		}
	}
	groups := all.groups(known, faultCounts{})
	if len(groups) != 2 || groups[0].Entry != "lost with stale" || groups[0].Seeds != 1 || !groups[1].Known || groups[1].Seeds != 2 {
		t.Errorf("%+v", groups)
	}
	if absent := all.absent(known); len(absent) != 2 || absent[0] != "lost: never" {
		t.Errorf("absent: %q", absent)
	}
	if known.Covers(hunt.Seed{Symptoms: []hunt.Symptom{{Anomaly: "node-panic", Cause: "(further messages)", Sentence: "op 3: n1 panicked"}}}) {
		t.Error("the sentence of one panic covers others")
	}
}

func TestOverlongLineOfKnown(t *testing.T) {
	_, err := readKnown("known", strings.NewReader("lost\nlost: "+strings.Repeat("x", lineMax)))
	if err == nil || !strings.HasPrefix(err.Error(), "known:2: the line is longer than 64 KiB: ") {
		t.Errorf("got %.200v", err)
	}
}
