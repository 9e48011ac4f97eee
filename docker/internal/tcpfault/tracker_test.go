package tcpfault

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/torture-harness/torture/nemesis"
)

// A bench feeds packets to the Tracker of n1, which listens at the ports 80 and 9.
type bench struct {
	*Tracker
	t      *testing.T
	resets []segment
}

var hosts = map[string]string{"n1": "10.0.0.1", "n2": "10.0.0.2", "n3": "10.0.0.3", "client": "10.0.0.99"}

func newBench(t *testing.T) *bench {
	b := &bench{t: t}
	peers := map[netip.Addr]string{netip.MustParseAddr(hosts["n2"]): "n2", netip.MustParseAddr(hosts["n3"]): "n3"}
	b.Tracker = NewTracker(Node{Name: "n1", Peers: peers, ProbePort: 9, Send: func(p []byte) {
		s, _ := parse(p, len(p))
		b.resets = append(b.resets, s)
	}})
	b.Restart(map[uint16]bool{80: true, 9: true})
	return b
}

func address(text string) netip.AddrPort {
	host, port, _ := strings.Cut(text, ":")
	return netip.MustParseAddrPort(hosts[host] + ":" + port)
}

// play feeds lines such as "n2:5000 n1:80 get dropped". The third word is syn, ack, rst or the data. The
// sequence number of each packet is 100, and its acknowledgement 700.
func (b *bench) play(lines ...string) {
	b.t.Helper()
	for _, line := range lines {
		w := strings.Fields(line)
		p := resetPacket(address(w[0]), address(w[1]), 100)
		binary.BigEndian.PutUint32(p[headerMin+8:], 700)
		flags, bare := map[string]byte{"syn": flagSYN, "ack": flagACK, "rst": flagRST}[w[2]]
		if !bare {
			flags, p = flagACK, append(p, w[2]...)
		}
		p[headerMin+13] = flags
		if passes := b.Passes(p, len(p), strings.HasPrefix(w[0], "n1")); passes != (w[3] == "passes") {
			b.t.Errorf("%s: passes is %v", line, passes)
		}
	}
}

// wantResets compares the resets since the last call with lines such as "n1:80 100", for receiver and sequence number.
func (b *bench) wantResets(want ...string) {
	b.t.Helper()
	var got, expected []string
	for _, s := range b.resets {
		got = append(got, fmt.Sprint(s.to, s.seq))
	}
	for _, line := range want {
		var to string
		var seq int
		fmt.Sscan(line, &to, &seq)
		expected = append(expected, fmt.Sprint(address(to), seq), fmt.Sprint(address(to), seq+1))
	}
	if fmt.Sprint(got) != fmt.Sprint(expected) {
		b.t.Errorf("resets %v, want %v", got, expected)
	}
	b.resets = nil
}

func (b *bench) wantToll(want string) {
	b.t.Helper()
	var links []string
	for _, toll := range b.Tolls("f") {
		links = append(links, fmt.Sprintf("{%s %s %d}", toll.Caller, toll.Server, toll.Count))
	}
	if got := fmt.Sprint(links); got != want {
		b.t.Errorf("toll %s, want %s", got, want)
	}
}

func TestResetTakesThePlaceOfAMessage(t *testing.T) {
	b := newBench(t)
	b.SetRules([]Rule{{Fault: "f", Kind: nemesis.Reset, Probability: 1}})
	b.play("n2:5000 n1:80 syn passes", "n1:80 n2:5000 ack passes", "n2:5000 n1:80 get dropped")
	b.wantResets("n1:80 100", "n2:5000 700")
	b.play("n1:80 n2:5000 rst passes", "n1:6000 n3:80 put dropped", "n1:6000 n3:80 put dropped")
	b.wantToll("[{n1 n3 1} {n2 n1 1}]")
	b.SetRules(nil)
	b.play("n2:5000 n1:80 syn passes", "n2:5000 n1:80 get passes") // a new connection may reuse the port
}

func TestOnlyRepliesAreLost(t *testing.T) {
	b := newBench(t)
	b.SetRules([]Rule{{Fault: "f", Kind: nemesis.ReplyLoss, Probability: 1}})
	b.play("n1:6000 n2:80 syn passes", "n2:80 n1:6000 greeting passes", "n1:6000 n2:80 put passes", "n2:80 n1:6000 ack passes", "n2:80 n1:6000 ok dropped")
	b.wantResets("n2:80 700", "n1:6000 100")
	// The listening port reveals the server of a connection that was open before.
	b.play("client:5000 n1:80 put passes", "n1:80 client:5000 ok dropped", "n3:80 n1:6001 ok dropped")
	b.wantToll("[{clients n1 1} {n1 n2 1} {n1 n3 1}]")
}

func TestSilentLossEndsWithAReset(t *testing.T) {
	b := newBench(t)
	b.SetRules([]Rule{{Fault: "f", Kind: nemesis.ReplyLoss, Probability: 1, Silent: true}})
	b.play("n2:5000 n1:80 put passes", "n1:80 n2:5000 ok dropped", "n1:80 n2:5000 ack dropped", "n2:5000 n1:80 more passes")
	b.wantResets()
	b.SetRules(nil)
	b.wantResets("n1:80 104", "n2:5000 700")
}

func TestBlackholeSparesLaterConnections(t *testing.T) {
	b := newBench(t)
	other := Rule{Fault: "other", Kind: nemesis.Reset}
	b.SetRules([]Rule{other})
	b.play("n2:5001 n1:80 syn passes")
	hole := Rule{Fault: "f", Kind: nemesis.Blackhole}
	b.SetRules([]Rule{other, hole})
	b.play("n2:5002 n1:80 syn passes", "n2:5001 n1:80 get dropped", "n1:80 n2:5001 rst dropped")
	b.SetRules([]Rule{hole}) // a rule that stays keeps its age
	b.play("n2:5002 n1:80 get passes")
	b.wantResets()
	b.SetRules(nil)
	b.wantResets("n1:80 100", "n2:5001 700")
	b.SetRules([]Rule{hole})
	b.play("n1:6000 n3:80 ack dropped")
	b.wantToll("[]") // it has lost no data yet
	b.play("n1:6000 n3:80 get dropped")
	b.wantToll("[{n1 n3 1}]")
}

func TestLinksCoverOnlyTheirCallers(t *testing.T) {
	b := newBench(t)
	b.SetRules([]Rule{{Fault: "f", Kind: nemesis.Reset, Probability: 1, Callers: []string{"n2", nemesis.Clients}}})
	b.play("n3:5000 n1:80 get passes", "n1:6000 n2:80 get passes", "n2:5000 n1:80 get dropped", "client:5000 n1:80 get dropped")
}

func TestProbesMeetOnlyTheirKind(t *testing.T) {
	b := newBench(t)
	b.SetRules([]Rule{{Fault: "hole", Kind: nemesis.Blackhole}, {Fault: "f", Kind: nemesis.Reset, Probability: 1e-9}})
	b.play("n2:5000 n1:9 l passes", "n1:9 n2:5000 y passes", "n2:5001 n1:9 ? passes", "n1:6000 n2:9 r passes", "n2:5002 n1:9 r dropped")
	b.wantToll("[]")
}

func TestProbabilityAppliesToEachReply(t *testing.T) {
	b := newBench(t)
	b.SetRules([]Rule{{Fault: "f", Kind: nemesis.ReplyLoss, Probability: 0.25}})
	const calls = 8000
	for port := range uint16(calls) {
		caller := netip.AddrPortFrom(address("n2:0").Addr(), 1000+port)
		reply := append(resetPacket(address("n1:80"), caller, 1), "ok"...)
		reply[headerMin+13] = flagACK
		for range 3 { // further parts of a reply get no further chance
			b.Passes(reply, len(reply), true)
		}
	}
	if lost := b.Tolls("f")[0].Count; lost < 1700 || lost > 2300 { // more than seven standard deviations
		t.Errorf("%d of %d replies were lost, want a quarter", lost, calls)
	}
}

func TestTrapStopsTheNextMessageToAnotherParty(t *testing.T) {
	b := newBench(t)
	b.Arm(Trap{Fault: "f", To: []string{"n2"}})
	b.play("n1:6001 n3:80 early passes", "n1:6000 n2:80 commit passes", "n2:80 n1:6000 ok passes", "n1:6001 n3:80 ack passes", "n1:6001 n3:80 charge dropped")
	if to := b.Await(t.Context(), "f"); to != "n2" {
		t.Errorf("sent to %q, want n2", to)
	}
	b.play("n1:6000 n2:80 more dropped", "n1:6002 n3:80 syn dropped", "n1:80 client:5000 ack passes")
	b.Release("f")
	b.play("n1:6001 n3:80 charge dropped", "n1:6003 n3:80 new passes")
	if !b.Idle() || len(b.resets) == 0 {
		t.Errorf("after the release: idle %v, %d resets", b.Idle(), len(b.resets))
	}
}

func TestTrapSpringsAtTheEndOfABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t)
		b.Arm(Trap{Fault: "f"})
		b.play("n1:80 client:5000 ok passes")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if to := b.Await(ctx, "f"); to != "" {
			t.Errorf("a message to a client has sprung the trap: %q", to)
		}
		b.play("n1:6000 n3:80 begin passes", "n1:6000 n3:80 commit passes")
		if to := b.Await(t.Context(), "f"); to != "n3" {
			t.Errorf("sent to %q, want n3", to)
		}
		b.play("n1:6000 n3:80 next dropped")
	})
}

func FuzzPasses(f *testing.F) {
	f.Add(resetPacket(address("n2:1"), address("n1:80"), 1), 60)
	f.Add([]byte{0x4f, 0, 0, 0, 0, 0, 0, 0, 0, protocolTCP, 19: 0, 45: 0}, 0)
	f.Fuzz(func(t *testing.T, head []byte, size int) {
		b := newBench(t)
		if !b.Passes(head, size, false) {
			t.Error("a packet is dropped without a rule")
		}
	})
}
