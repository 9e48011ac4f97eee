package jsontext

// OpFields are the names of an op's own members in the JSON of a history. The last three are
// histories.TypeMark, histories.KeyMark and histories.OpsMark. The list is here since node needs it
// too, and imports no other package. The reader of package histories relies on its order.
var OpFields = []string{"index", "time", "process", "type", "f", "value", "key", "node", "final", "error", "lamport", "torture/type", "torture/keyed", "torture/ops"}
