package kinds

// This file has the anomalies that only the workloads of programs for Maelstrom have.

var echo = []Kind{
	kind("wrong-echo", "a reply must have the value of its request"),
}

var offsets = []Kind{
	kind("missing-at-node", "in the end, each node that serves polls must return each log up to its last acknowledged message").note("Only with `--bin`."),
	kind("uncommitted-offset", "a committed offset that a node lists must not skip a message that no client has committed").note("Only with `--bin`."),
}

var shareOfOK = []Kind{
	kind("low-availability", "the share of the operations that the run demands must succeed").note("Only with `--bin` and `--availability`."),
}
