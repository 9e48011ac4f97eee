package gossip

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/torture-harness/torture/checker/internal/causal"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/records"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/histories/timeline"
)

// An answer is an update that a replica acknowledged, or a read that succeeded.
type answer struct {
	view              // versions that the answer shows; for an update, only op, replica and values are set
	begin       int   // index of the op that invoked the request
	coordinator int32 // the node that the client asked; it may have forwarded the request to the replica
	isRead      bool
	life        int      // number of crashes of the replica before the answer, or -1 if it crashed while it answered
	version     *version // the version that an update made; nil for reads, and if the answer has no dot
	process     histories.Process
}

// Span returns the indices of the answer's invocation and completion.
func (a *answer) Span() (begin, end int) { return a.begin, a.op }

// readAnswers reads the answers to clients, and groups them by key.
func (g *gossip) readAnswers(ctx context.Context) error {
	var lives timeline.Lives // durable replicas keep their state in a crash
	if !g.Durable {
		lives = g.crashes
	}
	for c := range g.h.Spans() {
		node := records.NodeOf(g.h, c.Begin)
		coordinator := g.replicas.Of([]byte(node))
		if c.Outcome != histories.OK {
			if g.h.F(c.Begin) == "read" {
				g.key(g.h.Key(c.Begin)).addUnknownRead(coordinator, c.Begin)
			}
			continue
		}
		if by := g.h.Ext(c.End, "by"); !jsontext.Null(by) {
			node = display.Name(jsontext.Text(by))
		}
		a := &answer{process: g.h.Process(c.Begin), view: view{op: c.End, replica: g.replicas.Of([]byte(node))}, begin: c.Begin, coordinator: coordinator, life: lives.Of(node, c.Begin, c.End)}
		g.served[a.replica] = true
		switch f := g.h.F(c.Begin); f {
		case "write", "delete":
			if f == "write" {
				a.values = []string{jsontext.Text(g.h.Value(c.Begin))}
			}
			if d, ok := g.replicas.Dot(g.h.Ext(c.End, "dot")); ok {
				a.version = g.versions.of(d)
			}
		case "read":
			if err := g.readRead(g.key(g.h.Key(c.Begin)), a); err != nil {
				return err
			}
		case "final":
			if seen, ok := g.replicas.Vector(g.h.Value(c.End)); ok && seen != nil {
				g.finalVectors[a.replica] = finalVector{c.End, seen}
			} else if !ok {
				records.Incomparable(g.Findings, c.End, "final answer", g.h.Value(c.End), `a vector such as {"n1":3}`)
			}
			continue
		default:
			g.unsupported[f] = true
			continue
		}
		k := g.key(g.h.Key(c.Begin))
		k.answers = append(k.answers, a)
	}
	return ctx.Err()
}

// readRead parses the result of a read into the answer a: the returned values, the
// versions that they belong to, and all versions that the replica knew. It also judges
// the values with checkValues.
func (g *gossip) readRead(k *key, a *answer) error {
	wrong := func(name string, raw []byte, want string) error {
		return fmt.Errorf("op %d (read): %s %.80s: want %s", a.op, name, raw, want)
	}
	g.Key = k.name
	g.reads++
	a.isRead, a.hidesDeletes, a.final = true, true, g.end.Judged && g.h.Final(a.begin)
	raw, dots, known := g.h.Value(a.op), g.h.Ext(a.op, "dots"), g.h.Ext(a.op, "ctx")
	if g.lww && !jsontext.Null(raw) {
		a.values = []string{jsontext.Text(raw)}
	} else if !g.lww && !jsontext.Null(raw) && !jsontext.Elements(raw, func(e []byte) { a.values = append(a.values, jsontext.Text(e)) }) {
		return wrong("value", raw, "a list of values")
	}
	slices.Sort(a.values)
	a.values = slices.Compact(a.values)
	var ok bool
	if a.live, ok = g.replicas.Dots(dots); !ok {
		return wrong("dots", dots, "a list of dots, [replica, n]")
	}
	vector, ok := g.replicas.Vector(known)
	if !ok {
		return wrong("ctx", known, "{replica: n}, n from 0 on")
	}
	a.withoutDots, a.hasContext = a.live == nil, vector != nil
	a.versions, a.incomplete = g.normalize(k, vector, a.live)
	if a.hasContext {
		g.contexts++
	} else {
		k.addUnknownRead(a.coordinator, a.begin)
	}
	g.checkValues(k, a)
	return nil
}

// checkValues reports the anomaly wrong-value if the read a returned other values than
// those of the versions that it names, or one that no client had written.
func (g *gossip) checkValues(k *key, a *answer) {
	var want []string
	complete := !a.withoutDots
	for _, d := range a.live {
		v := g.versions.of(d)
		if complete = complete && v != nil && !v.dotReused; !complete {
			break
		}
		if !v.deletes {
			want = append(want, v.value)
		}
	}
	slices.Sort(want)
	if want = slices.Compact(want); complete && !slices.Equal(want, a.values) {
		g.With(fact.Nodes.Are(g.replicas.Texts[a.replica])).
			Addf("wrong-value", []int{a.op}, "%s returned %s in op %d, but the values of its dots are %.80s", g.replicas.Texts[a.replica], g.value(a), a.op, want)
		return
	}
	if complete && !g.hasWrites {
		return // only the replicas' records show updates
	}
	for _, value := range a.values {
		if begun := k.writesOf[value]; len(begun) == 0 || begun[0] > a.op {
			g.With(fact.Nodes.Are(g.replicas.Texts[a.replica])).
				Addf("wrong-value", []int{a.op}, "%s returned %.80s in op %d, but no client had written it", g.replicas.Texts[a.replica], value, a.op)
		}
	}
}

// value returns the value of the read a as text for a message, at most 80 bytes.
func (g *gossip) value(a *answer) string {
	return fmt.Sprintf("%.80s", cmp.Or(string(g.h.Value(a.op)), "null"))
}

// answersByReplica returns the answers about the key, grouped by replica, in the order of their
// invocations.
func (k *key) answersByReplica() (all [][]*answer) {
	for _, a := range k.answers {
		all = causal.Extend(all, int(a.replica))
		all[a.replica] = append(all[a.replica], a)
	}
	return all
}

// A session has the earlier answers of one replica about one key. Later reads at the replica
// must not contradict them.
type session struct {
	version *answer   // acknowledgement of the newest update that this replica accepted
	life    int       // number of crashes of the replica before the reads
	reads   []*answer // reads since the last crash that have the field ctx
	seen    knowledge // all versions that these reads knew
}

// sessions judges each read of the key by earlier answers of the same replica. In a crash, the
// replica may forget updates of other replicas, but never those that it acknowledged itself.
func (g *gossip) sessions(k *key) {
	for replica, answers := range k.answersByReplica() {
		var s session
		records.Successions(answers, func(a *answer) { g.observe(k, &s, a) }, func(a *answer) {
			if a.isRead {
				g.judgeRead(k, s, a, k.replica(int32(replica)))
			}
		})
	}
}

// observe adds the answer a to the session s, the earlier answers of the same replica.
// The caller passes the answers in the order of their completions.
func (g *gossip) observe(k *key, s *session, a *answer) {
	if w := a.version; w != nil && !w.dotReused && w.Replica == a.replica && (s.version == nil || s.version.version.N < w.N) {
		s.version = a
	}
	if !a.isRead || !a.hasContext || a.life < 0 {
		return
	}
	if a.life != s.life {
		*s = session{version: s.version, life: a.life}
	}
	s.reads = append(s.reads, a)
	s.seen = s.seen.and(knowledge{a.versions, g.effectOf(k, a.versions)})
}

// judgeRead judges the read a by the session s, the earlier answers of the same replica, and by
// state, which sums up its records.
// It reports versions that the replica knew then and has forgotten since. Versions in
// collected do not count, as the replica has garbage-collected them. It also reports
// returned versions that had been replaced, and current ones that are missing.
func (g *gossip) judgeRead(k *key, s session, a *answer, state *replicaState) {
	collected := state.collected
	who, sum := g.replicas.Texts[a.replica], g.effectOf(k, a.versions)
	if r := state.before(a.begin); a.hasContext {
		if d, is := g.forgotten(k, r.versions, a.versions, collected); is {
			g.once("non-monotonic-visibility", d, who, []int{r.op, a.op}, "%s forgot %s: op %d knew it, but op %d does not", who, g.name(d), r.op, a.op)
		}
	}
	c := replicaState{knowledge: knowledge{a.versions, sum}, collected: collected}
	if s.version != nil { // the replica knows every update that it accepted until then
		own := versionSet{prefix: s.version.version.Vector()}
		c.knowledge = c.and(knowledge{own, g.effectOf(k, own)})
		if d, is := g.forgotten(k, own, a.versions, collected); is && a.hasContext {
			g.With(fact.Nodes.Are(who)).With(fact.IDs.Are(g.name(d))).
				Addf("read-your-writes", []int{s.version.op, a.op}, "%s forgot its own update %s: op %d acknowledged it or a later one, but op %d does not know it", who, g.name(d), s.version.op, a.op)
		}
	}
	if a.life == s.life {
		c.knowledge = c.and(s.seen)
		if d, is := g.forgotten(k, s.seen.versions, a.versions, collected); is && a.hasContext {
			r := s.reads[slices.IndexFunc(s.reads, func(r *answer) bool { return r.versions.has(d) })]
			g.With(fact.Nodes.Are(who)).With(fact.IDs.Are(g.name(d))).
				Addf("monotonic-reads", []int{r.op, a.op}, "%s forgot %s: op %d knew it, but op %d, later, does not", who, g.name(d), r.op, a.op)
		}
	}
	g.judge(k, a.view, sum, &c)
}
