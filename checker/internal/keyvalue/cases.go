package keyvalue

import (
	"slices"

	"github.com/torture-harness/torture/checker/internal/explain"
)

// cases has the anomalies of one kind. A proof can take as long as a pass over the history, so
// only those that the Result will have get one.
type cases struct {
	kind  string
	count int
	first []draft // at most explain.Max, sorted by last
}

// draft is an anomaly without its proof.
type draft struct {
	last int32
	tell func(*proof)
}

// found notes an anomaly that rules out the given models, and with them all stronger ones. last
// is the index in the history of its last op, or an estimate. If the anomaly is among the
// earliest of its kind, tell is called after all models have been judged.
func (c *check) found(kind string, last int32, tell func(*proof), rulesOut ...string) {
	for _, model := range rulesOut {
		if !slices.Contains(c.broken, model) {
			c.broken = append(c.broken, model)
		}
	}
	k := c.casesOf(kind)
	k.count++
	at := len(k.first)
	for at > 0 && last < k.first[at-1].last {
		at--
	}
	if most := explain.Max(c.ctx); at < most {
		k.first = slices.Insert(k.first[:min(len(k.first), most-1)], at, draft{last, tell})
	}
}

func (c *check) casesOf(kind string) *cases {
	for _, k := range c.cases {
		if k.kind == kind {
			return k
		}
	}
	c.cases = append(c.cases, &cases{kind: kind})
	return c.cases[len(c.cases)-1]
}

// invalid reports whether an anomaly was found so far.
func (c *check) invalid() bool { return len(c.cases) > 0 }

// explain adds the anomalies to the findings, and returns their drawings by file name.
func (c *check) explain() (files map[string][]byte) {
	for _, k := range c.cases {
		for i, d := range k.first {
			if c.ctx.Err() != nil {
				return nil
			}
			p := &proof{table: c.table}
			d.tell(p)
			a := p.anomaly(k.kind)
			if i == 0 && len(p.arrows) > 0 {
				if files == nil {
					files = map[string][]byte{}
				}
				a.File = k.kind + ".dot"
				files[a.File] = p.drawing(k.kind)
			}
			c.Add(a)
		}
		c.Omit(k.kind, k.count-len(k.first))
	}
	return files
}
