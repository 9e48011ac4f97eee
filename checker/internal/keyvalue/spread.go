package keyvalue

import "github.com/torture-harness/torture/checker/internal/spread"

// stalled returns a Finding if the store has stopped to commit or to replicate. converges means that
// all nodes must order the writes of a key alike. followsReads means that a write must follow what its session has read.
func (t *table) stalled(converges, followsReads bool) spread.Finding {
	likely := t.likelySources()
	call := func(i int32) spread.Call { return spread.Call{Begin: t.ops[i].begin, End: t.ops[i].end} }
	writes, reads := make([][]spread.Call, len(t.keys)), make([][]spread.Read, len(t.keys))
	for i := range t.len() {
		o := t.ops[i]
		if o.source == ambiguous && likely != nil {
			o.source = likely[i]
		}
		switch {
		case o.unsure:
		case o.write:
			writes[o.key] = append(writes[o.key], call(i))
		case o.source == fromInitial:
			reads[o.key] = append(reads[o.key], spread.Read{Call: call(i), Source: spread.Initial})
		case o.source >= 0:
			reads[o.key] = append(reads[o.key], spread.Read{Call: call(i), Source: call(o.source)})
		}
	}
	tracker := spread.Track(t.h)
	tracker.MayDiverge, tracker.WritesFollowReads = !converges, followsReads
	for key := range t.keys {
		tracker.AddKey(writes[key], reads[key])
	}
	return tracker.Stalled()
}
