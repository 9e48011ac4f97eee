package tracer

// mostSleepers is the size of the table that the shortcut for futex searches.
// The table has the addresses on which threads wait. The shortcut inverts the entry of the thread that it wakes.
const mostSleepers = 32

// wakeCode is the shortcut for a futex call that wakes one thread.
var wakeCode = []byte{
	0x81, 0xfe, futexWake | futexPrivate, 0, 0, 0, 0x75, 42, // cmp esi, …; jne slow
	0x83, 0xfa, 0x01, 0x75, 37, // cmp edx, 1; jne slow
	0x49, 0x8b, 0x4b, sleepersAt - nowAt, // mov rcx, sleepers
	0x48, 0xff, 0xc9, 0x78, 28, // next: dec rcx; js slow
	0x49, 0x39, 0xbc, 0xcb, tableAt - nowAt, 0, 0, 0, 0x75, 256 - 15, // cmp table[rcx], rdi; jne next
	0x49, 0xf7, 0x94, 0xcb, tableAt - nowAt, 0, 0, 0, // not table[rcx]
	0xb8, 1, 0, 0, 0, // mov eax, 1
}

// listSleepers fills the table for a thread that is about to run. The seed chooses the first entry, so that no thread starves.
// It also chooses whether the thread gives way at its next wake. The table then stays empty, since that needs a stop.
func (p *Process) listSleepers(t *thread) {
	p.sleepers = p.sleepers[:0]
	if p.givesWay = t.group.threads == 1 || p.order.IntN(switchOdds) == 0; !p.givesWay {
		first := p.order.IntN(len(p.all))
		for i := range p.all {
			u := p.all[(first+i)%len(p.all)]
			if w := u.wait; u.group == t.group && w != nil && w.futex.at != 0 && !w.futex.shared && len(p.sleepers) < mostSleepers {
				le.PutUint64(p.page[tableAt+8*len(p.sleepers):], w.futex.at)
				p.sleepers = append(p.sleepers, u)
			}
		}
	}
	le.PutUint64(p.page[sleepersAt:], uint64(len(p.sleepers)))
}

// wakeSleepers wakes the threads whose entries the shortcut has inverted.
func (p *Process) wakeSleepers() {
	for i, u := range p.sleepers {
		if le.Uint64(p.page[tableAt+8*i:]) != u.wait.futex.at {
			p.tick()
			u.answer(0)
		}
	}
}
