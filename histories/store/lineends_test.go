package store

import (
	"strings"
	"testing"
	"testing/iotest"

	"github.com/torture-harness/torture/histories"
)

func TestCarriageReturnsEndLines(t *testing.T) {
	const calls = 2000 // more than a buffer holds
	for name, call := range map[string]string{
		"h.jsonl": `{"process":0,"type":"invoke","f":"read"}` + "\r" + `{"process":0,"type":"ok","f":"read"}` + "\r\n",
		"h.edn":   "{:process 0 :type :invoke :f :read} ; a comment\r{:process 0 :type :ok :f :read}\r",
	} {
		text := strings.Repeat(call, calls)
		h, _, err := Read(iotest.OneByteReader(strings.NewReader(text)), name, histories.ReadOptions{})
		if err != nil || h.Len() != 2*calls {
			t.Errorf("%s: %d ops, %v", name, h.Len(), err)
		}
		_, _, err = Read(strings.NewReader(text+"}\r"+call), name, histories.ReadOptions{})
		if err == nil || !strings.HasPrefix(err.Error(), name+":4001:") {
			t.Errorf("%s: got %v, want an error in line 4001", name, err)
		}
	}
	s, err := readSchedule(strings.NewReader(exampleLine+"\r"+exampleLine+"\r"), "s.jsonl", Limits{})
	if err != nil || len(s.Ops) != 2 {
		t.Errorf("schedule: %d ops, %v", len(s.Ops), err)
	}
}
