package gossip

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/torture-harness/torture/internal/targets/kit"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/node"
)

// mesh is a set of replicas with different clocks. Their messages are reordered, delayed,
// duplicated and lost.
type mesh struct {
	*rand.Rand
	names    []node.ID
	replicas []*replica
	skew     []time.Duration
	now      time.Duration
	way      []letter
	updates  map[string][]version // accepted versions by key
}

type letter struct {
	from, to int
	message  any
}

// step calls replica i, and collects its messages and updates.
func (m *mesh) step(i int, do func(*replica, *node.Env)) {
	m.now += time.Duration(m.IntN(2)) * time.Millisecond
	env := node.NewEnv(node.Host{
		ID: m.names[i], Peers: m.names, Roles: slices.Repeat([]string{"replica"}, len(m.names)), Codec: Messages,
		Rand: func(string) *rand.Rand { return m.Rand },
	})
	env.Begin(m.now, m.now+m.skew[i])
	do(m.replicas[i], env)
	for _, e := range env.End() {
		if e.Kind == node.Send {
			message, err := Messages.Decode(e.Body)
			if err != nil {
				panic(err)
			}
			m.way = append(m.way, letter{i, slices.Index(m.names, e.To), message})
		}
	}
}

func (m *mesh) deliver(l letter) {
	m.step(l.to, func(r *replica, env *node.Env) { r.Receive(env, m.names[l.from], l.message) })
}

// write makes replica i accept an update. The writer has seen the updates in seen. The
// timestamp comes from the clock of replica by.
func (m *mesh) write(i int, key string, seen kit.Vector, latest uint64, by, n int) {
	r := node.Request{F: "write", Key: json.RawMessage(key), Value: json.RawMessage(fmt.Sprint(n))}
	if m.IntN(3) == 0 {
		r.F, r.Value = "delete", nil
	}
	var q ask
	m.step(by, func(to *replica, env *node.Env) { q, _ = parseRequest(env, r, to.resolve, latest) })
	q.Past, q.Op = seen, fmt.Sprint("op", n)
	m.step(i, func(r *replica, env *node.Env) {
		a := r.serve(env, q)
		m.updates[key] = append(m.updates[key], a.Versions...) // empty if its timestamp was too old
	})
}

// Once all necessary messages have arrived, all replicas hold the same versions: those that
// no other update replaces or, with timestamps, the latest.
func TestConvergence(t *testing.T) {
	forgotten := 0
	for seed := range short.Rounds(uint64(1000)) {
		resolve := []string{"siblings", "lww", "lww-wall"}[seed%3]
		m := &mesh{Rand: rand.New(rand.NewPCG(seed, 1)), updates: map[string][]version{}}
		for i := range 2 + m.IntN(3) {
			m.names = append(m.names, node.ID(fmt.Sprint("n", i)))
			m.replicas = append(m.replicas, New(node.Options{Flags: map[string]string{"resolve": resolve}}).(*replica))
			m.skew = append(m.skew, time.Duration(m.IntN(50))*time.Millisecond)
		}
		shown := map[string]kit.Vector{} // to a client that reads at all replicas
		var latest uint64                // latest timestamp that the client has seen
		for n := range 1 + m.IntN(150) {
			i, key := m.IntN(len(m.names)), fmt.Sprint(m.IntN(2))
			r := m.replicas[i]
			switch m.IntN(12) {
			case 0:
				m.write(i, key, r.context(key), r.latest(), i, n)
			case 1:
				shown[key] = shown[key].With(r.context(key)...)
				latest = max(latest, r.latest())
			case 2:
				m.write(i, key, shown[key], latest, 0, n)
			case 3, 4, 5:
				m.step(i, func(r *replica, env *node.Env) { r.Timer(env, "") })
			default:
				if len(m.way) == 0 {
					continue
				}
				at := m.IntN(len(m.way))
				l := m.way[at]
				if m.IntN(6) > 0 { // otherwise it arrives again
					m.way = slices.Delete(m.way, at, at+1)
				}
				if m.IntN(6) > 0 {
					m.deliver(l)
				}
			}
		}
		for range 4 {
			for i := range m.names {
				m.step(i, func(r *replica, env *node.Env) {
					others := slices.Delete(slices.Clone(m.names), i, i+1)
					r.collect(env, others)
					for _, to := range others {
						env.Send(to, news{Seen: r.seen})
					}
				})
				for len(m.way) > 0 {
					at := m.IntN(len(m.way))
					l := m.way[at]
					m.way = slices.Delete(m.way, at, at+1)
					m.deliver(l)
				}
			}
		}
		for key, updates := range m.updates {
			want := versions(updates).without(func(v version) bool {
				return slices.ContainsFunc(updates, func(w version) bool { return m.replicas[0].replaces(w, v) })
			}).without(version.isDelete)
			for _, r := range m.replicas {
				got := r.versions.of(key).without(version.isDelete)
				if !reflect.DeepEqual(sorted(got), sorted(want)) {
					t.Fatalf("seed %d, %s: %s is %v, want %v", seed, resolve, key, got, want)
				}
				if len(r.versions.of(key)) > len(got) {
					t.Fatalf("seed %d, %s: a tombstone of %s is not forgotten", seed, resolve, key)
				}
				if len(got) == 0 {
					forgotten++
				}
			}
		}
	}
	if !testing.Short() && forgotten < 150 {
		t.Errorf("only %d keys were deleted in the end", forgotten)
	}
}

func sorted(all []version) (values []string) {
	for _, v := range all {
		values = append(values, string(v.Value))
	}
	slices.Sort(values)
	return values
}

// With the bug forget-own-counter, peers return the versions that a replica holds. Copies would multiply with each restart.
func TestHeldVersionIsNotCopied(t *testing.T) {
	held := version{Dot: kit.Dot{By: "n1", N: 1}, Key: `"k"`, Value: json.RawMessage("1")}
	reused := held
	reused.Value = json.RawMessage("2")
	forgetful := &replica{resolve: "siblings", versions: versions{held}}
	m := &mesh{names: []node.ID{"n1"}, replicas: []*replica{forgetful}, skew: []time.Duration{0}, Rand: rand.New(rand.NewPCG(1, 2))}
	m.step(0, func(r *replica, env *node.Env) { r.merge(env, kit.Vector{held.Dot}, versions{held, reused}) })
	if len(forgetful.versions) != 2 {
		t.Errorf("the replica holds %v, want each of the two updates once", forgetful.versions)
	}
}
