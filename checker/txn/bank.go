package txn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/display"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/checker/internal/spread"
	"github.com/torture-harness/torture/checker/internal/witness"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/fact"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// BankOptions describes the accounts of a bank.
type BankOptions struct {
	// Accounts are the names of all accounts. Empty: those of the first successful read, and
	// without AllAccounts also those that transfers name.
	Accounts []json.RawMessage `json:"accounts,omitempty"`
	// Total is the sum of all balances. nil: that of the first successful read.
	Total *int64 `json:"total,omitempty"`
	// TotalAmount is Jepsen's name of Total.
	TotalAmount *int64 `json:"total-amount,omitempty"`
	// NegativeBalances means that balances may be negative.
	NegativeBalances bool `json:"negative-balances,omitempty"`
	// AllAccounts means that a read must return empty accounts too. Otherwise an account that a
	// read lacks has the balance 0, since some banks delete their empty accounts.
	AllAccounts bool `json:"all-accounts,omitempty"`
}

// Bank returns a checker of transfers between the accounts of a bank, one for each key:
// transfer {"from", "to", "amount"}, and read → {account: balance}. A read returns all
// accounts at one moment. It may also return a list of balances, whose accounts are 0, 1, ….
// This is Jepsen's workload bank. Of each read, the first of these anomalies is reported:
//
//	unexpected-key  it returned an account that does not exist
//	missing-key     it did not return an account; only with AllAccounts
//	nil-balance     an account has no balance
//	wrong-total     the sum of the balances is wrong: a transfer took effect in part, or was
//	                seen in part
//	negative-value  a balance is negative
//
// A transfer of unknown outcome explains none of them, because it is atomic, too. Without
// Total, the verdict is Vacuous unless a bank was read twice.
func Bank(o BankOptions) checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		b := banks{Findings: checker.Find(declareBank()), BankOptions: o, h: h, byKey: map[int]*bank{}, opened: map[account]int{}}
		if o.Total != nil && o.TotalAmount != nil && *o.Total != *o.TotalAmount {
			return b.Unknown(errors.New("the options total and total-amount differ: want one of them"))
		}
		b.Total = cmp.Or(o.Total, o.TotalAmount)
		for _, a := range o.Accounts {
			b.given.Of([]byte(accountName(a)))
		}
		transfers := 0
		for i := range h.Len() {
			if i%4096 == 0 && ctx.Err() != nil {
				return b.Unknown(ctx.Err())
			}
			if h.Process(i).Client() && h.F(i) == "transfer" && len(o.Accounts) == 0 && !o.AllAccounts {
				b.open(i)
			}
			if !h.Process(i).Client() || h.Type(i) != histories.OK || slices.Contains(checker.OwnOperations, h.F(i)) {
				continue
			}
			switch f := h.F(i); f {
			case "transfer":
				transfers++
			case "read":
				if err := b.read(i); err != nil {
					return b.Unknown(err)
				}
			default:
				return b.Unknown(fmt.Errorf("op %d: f %q: want transfer or read", i, f))
			}
		}
		b.Stats["reads"], b.Stats["transfers"] = b.reads, transfers
		b.measures.report(b.Stats)
		b.Vacuous(spread.Reads("read").Unserved(h))
		switch {
		case b.reads == 0:
			b.Vacuous("no read succeeded")
		case !b.compared:
			b.Vacuous("no total had another to be compared with: give the right one by --option total=N")
		default:
			b.stalled().Report(b)
		}
		return b.Result()
	})
}

func declareBank() checker.Declaration {
	return checker.Declaration{
		Name:  "bank",
		Doc:   `transfers between accounts keep the sum of all balances: transfer {"from", "to", "amount"}, read → {account: balance}`,
		Looks: "the accounts and the total of each read",
		Kinds: kinds.Names("bank"),
		New:   checker.Bind(Bank),
		Options: map[string]string{
			"accounts":          "the names of all accounts; without it, those of the first read and of transfers",
			"all-accounts":      "true if reads must return empty accounts too; otherwise a missing account has the balance 0",
			"total":             "the sum of all balances; without it, that of the first read",
			"total-amount":      "Jepsen's name of total",
			"negative-balances": "true if balances may be negative",
		},
		Example: "--option accounts='[0,1]' --option total=100",
	}
}

// banks judges the reads of a history.
type banks struct {
	*checker.Findings
	BankOptions
	h        histories.History
	given    number.Dictionary // BankOptions.Accounts
	byKey    map[int]*bank     // by History.KeyID
	opened   map[account]int   // for each account that a transfer so far has named: the first such op
	reads    int
	compared bool // a total was compared with the option, or with that of another read
	measures bankMeasures

	balances []balance // of the current read
	seen     number.Marks
}

// bank has what all reads of one key must return.
type bank struct {
	accounts          []string
	place             map[string]int32 // position of each account in accounts
	total             *int64
	namedBy, summedBy []int // the reads that the accounts and the total are from; empty for options
}

// account is an account of the bank with a key, by its History.KeyID.
type account struct {
	bank int
	name string
}

// open notes the accounts that op i of a transfer names, since the transfer may create them. Its
// value is an object, a list of accounts and the amount, or a list of such transfers.
func (b *banks) open(i int) {
	bank, value := b.h.KeyID(i), b.h.Value(i)
	note := func(part []byte) {
		if !jsontext.Members(part, func(member, name []byte) bool {
			if string(member) != "amount" {
				b.opens(account{bank, accountName(name)}, i)
			}
			return true
		}) {
			b.opens(account{bank, accountName(part)}, i)
		}
	}
	if !jsontext.Elements(value, func(e []byte) {
		if !jsontext.Elements(e, note) {
			note(e)
		}
	}) {
		note(value)
	}
}

// opens notes that op i names an account, unless an earlier one did.
func (b *banks) opens(a account, i int) {
	if _, known := b.opened[a]; !known {
		b.opened[a] = i
	}
}

// accountName returns the name that an account, given as JSON, has as a member of a read.
func accountName(text []byte) string { return strings.TrimPrefix(display.Name(string(text)), ":") }

type balance struct {
	account []byte
	amount  int64
	null    bool
}

// parse sets b.balances to those that read i returned.
func (b *banks) parse(i int) (err error) {
	b.balances = b.balances[:0]
	add := func(account, text []byte) bool {
		v := balance{account: account, null: jsontext.Null(text)}
		if n, ok := jsontext.Integer(text); ok {
			v.amount = n
		} else if !v.null && err == nil {
			err = fmt.Errorf("op %d (read): balance %.80s of account %s: want a whole number", i, text, account)
		}
		b.balances = append(b.balances, v)
		return true
	}
	value := b.h.Value(i)
	if !jsontext.Members(value, add) && !jsontext.Elements(value, func(text []byte) { add(strconv.AppendInt(nil, int64(len(b.balances)), 10), text) }) {
		return fmt.Errorf("op %d (read): value %.80s: want an object with the balance of each account", i, jsontext.Text(value))
	}
	return err
}

// of returns the bank of read i. Its first read with any account names the accounts,
// unless the options do.
func (b *banks) of(i int) *bank {
	k := b.byKey[b.h.KeyID(i)]
	if k == nil {
		k = &bank{total: b.Total, accounts: b.given.Texts}
		b.byKey[b.h.KeyID(i)] = k
	}
	if len(k.accounts) == 0 {
		k.namedBy = []int{i}
		for _, v := range b.balances {
			k.accounts = append(k.accounts, string(v.account))
		}
	}
	if len(k.place) == 0 {
		k.place = map[string]int32{}
		for at, name := range k.accounts {
			k.place[name] = int32(at)
		}
	}
	return k
}

// read judges read i.
func (b *banks) read(i int) error {
	if err := b.parse(i); err != nil {
		return err
	}
	b.reads++
	b.Key = display.Name(string(b.h.Key(i)))
	k := b.of(i)
	b.seen.Empty(len(k.accounts))
	var unexpected, missing, null []string
	for _, v := range b.balances {
		if at, exists := k.place[string(v.account)]; exists {
			b.seen.Set(at)
		} else if _, opened := b.opened[account{b.h.KeyID(i), string(v.account)}]; !opened {
			unexpected = append(unexpected, string(v.account))
		}
		if v.null {
			null = append(null, string(v.account))
		}
	}
	for at, name := range k.accounts {
		if b.AllAccounts && !b.seen.Has(int32(at)) {
			missing = append(missing, name)
		}
	}
	switch {
	case len(unexpected) > 0:
		b.report("unexpected-key", k.namedBy, i, float64(len(unexpected)), "op %d read account %s, which does not exist. The accounts are %s", i, unexpected[0], strings.Join(k.accounts, ", "))
	case len(missing) > 0:
		b.report("missing-key", k.namedBy, i, float64(len(missing)), "op %d did not read account %s", i, missing[0])
	case len(null) > 0:
		b.report("nil-balance", nil, i, float64(len(null)), "op %d read no balance of account %s", i, null[0])
	default:
		return b.sum(i, k)
	}
	return nil
}

// sum judges the balances that read i returned, one for each account.
func (b *banks) sum(i int, k *bank) error {
	sum, debts := int64(0), 0.0
	for _, v := range b.balances {
		next := sum + v.amount
		if next < sum != (v.amount < 0) {
			return fmt.Errorf("op %d (read): the sum of the balances needs more than 64 bits", i)
		}
		sum, debts = next, debts-float64(min(v.amount, 0))
	}
	b.measures.total(b.h, i, sum)
	if k.total == nil {
		first := sum
		k.total, k.summedBy = &first, []int{i}
	} else {
		b.compared = true
	}
	switch off := deviation(sum, *k.total); {
	case sum != *k.total && len(k.summedBy) > 0:
		b.measures.anomaly("wrong-total", i, off)
		ops := []int{k.summedBy[0], i}
		b.With(fact.Total.Is(*k.total)).Add(checker.Anomaly{
			Kind: "wrong-total", Ops: ops, Key: b.Key, Excerpt: b.excerpt(k, ops),
			Why: display.Object(b.Key) + fmt.Sprintf("op %d read balances of %d in total, but op %d read %d", i, sum, k.summedBy[0], *k.total),
		})
	case sum != *k.total:
		b.With(fact.Total.Is(*k.total))
		b.report("wrong-total", nil, i, off, "op %d read balances of %d in total instead of %d", i, sum, *k.total)
	case debts > 0 && !b.NegativeBalances:
		v := b.balances[slices.IndexFunc(b.balances, func(v balance) bool { return v.amount < 0 })]
		b.report("negative-value", nil, i, debts, "op %d read the balance %d of account %s", i, v.amount, v.account)
	}
	return nil
}

// excerpt returns the calls of two reads, and those that show that their accounts exist. It is nil
// if every read must have all accounts, since the two reads then suffice.
func (b *banks) excerpt(k *bank, reads []int) []histories.Op {
	if b.AllAccounts || len(b.Accounts) > 0 {
		return nil
	}
	ops := slices.Concat(k.namedBy, reads)
	for _, read := range reads {
		jsontext.Members(b.h.Value(read), func(name, _ []byte) bool {
			if _, named := k.place[string(name)]; !named {
				ops = append(ops, b.opened[account{b.h.KeyID(read), string(name)}])
			}
			return true
		})
	}
	return witness.Calls(b.h, ops)
}

// report reports an anomaly of a read. standard has the earlier read that it contradicts,
// if any. size says how bad it is among the anomalies of its kind.
func (b *banks) report(kind string, standard []int, read int, size float64, format string, args ...any) {
	b.measures.anomaly(kind, read, size)
	b.Addf(kind, append(slices.Clip(standard), read), format, args...)
}
