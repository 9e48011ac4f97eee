package canary

import gen "github.com/torture-harness/torture/generators"

// Use makes work the source of the canaries, for a workload that cannot simply go on. It replaces
// Follow, and does nothing for a nil Phase.
func (p *Phase) Use(work gen.Generator) {
	if p != nil {
		p.work = gen.Clients(work)
	}
}
