package crdt

import (
	"slices"
	"testing"

	"github.com/torture-harness/torture/checker/internal/checkertest"
)

// In the first final read, the add of 2 has lost to the concurrent add of 4, which is permitted. The
// second read does not know the add of 4, and still lacks the add of 2.
func TestPermittedLossDoesNotHideAnother(t *testing.T) {
	h := checkertest.ReadJSON(t, `{"process":0,"node":"n3","type":"ok","f":"add","value":1,"dot":["n3",1],"ts":[1,"n3"],"ctx":{}}
{"process":1,"node":"n2","type":"ok","f":"add","value":2,"dot":["n2",1],"ts":[1,"n2"],"ctx":{"n3":1}}
{"process":2,"node":"n1","type":"ok","f":"add","value":4,"dot":["n1",1],"ts":[2,"n1"],"ctx":{}}
{"process":2,"node":"n1","type":"ok","f":"read","value":4,"vv":{"n1":1,"n2":1,"n3":1},"final":true}
{"process":1,"node":"n2","type":"ok","f":"read","value":1,"vv":{"n2":1,"n3":1},"final":true}`)
	if r := Check(Options{Kind: "lww-counter"}).Check(t.Context(), h); !slices.Contains(checkertest.Kinds(r), "lost-add") {
		t.Errorf("no lost-add in %+v", r.Anomalies)
	}
}
