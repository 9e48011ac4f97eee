package kinds

// sequentialKinds are the anomalies that break sequential consistency and no weaker model.
var sequentialKinds = []Kind{
	kind("nonsequential", "all calls must seem to happen in one order that respects the order of each session").note("The anomaly violates the model `sequential`.").
		with(Traits{Noun: "violation of sequential consistency"}),
}
