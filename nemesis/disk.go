package nemesis

var diskTraits = traits{params: []string{"delay", "file", "shape"}, halts: true}
