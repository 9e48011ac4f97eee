package refusal

import (
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

// serial returns a history of calls that do not overlap. Each is written as a process's digit, an operation, and
// ok, info or an error, such as "0 acquire ok; 1 acquire held".
func serial(t *testing.T, calls string) histories.History {
	var ops []histories.Op
	for call := range strings.SplitSeq(strings.Trim(calls, "; "), ";") {
		words := strings.Fields(call)
		begin := histories.Op{Process: histories.Process(words[0][0] - '0'), Type: histories.Invoke, F: words[1]}
		end := begin
		switch words[2] {
		case "ok":
			end.Type = histories.OK
		case "info":
			end.Type = histories.Info
		default:
			end.Type, end.Error = histories.Fail, words[2]
		}
		ops = append(ops, begin, end)
	}
	h, err := histories.Of(ops...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

func TestHolderOfAReentrantLockExplainsHeld(t *testing.T) {
	h := serial(t, strings.Repeat("0 acquire ok; 0 acquire ok; 0 release ok; 1 acquire held; 0 release ok; ", 5))
	if why := Lock(h, 0, true); why != "" {
		t.Errorf("a reentrant lock: %s", why)
	}
	if Lock(h, 0, false) == "" {
		t.Error("the refusals of another lock are explained")
	}
}

func TestOnlyAFreeLockIsRefusedWithoutGrounds(t *testing.T) {
	for calls, want := range map[string]bool{
		"0 acquire ok; 0 release ok":                 true,
		"0 acquire ok; 1 acquire ok; 1 release ok":   true,
		"0 acquire ok; 0 release ok; 1 acquire held": true,
		"0 acquire ok":                                 false,
		"0 acquire ok; 0 release info":                 false,
		"0 acquire ok; 0 release ok; 1 acquire info":   false,
		"0 acquire ok; 0 acquire ok; 0 release ok":     false,
		"0 acquire ok; 1 acquire ok; 0 release ok":     false,
		"0 acquire ok; 0 release ok; 1 acquire broken": true,
	} {
		if h := serial(t, calls+"; 2 acquire held"); Groundless(h)[h.Len()-1] != want {
			t.Errorf("after %s: want %t", calls, want)
		}
	}
}

func TestTransactionOfUnknownOutcomeExplainsOneAbort(t *testing.T) {
	if why := Aborted(serial(t, "1 txn info; 0 txn aborted; 2 txn info; 0 txn aborted; 3 txn info; 0 txn aborted")); why != "" {
		t.Errorf("each abort follows a timeout: %s", why)
	}
	if Aborted(serial(t, "1 txn info; "+strings.Repeat("0 txn aborted; ", 4))) == "" {
		t.Error("one timeout explains four aborts")
	}
}
