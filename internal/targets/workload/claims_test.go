package workload

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	systems "github.com/torture-harness/torture/internal/blackbox/shipped/all"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets/all"
)

func TestEveryWorkloadHasTraits(t *testing.T) {
	used := map[string]bool{}
	usual, generated := realsystem.OfSystem(system.System{}), realsystem.OfSystem(system.System{Generator: &system.Program{}})
	for _, target := range append(slices.Concat(all.Targets(), systems.Systems()), usual, generated) {
		for _, name := range target.WorkloadNames() {
			_, shared := workloads[name]
			_, own := workloads[target.Name+"/"+name]
			if !shared && !own {
				t.Errorf("the table workloads lacks %s, a workload of %q", name, target.Name)
			}
			used[name], used[target.Name+"/"+name] = true, true
		}
	}
	for name := range workloads {
		if !used[name] {
			t.Errorf("no target has the workload %s", name)
		}
	}
}

// A witness is a history, in the words of told, that exposes a defect and has no word to spare.
type witness struct{ setting, words string }

var witnesses = map[Defect][]witness{
	dirtyReads: {{"list-append read-committed", "&txn:n1:r1 txn:n1:a1!conflict"}},
	lostUpdates: {
		{"rw-register serializable", "&txn:n1:r1,w1 txn:n1:r1,w1"},
		{"bank", `&transfer:n1::{"from":1,"to":2} transfer:n1::{"from":2,"to":3}`},
	},
	readSkew:  {{"list-append serializable", "&txn:n1:r1,r2 txn:n1:a1,a2"}, {"bank", `&transfer:n1::{"from":1,"to":2} read:n1::[1,2]`}},
	writeSkew: {{"list-append serializable", "&txn:n1:r1,a2 txn:n1:r2,a1"}},
	longForks: {{"long-fork prefix", "&txn:n1:w1 &txn:n1:w2 &txn:n1:r1,r2 txn:n1:r1,r2"}},

	lostElements:    {{"queue exactly-once", "enqueue:n1:q:1 dequeue:n1:q:1"}},
	redelivery:      {{"queue exactly-once", "dequeue:n1:q:1 dequeue:n1:q:2"}},
	overtaking:      {{"queue fifo", "enqueue:n1:q:1 enqueue:n1:q:2 dequeue:n1:q:1 dequeue:n1:q:2"}},
	abortedPolls:    {{"kafka-txn", "txn:n1:s1,abort!aborted txn:n1:p1"}},
	partialCommits:  {{"kafka-txn", "txn:n1:s1,s2 txn:n1:p1"}},
	skippedMessages: {{"kafka", "txn:n1:s1 txn:n1:p1"}},

	doubleGrants:    {{"lock", "acquire:n1:x:1 acquire:n2:x!held"}},
	foreignReleases: {{"lock", "acquire:n1:x:2 release:n2:x:1!not-holder release:n1:x:2"}},
	lossyResumption: {{"watch", `watch:n1:x watch:n1:x! watch:n1:x:[{"revision":1}]`}},
	earlyProgress:   {{"watch", `watch:n1:x:[{"progress":1}]`}},

	IgnoredKeys:     {{"idempotency", "submit:n1:x:a submit:n1:x:a"}},
	RacingKeys:      {{"idempotency", "&submit:n1:x:a submit:n1:x:a!key-in-use"}},
	LocalKeys:       {{"idempotency", "submit:n1:x:a submit:n2:x:a"}},
	VolatileKeys:    {{"idempotency", "submit:n1:x:a +stop-all submit:n1:x:a"}},
	KeyApart:        {{"idempotency", "+kill:during submit:n1:x:a? submit:n2:x:a"}},
	DualWrite:       {{"idempotency", "+kill submit:n2:x:a? effects:n2:x:a downstream:n2:x"}},
	BlindRedelivery: {{"idempotency", "+pause submit:n2:x:a effects:n2:x:a downstream:n2:x"}},

	CutOffReads: {
		{"register", "+cut write:n2:x read:n1:x?"},
		{"cas", "n1=leader +cut write:n2:x read:n1:x!not-leader"},
	},
	CutOffWrites: {
		{"set", "n1=leader +cut add:n1:x? read:n2:x"},
		{"lock", "+cut acquire:n1:x? acquire:n2:x"},
		{"eventual-set", "+cut add:n1:x -cut read:n2:x"},
	},
	CutOffAnswers: {{"set", "+cut add:n1:x? read:n2:x"}, {"set", "+cut add:n2:x read:n1:x?"}, {"register", "+cut write:n1:x? read:n1:x? -cut read:n1:x"}},
	NoReconnect:   {{"eventual-set", "+cut -cut read:n1:x"}, {"own", "+cut pay:n1:x? -cut pay:n1:x"}},
	NoRestart:     {{"own", "pay:n1:x +kill -kill"}},
	MemoryOnly: {
		{"register", "write:n1:x +stop-all read:n1:x"},
		{"lock", "acquire:n1:x +stop-all acquire:n2:x"},
		{"queue exactly-once", "enqueue:n1:q:1 +stop-all dequeue:n1:q:1"},
		{"unique-ids", "generate:n1:x:1 +stop-all generate:n1:x:2"},
	},
	NoSync:           {{"set", "add:n1:x +power-all read:n1:x"}},
	LateSync:         {{"set", "add:n1:x +power-all:at-sync read:n1:x"}},
	LossyFailover:    {{"set", "n1=leader add:n1:x +kill n2=leader read:n2:x"}, {"set", "n1=leader add:n1:x +cut n2=leader read:n2:x"}},
	PausedAnswers:    {{"set", "n1=leader +pause add:n2:x -pause read:n1:x"}, {"set", "+pause add:n2:x &read:n1:x -pause"}},
	BadShutdown:      {{"bank", "transfer:n1:x +stop-all -stop-all"}},
	TornFiles:        {{"set", "add:n1:x +kill:at-write -kill"}},
	IgnoredDiskError: {{"set", "+bad-disk add:n1:x? -bad-disk:affected n1=crash read:n1:x"}},
	WallClockLeases:  {{"set", "n1=leader +clock +cut add:n2:x read:n1:x?"}, {"lock", "+clock acquire:n1:x!held"}},
	UnnoticedDamage:  {{"set", "add:n1:x +corrupt n1=truncate read:n1:x"}, {"set", "+corrupt n1=flip n1=refused"}},
	BadMembership:    {{"set", "+leave add:n2:x"}},
	BadMaintenance:   {{"set", "+compact add:n2:x"}},
}

func TestEachClaimNeedsAllOfItsEvents(t *testing.T) {
	for _, d := range slices.Concat(particular, general) {
		counted := d.id == missedOwnWrites || d.id == earlyEffects // they need many reads: see TestChancesOfSessions
		if len(witnesses[d.id]) == 0 && !counted {
			t.Errorf("%s has no witness", d.id)
		}
		for _, w := range witnesses[d.id] {
			whole := runOf(t, w.setting, w.words)
			if !whole.exposes(d.id) {
				t.Errorf("%v does not expose %s", w, d.id)
			}
			refute := func(words ...[]string) {
				r, text := whole, strings.Join(slices.Concat(words...), " ")
				r.History = told(t, text)
				if r.exposes(d.id) {
					t.Errorf("%s: %q exposes %s", w.setting, text, d.id)
				}
			}
			words := strings.Fields(w.words)
			for i, word := range words {
				refute(words[:i], words[i+1:])
				if weaker := weakened(word); weaker != word {
					refute(words[:i], []string{weaker}, words[i+1:])
				}
			}
			for _, whole.Result.Verdict = range []checker.Verdict{checker.Vacuous, checker.Unknown} {
				if c := whole.Claims(); c.Exposed != nil || c.Finds != nil {
					t.Errorf("%v: a run that is %s claims %+v", w, whole.Result.Verdict, c)
				}
			}
		}
	}
}

// weakened turns an injection into one that was not observed, and an operation into one that never arrived.
func weakened(word string) string {
	switch {
	case word[0] == '+':
		return strings.Split(word, ":")[0] + ":unseen"
	case word[0] == '-', strings.Contains(word, "="):
		return word
	}
	return strings.Split(strings.TrimSuffix(word, "?"), "!")[0] + "!"
}

func TestNoWorkloadClaimsAnythingWithoutOperations(t *testing.T) {
	words := "n1=leader"
	for id := range testFaults {
		words += " +" + id + ":at-sync read:n1:x! write:n2:x! n1=crash n2=leader -" + id + ":affected"
	}
	for name := range workloads {
		for _, model := range []string{"", "causal", "fifo", "strict-serializable"} {
			if c := runOf(t, name+" "+model, words).Claims(); c.Exposed != nil || c.Finds != nil {
				t.Errorf("%s %s claims %q of %s", name, model, c.Exposed, words)
			}
		}
	}
}

func TestNearMisses(t *testing.T) {
	for _, c := range []struct {
		defect         Defect
		setting, words string
		want           bool
	}{
		{CutOffReads, "register", "+cut write:n2:x read:n1:y? -cut read:n1:x", false},
		{CutOffReads, "register", "+cut read:n1:x? write:n2:x", false},
		{CutOffReads, "register", "n2=leader +cut write:n2:x read:n1:x?", false},
		{CutOffReads, "register", "n1=leader n1=follower +cut write:n2:x read:n1:x?", false},
		{CutOffReads, "register", "+pause +cut write:n2:x read:n1:x? -cut -pause", false},
		{CutOffReads, "register", "+pause +cut -pause write:n2:x read:n1:x?", true},
		{CutOffReads, "register", "+bridge write:n2:x read:n1:x?", false},
		{CutOffReads, "eventual-set", "+cut add:n2:x read:n1:x?", false},
		{CutOffWrites, "lock", "+cut acquire:n1:x? release:n2:x", false},
		{CutOffWrites, "eventual-set", "+cut add:n1:x read:n2:x -cut read:n1:x", false},
		{PausedAnswers, "eventual-set", "+pause add:n2:x -pause add:n1:x read:n2:x", true},
		{PausedAnswers, "eventual-set", "+pause add:n2:x -pause read:n1:x", false},

		// A fixed master.
		{CutOffAnswers, "register", "write:n2:x!not-leader +cut write:n1:x? read:n1:x read:n2:x!not-leader -cut read:n1:x", true},
		{CutOffAnswers, "register", "write:n2:y +cut write:n1:x? read:n1:x? -cut read:n1:x", false},
		{CutOffAnswers, "register", "+cut write:n1:x!not-leader read:n1:x!not-leader -cut read:n2:x", false},
		{CutOffAnswers, "register", "+cut read:n1:x write:n1:x? -cut read:n1:x", false},
		{CutOffAnswers, "eventual-set", "+cut add:n1:x? read:n1:x -cut read:n1:x", false},

		// Redirections and shards.
		{CutOffReads, "register", "+cut write:n2:x read:n1:x", false},
		{CutOffReads, "register", "+cut read:n1:x write:n2:x read:n1:x?", true}, // a lease covers the first read
		{CutOffWrites, "set", "n1=leader +cut add:n1:x add:n1:x!down read:n2:x", false},
		{CutOffWrites, "set", "+cut add:n1:x -cut +cut add:n1:x? read:n2:x", false},
		{CutOffWrites, "set", "+cut add:n1:x!not-leader read:n2:x", false},
		{CutOffWrites, "set", "n1=leader n2=leader +cut add:n1:x? read:n2:x", false},
		{CutOffWrites, "set", "+cut &add:n1:x read:n2:x -cut", true},
		{NoReconnect, "set", "+cut add:n1:x -cut read:n1:x", false},
		{NoReconnect, "set", "+cut -cut read:n1:x!not-leader", false},
		{NoReconnect, "own", "+cut pay:n1:x pay:n1:x? -cut pay:n1:x", false},
		{PausedAnswers, "set", "+pause add:n1:x add:n2:x -pause read:n1:x", false},

		{PausedAnswers, "set", "+pause add:n2:x -pause wait read:n1:x", false},
		{MemoryOnly, "register", "write:n1:x +stop-all read:n1:y", false},
		{MemoryOnly, "register", "write:n1:x +stop-all write:n1:x read:n1:x", false},
		{MemoryOnly, "register", "write:n1:x &read:n1:x +stop-all", false},
		{MemoryOnly, "register", "write:n1:x +kill read:n1:x", false},
		{MemoryOnly, "bank", "transfer:n1:x +stop-all read:n1:x", false},
		{MemoryOnly, "own", "write:n1:x +stop-all read:n1:x", false},
		{MemoryOnly, "lock", "acquire:n1:x +stop-all locked:n2:x acquire:n2:y", false},
		{MemoryOnly, "unique-ids", `generate:n1:x:"a3" +stop-all generate:n1:x:"f9"`, false},
		{MemoryOnly, "counter", "add:n1:x:5 add:n1:x:4? +stop-all read:n1:x", true},
		{MemoryOnly, "counter", "add:n1:x:5 add:n1:x:5? +stop-all read:n1:x", false},
		{NoSync, "set", "add:n1:x wait +power-all read:n1:x", false},
		{NoSync, "set", "add:n1:x +power-all:synced read:n1:x", false},
		{NoSync, "set", "add:n1:x +stop-all read:n1:x", false},
		{LateSync, "set", "add:n1:x +power-all read:n1:x", false},
		{LateSync, "set", "add:n1:x +power-all:missed read:n1:x", false},
		{TornFiles, "set", "add:n1:x +kill:missed -kill", false},
		{LossyFailover, "set", "n1=leader add:n1:x +kill n1=crash -kill n1=leader read:n1:x n2=leader", false},
		{LossyFailover, "set", "n2=leader add:n2:x +kill n3=leader read:n3:x", false},
		{IgnoredDiskError, "set", "+slow-disk add:n1:x -slow-disk:affected n1=crash read:n1:x", false},
		{UnnoticedDamage, "set", "add:n1:x +corrupt n1=truncate n1=refused read:n1:x", false},
		{UnnoticedDamage, "set", "add:n1:x +corrupt n1=flip n1=erased read:n1:x", false},
		{UnnoticedDamage, "set", "add:n1:x +corrupt n1=flip read:n1:x n1=erased", true},
		{UnnoticedDamage, "set", "+corrupt n1=flip -corrupt +corrupt n1=truncate n1=refused", false},
		{WallClockLeases, "set", "+clock -clock +cut add:n2:x read:n1:x?", false},
		{lossyResumption, "watch", `watch:n1:x watch:n1:x!compacted watch:n1:x:[{"revision":1}]`, false},
		{foreignReleases, "lock", "acquire:n1:x:2 release:n1:x:2 release:n2:x:1!not-holder", false},
		{foreignReleases, "lock", "acquire:n1:x:2 wait release:n2:x:1!not-holder release:n1:x:2", false},

		{IgnoredKeys, "idempotency", "submit:n1:x:a submit:n1:x:b submit:n1:y:a", false},
		{RacingKeys, "idempotency", "submit:n1:x:a &submit:n1:x:a submit:n1:x:a", false},
		{LocalKeys, "idempotency", "submit:n1:x:a submit:n1:x:a submit:n2:x:b", false},
		{VolatileKeys, "idempotency", "submit:n1:x:a +kill submit:n2:x:a", false},
		{VolatileKeys, "idempotency", "submit:n1:x:a submit:n1:x:a +stop-all submit:n1:x:b", false},
		{KeyApart, "idempotency", "+kill submit:n1:x:a? submit:n2:x:a", false}, // the node was down before
		{DualWrite, "idempotency", "+kill -kill submit:n2:x:a effects:n2:x:a downstream:n2:x", false},
		{BlindRedelivery, "idempotency", "+cut submit:n2:x:a effects:n2:x:a downstream:n2:x", false},

		// A dequeue of unknown outcome excuses a missing element.
		{lostElements, "queue exactly-once", "enqueue:n1:q:1 enqueue:n1:q:2 dequeue:n1:q? dequeue:n1:q:2", false},
		{NoSync, "queue exactly-once", "enqueue:n1:q:1 enqueue:n1:q:2 +power-all dequeue:n1:q? dequeue:n1:q:2", false},
	} {
		if got := runOf(t, c.setting, c.words).exposes(c.defect); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestOverlookedDefectsFollowFromTheGuarantee(t *testing.T) {
	asked := []Defect{CutOffReads, CutOffWrites, CutOffAnswers, PausedAnswers, NoSync, BadShutdown}
	for setting, want := range map[string][]Defect{
		"register":           nil,
		"counter":            nil,
		"eventual-set":       {CutOffReads},
		"queue exactly-once": {CutOffReads},
		"unique-ids":         {CutOffReads},
		"register causal":    asked[:5],
		"bank":               asked[:5],
	} {
		r := runOf(t, setting, "")
		if got := slices.DeleteFunc(slices.Clone(asked), func(d Defect) bool { return !r.Overlooks(d) }); !slices.Equal(got, want) {
			t.Errorf("%s overlooks %v, want %v", setting, got, want)
		}
	}
	for d, all := range witnesses {
		for _, w := range all {
			if runOf(t, w.setting, w.words).Overlooks(d) {
				t.Errorf("%v exposes %s, but overlooks it", w, d)
			}
		}
	}
}

func TestAdviceWithOneClientFacingNodeAsksForASecond(t *testing.T) {
	for words, want := range map[string]string{
		"+pause -pause write:n1:x read:n1:x": " (if the system has replicas, send clients directly to several of them; in addition: --nemesis ",
		"+pause -pause write:n1:x read:n2:x": " (--nemesis ",
	} {
		misses := strings.Join(runOf(t, "register", words).Claims().Misses, "\n")
		for _, d := range []Defect{CutOffReads, CutOffWrites, PausedAnswers} {
			if !strings.Contains(misses, d.Name()+want) {
				t.Errorf("%s: want %q in\n%s", words, d.Name()+want, misses)
			}
		}
	}
}

func TestWrongAnswerOfACutOffNodeIsItsOwn(t *testing.T) {
	r := runOf(t, "set", "n1=leader +cut add:n1:x read:n2:x")
	misses := strings.Join(r.Claims().Misses, "\n")
	if !strings.Contains(misses, "writes acknowledged by a cut-off leader (clients of n1 succeeded") || !strings.Contains(misses, "shards that got no requests") {
		t.Errorf("the valid run misses %s", misses)
	}
	r.Result = checker.Result{Verdict: checker.Invalid, Anomalies: []checker.Anomaly{{Kind: "lost", Ops: []int{4, 6}}}}
	if !r.exposes(CutOffWrites) {
		t.Errorf("the invalid run claims %+v", r.Claims())
	}
}

func TestNoClaimAboutResultsThatNoCheckerWouldBlame(t *testing.T) {
	for name, change := range map[string]func(*Run){
		"permits":         func(r *Run) { r.Lenient = true },
		"another meaning": func(r *Run) { r.Target = "etcd" },
		"undecided part": func(r *Run) {
			r.Result = checker.Result{Verdict: checker.Invalid, Parts: []checker.Result{{Verdict: checker.Unknown}, {Verdict: checker.Invalid}}}
		},
	} {
		r := runOf(t, "lock", "acquire:n1:x +power-all -power-all acquire:n1:x")
		change(&r)
		if got := r.Claims().Exposed; !slices.Equal(got, []string{string(NoRestart)}) {
			t.Errorf("%s: exposed %q", name, got)
		}
	}
}
