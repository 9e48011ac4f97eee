//go:build linux

package agent

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"sync"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/xt"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

const (
	tableName = "torture"
	// inChain and outChain are the base chains of each table.
	inChain, outChain = "in", "out"
	// cutChain has the rules for Rules.Deaf, and no others.
	cutChain = "cut"

	// queueIn and queueOut are the numbers of the kernel's queues for incoming and for
	// outgoing packets.
	queueIn  = 1
	queueOut = 2
	// queueTap is the number of the queue for faults of connections, in both directions.
	queueTap = 3

	// probabilityUnits is the number of steps in which the kernel can express a
	// probability.
	probabilityUnits = 1_000_000
)

// kernelRules applies Rules with the kernel's packet filter and packet queues.
type kernelRules struct {
	mu      sync.Mutex
	version uint64
	in, out *queue // nil until needed

	counting bool             // the rules in force count dropped packets
	earlier  map[string]int64 // packets that earlier rules have dropped, by sender

	guarded  map[string]int // number of rules in each chain, if the node can change them and they disturb anything
	tampered bool
}

// apply replaces the rules in force by r. The packet filter changes in one transaction,
// so that no packet meets a part of the new rules.
func (u *kernelRules) apply(h Hello, r Rules) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if r.Version < u.version {
		return fmt.Errorf("rules of version %d are older than those in force, of version %d", r.Version, u.version)
	}
	u.version = r.Version
	// The queues change first. So they are open before the new rules send packets there. And
	// they have released the packets of a cured fault before later packets bypass them.
	in, out, err := pacers(h, r)
	if err != nil {
		return err
	}
	if err := u.setPacer(&u.in, queueIn, in); err != nil {
		return err
	}
	if err := u.setPacer(&u.out, queueOut, out); err != nil {
		return err
	}
	dropped, err := u.count()
	if err != nil {
		return err
	}
	sizes, err := install(h, r, u.queueExpression())
	if err != nil {
		return fmt.Errorf("set the kernel's rules: %w", err)
	}
	if u.guarded = nil; h.Guard && r.disturbs() {
		u.guarded = sizes
	}
	u.earlier, u.counting = dropped, h.Foreign && len(r.Deaf) > 0
	return nil
}

// pacers returns the pacers for the delays in r, which are for incoming packets, and for
// its bandwidth limits, which are for outgoing ones.
func pacers(h Hello, r Rules) (in, out pacer, err error) {
	first := map[[4]byte][4]byte{}
	for _, i := range h.Further {
		all, err := addresses(h, i.Peer)
		if err != nil {
			return in, out, err
		}
		for _, addr := range all {
			first[addr] = all[0]
		}
	}
	in.first, out.first = first, first
	for _, name := range r.Deaf {
		all, err := addresses(h, name)
		if err != nil {
			return in, out, err
		}
		in.deaf = append(in.deaf, all...)
	}
	for _, x := range r.Hold {
		peer, err := anyAddress(h, x.From)
		if err != nil {
			return in, out, err
		}
		in.hold = append(in.hold, peerHold{peer, x})
	}
	for _, x := range r.Rate {
		peer, err := anyAddress(h, x.To)
		if err != nil {
			return in, out, err
		}
		out.limits = append(out.limits, rateLimit{peer: peer, rate: x.Rate})
	}
	return in, out, nil
}

// setPacer makes p the pacer of the kernel's queue num, and opens the queue if it is
// needed for the first time.
func (u *kernelRules) setPacer(q **queue, num uint16, p pacer) (err error) {
	if *q == nil {
		if len(p.hold) == 0 && len(p.limits) == 0 {
			return nil
		}
		if *q, err = openQueue(num); err != nil {
			return fmt.Errorf("hold packets: %w", err)
		}
	}
	(*q).setPacer(p)
	return nil
}

// queueExpression returns a function that builds the rule expression for sending packets
// to a queue. Some kernels support only the nftables expression, others only the older
// xtables target.
func (u *kernelRules) queueExpression() func(num uint16) expr.Any {
	queueOnce.Do(func() {
		if tryRule(xtQueue(queueIn)) != nil && tryRule(nftQueue(queueIn)) == nil {
			queueExpr = nftQueue
		}
	})
	return queueExpr
}

var (
	queueOnce sync.Once
	queueExpr = xtQueue
)

// nftQueue returns the nftables expression that sends packets to queue num. If the agent
// has died, so that nobody reads the queue, packets pass undisturbed.
func nftQueue(num uint16) expr.Any {
	return &expr.Queue{Num: num, Total: 1, Flag: expr.QueueFlagBypass}
}

// xtQueue does the same as nftQueue by an xtables target.
func xtQueue(num uint16) expr.Any {
	// struct xt_NFQ_info_v3 { u16 queuenum, queues_total, flags; }, aligned to 8
	b := binary.NativeEndian.AppendUint16(nil, num)
	b = binary.NativeEndian.AppendUint16(b, 1)
	b = binary.NativeEndian.AppendUint16(b, 1) // flags: packets pass if nobody reads the queue
	info := xt.Unknown(append(b, 0, 0))
	return &expr.Target{Name: "NFQUEUE", Rev: 3, Info: &info}
}

// A ruleset is a transaction that replaces the rules of one nftables table.
type ruleset struct {
	conn    *nftables.Conn
	table   *nftables.Table
	in, out *nftables.Chain // base chains, for the packets that the node receives and sends
	sizes   map[string]int  // number of rules in each chain
}

// netlinkBuffer is the size of the buffers for one transaction, in bytes. The whole transaction
// must fit into the send buffer, and the kernel's echo of each rule into the receive buffer. The
// default size suffices for 17 nodes, and this one for the largest cluster.
const netlinkBuffer = 16 << 20

func enlargeNetlink(c *netlink.Conn) error {
	return errors.Join(c.SetReadBuffer(netlinkBuffer), c.SetWriteBuffer(netlinkBuffer))
}

// tables are the agent's nftables tables, in the order in which a packet meets them.
var tables = []struct {
	name     string
	priority nftables.ChainPriority
}{
	{witnessTable, *nftables.ChainPriorityRaw - 1},
	{tableName, *nftables.ChainPriorityRaw},
	{tapTable, *nftables.ChainPriorityFilter},
}

// begin starts a transaction that replaces the rules of one of the tables.
//
// The first transaction creates the base chains of all tables, and none removes them. When a base chain is removed,
// Linux drops all queued packets of the network namespace. When one is added, a queued packet may pass a chain twice.
func begin(name string) (s ruleset, err error) {
	conn, err := nftables.New(nftables.WithSockOptions(enlargeNetlink))
	if err != nil {
		return s, err
	}
	for _, t := range tables {
		if added := addTable(conn, t.name, t.priority); t.name == name {
			s = added
		}
	}
	conn.FlushTable(s.table)
	return s, nil
}

// addTable adds a table and its base chains to the transaction of conn. Those that exist stay as they are.
func addTable(conn *nftables.Conn, name string, priority nftables.ChainPriority) ruleset {
	table := conn.AddTable(&nftables.Table{Name: name, Family: nftables.TableFamilyIPv4})
	base := func(name string, hook *nftables.ChainHook) *nftables.Chain {
		return conn.AddChain(&nftables.Chain{
			Name: name, Table: table, Type: nftables.ChainTypeFilter, Hooknum: hook,
			Priority: &priority, Policy: new(nftables.ChainPolicyAccept),
		})
	}
	return ruleset{conn, table, base(inChain, nftables.ChainHookInput), base(outChain, nftables.ChainHookOutput), map[string]int{}}
}

func (s ruleset) add(c *nftables.Chain, parts ...[]expr.Any) {
	r := &nftables.Rule{Table: s.table, Chain: c}
	for _, p := range parts {
		r.Exprs = append(r.Exprs, p...)
	}
	s.addRule(r)
}

func (s ruleset) addRule(r *nftables.Rule) {
	s.conn.AddRule(r)
	s.sizes[r.Chain.Name]++
}

// install replaces the rules of the table tableName by those that implement r. It returns the
// number of rules in each chain.
func install(h Hello, r Rules, queue func(uint16) expr.Any) (map[string]int, error) {
	s, err := begin(tableName)
	if err != nil {
		return nil, err
	}
	in, out := s.in, s.out
	heard := s.conn.AddChain(&nftables.Chain{Name: "heard", Table: s.table})
	said := s.conn.AddChain(&nftables.Chain{Name: "said", Table: s.table})

	// Traffic of the node to itself, and of the agent to its node, is not disturbed.
	s.add(in, loopbackIn(), verdict(expr.VerdictAccept))
	s.add(out, loopbackOut(), verdict(expr.VerdictAccept))
	if h.Foreign {
		if err := s.selectByAddress(h, in, out, heard, said); err != nil {
			return nil, err
		}
	}
	if r.Client {
		for _, p := range append([]uint16{h.HTTP}, h.Ports...) {
			s.add(in, protocol(unix.IPPROTO_TCP), port(toPort, p, p), verdict(expr.VerdictDrop))
			s.add(out, protocol(unix.IPPROTO_TCP), port(fromPort, p, p), verdict(expr.VerdictDrop))
		}
	}
	for _, p := range []byte{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
		s.add(in, protocol(p), port(toPort, h.Peer, h.Peer+1), jump(heard))
		s.add(out, protocol(p), port(toPort, h.Peer, h.Peer+1), jump(said))
	}
	if err := s.disturb(h, r, heard, said, queue); err != nil {
		return nil, err
	}
	return s.sizes, s.conn.Flush()
}

// disturb adds the rules for messages. The chain heard gets those that arrive, and said those
// that leave.
func (s ruleset) disturb(h Hello, r Rules, heard, said *nftables.Chain, queue func(uint16) expr.Any) error {
	cut := s.conn.AddChain(&nftables.Chain{Name: cutChain, Table: s.table})
	s.add(heard, jump(cut))
	var errs []error
	// each calls add for each address of a peer, or with the zero address if peer is "".
	each := func(peer string, add func(addr [4]byte)) {
		if peer == "" {
			add([4]byte{})
			return
		}
		all, err := addresses(h, peer)
		errs = append(errs, err)
		for _, addr := range all {
			add(addr)
		}
	}
	for _, peer := range r.Deaf {
		each(peer, func(addr [4]byte) {
			if h.Foreign {
				s.dropCounted(h, cut, peer, addr)
			}
			s.add(cut, ip(fromAddr, addr), verdict(expr.VerdictDrop))
		})
	}
	for _, l := range r.Loss {
		each(l.From, func(addr [4]byte) {
			s.add(heard, anyIP(fromAddr, addr), chance(l.Probability), verdict(expr.VerdictDrop))
		})
	}
	// A packet is queued only once, even if several entries delay it: after the queue's
	// verdict, the kernel applies no more of these rules to it.
	for _, x := range r.Hold {
		each(x.From, func(addr [4]byte) { s.add(heard, anyIP(fromAddr, addr), []expr.Any{queue(queueIn)}) })
	}
	for _, d := range r.Duplicate {
		each(d.To, func(addr [4]byte) {
			s.add(said, ip(toAddr, addr), chance(d.Probability), []expr.Any{
				&expr.Immediate{Register: 1, Data: addr[:]},
				&expr.Dup{RegAddr: 1},
			})
		})
	}
	for _, x := range r.Rate {
		each(x.To, func(addr [4]byte) { s.add(said, anyIP(toAddr, addr), []expr.Any{queue(queueOut)}) })
	}
	return errors.Join(errs...)
}

func parseAddress(peer, address string) ([4]byte, error) {
	a, err := netip.ParseAddr(address)
	if err != nil || !a.Is4() {
		return [4]byte{}, fmt.Errorf("peer %q has the address %q: want one of IPv4", peer, address)
	}
	return a.As4(), nil
}

// interfaces returns all interfaces of a peer, the one in h.Peers first.
func interfaces(h Hello, peer string) []Interface {
	all := []Interface{{peer, h.Peers[peer], h.Hardware[peer]}}
	for _, i := range h.Further {
		if i.Peer == peer {
			all = append(all, i)
		}
	}
	return all
}

// addresses returns the addresses of a peer's interfaces.
func addresses(h Hello, peer string) (all [][4]byte, err error) {
	for _, i := range interfaces(h, peer) {
		addr, err := parseAddress(peer, i.Address)
		if err != nil {
			return nil, err
		}
		all = append(all, addr)
	}
	return all, nil
}

// anyAddress returns the first IPv4 address of a peer, or the zero address if peer is "".
func anyAddress(h Hello, peer string) ([4]byte, error) {
	if peer == "" {
		return [4]byte{}, nil
	}
	return parseAddress(peer, h.Peers[peer])
}

// anyIP returns expressions that match packets with addr at offset of the IPv4 header. With the
// zero address, they match all packets.
func anyIP(offset uint32, addr [4]byte) []expr.Any {
	if addr == [4]byte{} {
		return nil
	}
	return ip(offset, addr)
}

const (
	fromAddr, toAddr = 12, 16 // offsets of the sender's and the receiver's address in the IPv4 header
	fromPort, toPort = 0, 2   // offsets of the sender's and the receiver's port in the TCP or UDP header
)

func ip(offset uint32, addr [4]byte) []expr.Any {
	return []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: 4},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: addr[:]},
	}
}

func protocol(p byte) []expr.Any {
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{p}},
	}
}

func port(offset uint32, first, last uint16) []expr.Any {
	return []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: offset, Len: 2},
		&expr.Cmp{Op: expr.CmpOpGte, Register: 1, Data: binaryutil.BigEndian.PutUint16(first)},
		&expr.Cmp{Op: expr.CmpOpLte, Register: 1, Data: binaryutil.BigEndian.PutUint16(last)},
	}
}

// tcpFlags returns expressions that compare those flags of a TCP segment that mask selects with value.
func tcpFlags(mask byte, op expr.CmpOp, value byte) []expr.Any {
	const flagsOffset = 13
	return []expr.Any{
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: flagsOffset, Len: 1},
		&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{mask}, Xor: []byte{0}},
		&expr.Cmp{Op: op, Register: 1, Data: []byte{value}},
	}
}

// chance returns expressions that match each packet with probability p. The kernel
// compares bytes, so the random number is first brought into network byte order.
func chance(p float64) []expr.Any {
	return []expr.Any{
		&expr.Numgen{Register: 1, Modulus: probabilityUnits, Type: unix.NFT_NG_RANDOM},
		&expr.Byteorder{SourceRegister: 1, DestRegister: 1, Op: expr.ByteorderHton, Len: 4, Size: 4},
		&expr.Cmp{Op: expr.CmpOpLt, Register: 1, Data: binaryutil.BigEndian.PutUint32(uint32(p*probabilityUnits + 0.5))},
	}
}

func loopbackIn() []expr.Any  { return interfaceIs(expr.MetaKeyIIFNAME) }
func loopbackOut() []expr.Any { return interfaceIs(expr.MetaKeyOIFNAME) }

func interfaceIs(key expr.MetaKey) []expr.Any {
	lo := make([]byte, unix.IFNAMSIZ)
	copy(lo, "lo")
	return []expr.Any{
		&expr.Meta{Key: key, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: lo},
	}
}

func verdict(k expr.VerdictKind) []expr.Any { return []expr.Any{&expr.Verdict{Kind: k}} }

func jump(c *nftables.Chain) []expr.Any {
	return []expr.Any{&expr.Verdict{Kind: expr.VerdictJump, Chain: c.Name}}
}
