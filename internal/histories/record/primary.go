package record

// PrimaryAppend records that the primary appends an entry to its log.
type PrimaryAppend struct {
	Term uint64  `json:"term,omitempty" want:"optional"` // optional: the primary's term, if there are failovers
	Idx  int     `json:"idx" want:"nonzero"`             // the position of the entry, from 1
	Op   string  `json:"op,omitempty" want:"id"`         // its name
	Does Effects `json:"does" want:"optional"`           // optional: its effects, a list of ["w", key, value] and ["append", key, value]
}

// PrimaryApply records that a replica appends an entry to its log.
type PrimaryApply struct {
	Idx int    `json:"idx" want:"nonzero"`     // the position of the entry
	Op  string `json:"op,omitempty" want:"id"` // its name
}

// PrimaryHeld records that the node has its log on disk.
type PrimaryHeld struct {
	Idx int `json:"idx" want:"natural"` // the last entry there
}

// PrimaryTruncate records that the node cuts its log. The name "rtruncate" means the same.
type PrimaryTruncate struct {
	Idx int `json:"idx" want:"natural"` // the last entry that remains
}

// PrimaryPromote records that the node becomes the primary. A "role" record with the role "primary"
// means the same.
type PrimaryPromote struct {
	Term uint64 `json:"term" want:"optional"` // its term
}

// PrimaryFinalLog records that the node has this log at the end.
type PrimaryFinalLog struct {
	Len  int      `json:"len" want:"unjudged"`               // optional: the number of entries; not judged
	Ops  []string `json:"ops" want:"optional,id"`            // the names of the entries
	From int      `json:"from,omitempty" want:"optional"`    // optional: the position of the first, by default 1
	Hash string   `json:"hash,omitempty" want:"optional,id"` // optional: a hash of the log, in place of the names
}

func (PrimaryAppend) Name() string   { return "append" }
func (PrimaryApply) Name() string    { return "apply" }
func (PrimaryHeld) Name() string     { return "held" }
func (PrimaryTruncate) Name() string { return "truncate" }
func (PrimaryPromote) Name() string  { return "promote" }
func (PrimaryFinalLog) Name() string { return "final-log" }
