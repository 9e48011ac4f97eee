package docs

import (
	"testing"

	"github.com/torture-harness/torture/checker/object"
	"github.com/torture-harness/torture/generators/synth"
)

func writeGen(_ *testing.T, p *page) {
	p.intro("Kinds of generated histories", `This page lists the kinds of histories that 'torture gen KIND' writes, with their anomalies and models.
[Histories](../histories.md) explains how they are generated, and [the command's help](commands.md#gen) has the flags.`)
	var operations, anomalies []row
	for _, k := range synth.Kinds() {
		operations = append(operations, row{code(k.Name), inline(k.Doc)})
		anomalies = append(anomalies, row{code(k.Name), code(k.Anomalies...)})
	}
	p.text("## Kinds\n\nAn arrow precedes the result of an operation.")
	p.table(row{"Kind", "Operations"}, operations)
	p.text("## Anomalies\n\n`--anomaly NAME` plants one of these anomalies in the history.")
	anomalies = append(anomalies, row{"`register` in a [replicated store](#models)", code(synth.StoreAnomalies()...)})
	p.table(row{"Kind", "Anomalies"}, merged(anomalies, 0, ", "))
	p.text("## Models")
	p.text("For `list-append` and `rw-register`, `--model` selects the isolation level of the simulated database: %s.", code(synth.Models()...))
	p.text("For `register`, `--model` is `linearizable`, or selects a replicated store with a weaker model: %s.", code(object.KeyValueModels()...))
}
