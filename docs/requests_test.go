package docs

import (
	"encoding/json"
	"strings"
	"testing"
)

// commonFields begins the part of an example that all requests share.
const commonFields = `"process":`

// An exchange is a request with its possible answers.
type exchange struct {
	F, Doc, Request string
	Answers         []string
}

func writeRequests(t *testing.T, p *page) {
	var workloads []struct {
		Name, Doc, Model   string
		Guarantees, Models []string
		Requests           []exchange
		Variants           []struct {
			Name, Doc string
			Requests  []exchange
		}
	}
	if err := json.Unmarshal([]byte(torture(t, "workloads --json")), &workloads); err != nil {
		t.Fatal(err)
	}
	p.intro("Requests of the workloads", `This page shows the requests that a client program gets in each workload, as 'torture workloads' prints them.
[Client programs](../clients.md) describes the protocol, with the errors that any request may get.
[Workloads](../workloads.md) explains how the results are judged.`)
	var names []string
	for _, w := range workloads {
		names = append(names, w.Name)
	}
	p.text("%s.", links("", names...))
	_, common, _ := strings.Cut(workloads[0].Requests[0].Request, commonFields)
	p.text("In the examples, `→` marks a request, and `←` marks each possible response. `…` stands for the fields of every request:")
	p.listing("text", commonFields+strings.TrimSuffix(common, "}"))
	for _, w := range workloads {
		p.text("## %s\n\n%s", w.Name, sentence(w.Doc))
		p.text("Guarantee: %s.", inline(strings.Join(w.Guarantees, "; ")))
		switch {
		case len(w.Models) > 0:
			p.text("`--model` is one of %s. The default is %s.", code(w.Models...), code(w.Model))
		case w.Model != "":
			p.text("`--model` is a [consistency model of transactions](../checkers.md#transactions). The default is %s.", code(w.Model))
		}
		writeExchanges(p, w.Requests)
		for _, v := range w.Variants {
			p.text("The [variant](../clients.md#variants) %s %s.", code(v.Name), inline(v.Doc))
			writeExchanges(p, v.Requests)
		}
	}
}

func writeExchanges(p *page, requests []exchange) {
	for _, r := range requests {
		own, _, _ := strings.Cut(r.Request, commonFields)
		p.text("**%s** %s.", code(r.F), inline(r.Doc))
		p.listing("text", "→ "+own+"…}", "← "+strings.Join(r.Answers, "\n← "))
	}
}
