package faultkind

// table has a row for each kind of fault. A new row goes last, since reports number their colours in this order.
var table = []Traits{{
	Name: "partition", Links: true, Cuts: true, Colour: "#e8590c",
	Help: "messages between nodes are cut",
	Noun: "a network partition", Effect: "{cuts}",
	Note: "Between nodes that are cut off, packets are dropped silently.",
}, {
	Name: "kill", Halts: true, Ends: true, Crashes: true, Colour: "#e03131",
	Help: "the process crashes by SIGKILL, and restarts later; the page cache survives",
	Noun: "a kill", Effect: "{victims were} down (kill)", Verb: "was killed",
	Note: "A killed process gets SIGKILL; its files and the page cache survive.",
}, {
	Name: "power", Halts: true, Ends: true, Crashes: true, DropsUnsynced: true, Colour: "#c2559b",
	Help: "a power loss: the node is killed, and loses all unsynced writes",
	Noun: "a power loss", Effect: "{victims were} down (power)", Verb: "lost power (and any unsynced writes)",
	Note: "In a power loss, the process gets SIGKILL, and its disk drops unsynced writes.",
}, {
	Name: "pause", Halts: true, Colour: "#1c7ed6",
	Help: "the process is suspended, and keeps its memory",
	Noun: "a pause", Effect: "{victims were} paused",
	Note: "A paused process is frozen by its cgroup, and keeps its memory and its connections.",
}, {
	Name: "stop", Halts: true, Ends: true, Graceful: true, Colour: "#b5763c",
	Help: "the process is asked to end, may finish its step, and restarts later",
	Noun: "a shutdown", Effect: "{victims were} down (stop)", Verb: "was shut down",
	Note: "A process that is shut down gets its container's stop signal, by default SIGTERM.",
}, {
	Name: "clock", Skews: true, Colour: "#9c5fe0",
	Help: "the node's clocks jump, strobe or drift; in a real system the time of day jumps",
	Noun: "a clock fault", Effect: "the clock of {victims} {was skewed}",
}, {
	Name: "disk", Halts: true, Files: true, RealOnly: true, Colour: "#0c9aa8",
	Help: "syncs are slow or stall, writes or syncs fail, or the disk is full",
	Noun: "a disk fault", Effect: "{the disk failed}",
}, {
	Name: "corrupt", Halts: true, Ends: true, Files: true, Damages: true, Lasts: true, RealOnly: true, Colour: "#d6336c",
	Help: "the node is killed, and one of its files is damaged; always in the same minority",
	Noun: "file corruption",
}, {
	Name: "loss", Links: true, Degrades: true, Colour: "#2f9e44",
	Help: "messages to the node are lost",
	Noun: "packet loss", Effect: "messages {to victims} were dropped with a chance of {probability}",
}, {
	Name: "delay", Links: true, Degrades: true, Colour: "#7a8f1a",
	Help: "messages to the node take longer",
	Noun: "network delay", Effect: "messages {to victims} were delayed by about {delay}",
}, {
	Name: "duplicate", Links: true, Colour: "#12937a",
	Help: "messages to the node arrive twice",
	Noun: "duplicated packets", Effect: "messages {to victims} were duplicated with a chance of {probability}",
}, {
	Name: "reorder", Links: true, Colour: "#5c7cfa",
	Help: "later messages overtake some messages to the node",
	Noun: "reordered packets", Effect: "messages {to victims} could overtake each other",
}, {
	Name: "bandwidth", Links: true, Degrades: true, Colour: "#868e96",
	Help: "messages from the node pass at a limited rate",
	Noun: "a bandwidth limit", Effect: "messages {from victims} were limited to {rate} bytes/s",
}, {
	Name: "client", Clients: true, Colour: "#b0820b",
	Help: "the node is cut off from clients only",
	Noun: "a cut between clients and a node", Effect: "{victims were} cut off from clients",
}, {
	Name: "membership", Halts: true, Admin: true, Colour: "#ae58c9",
	Help: "the node leaves the group, and joins it again",
	Noun: "a membership change", Effect: "{victims were} removed from the cluster",
}, {
	Name: "maintenance", Admin: true, Colour: "#4d8fa8",
	Help: "an administrator requests an operation, such as a leadership transfer or a shard split",
	Noun: "an administrative operation", Effect: "an administrator requested the operation “{operation}”",
}, {
	// This is the one fault of an explored run. No nemesis injects it, so it has only words.
	Name: "asynchrony", Colour: "#a08060",
	Noun: "lost, late or repeated messages", Effect: "messages could be lost, late or repeated",
}, {
	Name: "blackhole", Connections: true, RealOnly: true, Colour: "#c2667a",
	Help: "open TCP connections are silently dead, while new ones work",
	Noun: "silently dead connections", Effect: "the open {connections} were silently dead",
}, {
	Name: "reply-loss", Connections: true, RealOnly: true, Colour: "#5f9160",
	Help: "some requests arrive, but their replies are lost",
	Noun: "lost replies", Effect: "{connections} lost {some} replies, and {were then reset}",
}, {
	Name: "reset", Connections: true, RealOnly: true, Colour: "#8a7bb8",
	Help: "some messages reset their TCP connection instead of arriving",
	Noun: "connection resets", Effect: "{connections} were reset at {some messages}",
}, {
	// The user who names a next version claims that it is compatible. An upgrade then asks no more than a shutdown.
	Name: "upgrade", Halts: true, Ends: true, Graceful: true, Lasts: true, Steps: true, RealOnly: true, PromisedWith: "stop", Colour: "#2f8f9d",
	Help: "one node after the other is shut down, and starts in its next version",
	Noun: "a rolling upgrade",
	Note: "An upgraded node gets its stop signal, and then a new container with the same volumes, names and addresses.",
}, {
	// This is the one fault of a run with --fault. Package drill schedules it.
	Name: "drill", UserCommand: true, Colour: "#c9612f",
	Noun: "a drill",
}}
