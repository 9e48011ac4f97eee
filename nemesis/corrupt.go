package nemesis

var corruptTraits = traits{params: []string{"file", "shape"}, halts: true}
