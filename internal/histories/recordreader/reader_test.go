package recordreader

import (
	"fmt"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/record"
)

// historyOf returns a history with a record of the kind for each value.
func historyOf(t *testing.T, kind record.Record, values ...string) histories.History {
	var b histories.Builder
	for _, v := range values {
		if err := b.Add(histories.Op{Process: histories.Named("n1"), Type: histories.Info, F: kind.Name(), Value: []byte(v)}); err != nil {
			t.Fatal(err)
		}
	}
	return b.History()
}

func TestErrorsNameOpAndField(t *testing.T) {
	for _, test := range []struct {
		kind        record.Record
		value, want string
	}{
		{record.RaftCommit{}, `7`, "idx to be a whole number from 0 on"},
		{record.RaftCommit{}, `{"idx":null}`, "idx"},
		{record.RaftCommit{}, `{"idx":-1}`, "idx"},
		{record.RaftApply{}, `{"idx":0}`, "idx to be a whole number from 1 on"},
		{record.RaftTruncate{}, `{"idx":1,"terms":[1,"2"]}`, "terms to be a list, each element a whole number"},
		{record.PrimaryHeld{}, `{"idx":-1}`, "idx"},
		{record.BreakerResult{}, `{"id":1,"id":2}`, "id to be given once"},
		{record.BreakerResult{}, `{"id":1,"ok":1}`, "ok to be true or false"},
		{record.BreakerHit{}, `{"id":""}`, "id"},
		{record.CommitDecide{}, `{"tx":1,"decision":"no"}`, "decision to be commit or abort"},
		{record.AttemptEnd{}, `{"call":1,"result":"ok","wait":1.5}`, "wait"},
		{record.GossipUpdate{}, `{"dot":["n1",1,1]}`, "dot to be a pair"},
		{record.Chain{}, `{"epoch":1,"chain":[null]}`, "chain"},
		{record.ShardMap{}, `{"assign":[]}`, "assign to be an object"},
	} {
		_, err := New(historyOf(t, test.kind, test.value), test.kind).Read(0)
		if got := fmt.Sprint(err); !strings.HasPrefix(got, "op 0 (") || !strings.Contains(got, "want the field "+test.want) {
			t.Errorf("%T %s: got %v, want the field %s", test.kind, test.value, err, test.want)
		}
	}
}

func TestRecordsDoNotAffectEachOther(t *testing.T) {
	kind := record.RaftTruncate{}
	r := New(historyOf(t, kind, `{"idx":1,"term":2,"terms":[2]}`, `{"idx":0,"terms":[3]}`), kind)
	v, _ := r.Read(0)
	first := *v.(*record.RaftTruncate)
	second, _ := r.Read(1)
	again := Again[record.RaftTruncate](r, 0)
	if got, want := fmt.Sprint(first, second, again, r.Has("idx"), r.Has("term")), "{2 [2] 1} &{0 [3] 0} {2 [2] 1} true false"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The keys and values of other systems can be any JSON.
func TestValuesKeepTheirText(t *testing.T) {
	r := New(historyOf(t, record.RaftApply{}, `{"does":[["w","k",9007199254740993]],"keys":["a",7],"dot":["n2",3]}`))
	key, value, ok := Again[record.RaftApply](r, 0).Does.Write()
	replica, n := Again[record.CRDTUpdate](r, 0).Dot.Dot()
	at, clock := record.Timestamp(5, "n1").Timestamp()
	got := fmt.Sprintf("%s %s %v %v %s %d %d %s", key, value, ok, Again[record.CommitApply](r, 0).Keys, replica, n, at, clock)
	if want := `"k" 9007199254740993 true [a 7] n2 3 5 n1`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
