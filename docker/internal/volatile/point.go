package volatile

import "time"

// The calls at which a crash can fall.
const (
	Write  = "write"
	Sync   = "sync" // of a file or a directory
	Rename = "rename"
	Unlink = "unlink" // also the removal of a directory
)

// A Site is a call on a kind of file. It has two crash points, one before and one after the call.
type Site struct {
	Call string `json:"call"`
	// File is a pattern of paths relative to the root of a disk, see filename.KindOf. A directory ends
	// in a slash, and the root is "./". The file of a rename is its new name.
	File string `json:"file"`
}

// A Point is a place in a program's use of its disks. An empty Call or File matches any.
type Point struct {
	Site
	After bool `json:"after,omitempty"` // the call is performed and answered, and no change after it
}

// A Hit is the call at which a node's disks froze.
type Hit struct {
	Point
	Path string `json:"path"` // of the file, in the form of Site.File
}

// A Census lists the sites that a node has reached while it served.
type Census struct {
	Sites []Count       `json:"sites,omitempty"`
	For   time.Duration `json:"for"` // how long calls were counted, ns
	// Restarts has the calls between two periods of service.
	Restarts []Count `json:"restarts,omitempty"`
	// First has the calls before the first period of service.
	First []Count `json:"first,omitempty"`
}

// A Count is the number of calls at a site.
type Count struct {
	Site
	Calls int64 `json:"calls"`
}
