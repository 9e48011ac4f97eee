package system

// Writeback is a model of a disk: it says which unsynced writes survive a power loss. In each model, sync and
// syncfs make all data and names durable.
//
// All models but WritebackStrict have a journal. A creation, renaming, removal or truncation is durable after the next
// sync of any file or directory of the node. So is the data of a file that was renamed over another one. A power loss
// before that sync undoes these changes. With WritebackOrdered and WritebackPages, it does so with probability ½, and
// then keeps no unsynced write either.
type Writeback string

// The models of a disk.
const (
	WritebackNone    Writeback = "none"    // no unsynced write survives
	WritebackOrdered Writeback = "ordered" // a random prefix of each file's unsynced writes survives
	WritebackPages   Writeback = "pages"   // each unsynced page survives at random
	// WritebackStrict is like WritebackNone. In addition, a creation, renaming or removal survives only
	// after a sync of its directory. The exception is a file that replaces another one before it is
	// synced: it keeps its new name, and loses its data.
	WritebackStrict Writeback = "strict"
)

// Writebacks lists the models, the default first.
var Writebacks = []Writeback{WritebackNone, WritebackOrdered, WritebackPages, WritebackStrict}

// Doc returns the effect of a power loss under w, or "" if w is not a model.
func (w Writeback) Doc() string {
	return map[Writeback]string{
		WritebackNone:    "no unsynced write survives",
		WritebackOrdered: "a random prefix of each file's unsynced writes survives",
		WritebackPages:   "each unsynced page survives at random",
		WritebackStrict:  "no unsynced write survives, and no change of a name without a sync of its directory",
	}[w]
}
