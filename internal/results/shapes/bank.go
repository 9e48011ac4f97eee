package shapes

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/histories/meaning"
)

// adaptBank gives the balance 0 to each account that a read returns as null.
func (a *adapted) adaptBank() error {
	h, _, err := rewrite(a.h, false, func(op *histories.Op) error {
		if op.F == "read" && op.Type == histories.OK && kindOf(op.Value) == object {
			balances := membersOf(op.Value)
			for account, balance := range balances {
				if jsontext.Null(balance) {
					balances[account] = []byte("0")
				}
			}
			op.Value = histories.Encode(balances)
		}
		return nil
	})
	a.survey = a.ofEdited(h)
	return err
}

// doubtNullBalances returns why the balances that are null may be those of deleted accounts, or "".
func (j *judgement) doubtNullBalances() string {
	_, chosen := OptionOf(j.Choice.Options, "all-accounts")
	otherKind := func(a checker.Anomaly) bool { return a.Kind != "nil-balance" }
	if chosen || j.result.Verdict != checker.Invalid || slices.ContainsFunc(j.result.Anomalies, otherKind) {
		return ""
	}
	lenient := j.Choice
	lenient.Options = append(slices.Clone(lenient.Options), "all-accounts=false")
	if j.try(lenient, nil).Verdict != checker.Valid {
		return ""
	}
	return j.offer("the totals are right if a balance of null is 0. If the bank deletes empty accounts, add --option all-accounts=false",
		"otherwise add --option all-accounts=true")
}

// otherAccounts finds reads of a bank that do not return its accounts, or only those that they name.
func (j *judgement) otherAccounts() misfit {
	reads := j.of("read").sample
	if !j.w.Is(meaning.KeepsAccounts) || len(reads) == 0 {
		return misfit{}
	}
	accounts := map[string]bool{}
	for _, call := range reads {
		argument, answer := j.h.Value(call.Begin), j.h.Value(call.End)
		selects := argument != nil && !bytes.Equal(argument, answer) && !bytes.Equal(argument, j.h.Value(reads[0].Begin))
		if selects && j.result.Verdict == checker.Invalid && namesAccounts(argument, answer) {
			return misfit{why: j.show(call.Begin) + " asks for some accounts: want reads of all balances"}
		}
		jsontext.Members(answer, func(name, _ []byte) bool {
			accounts[string(name)] = true
			return true
		})
	}
	named := -1
	for _, call := range j.of("transfer").sample {
		for _, member := range []string{"from", "to"} {
			if name := jsontext.Field(j.h.Value(call.Begin), member); accounts[strings.Trim(string(name), `":`)] {
				return j.besideAccounts(name, reads[0].End)
			} else if name != nil {
				named = call.Begin
			}
		}
	}
	if named < 0 || len(accounts) == 0 || !accounts["balance"] && !accounts["total"] && j.result.Verdict != checker.Invalid {
		return misfit{}
	}
	return misfit{why: fmt.Sprintf("%s has none of the accounts of transfers, such as those of %s: want the balance of each account", j.show(reads[0].End), j.show(named))}
}

// besideAccounts finds a member of the first read that has a word as its name, although accounts
// are numbers, such as the given one.
func (j *judgement) besideAccounts(account []byte, read int) (m misfit) {
	if _, given := OptionOf(j.Choice.Options, "accounts"); given || kindOf(account) != number || j.result.Verdict != checker.Invalid {
		return m
	}
	jsontext.Members(j.h.Value(read), func(name, _ []byte) bool {
		if _, isNumber := jsontext.Integer(name); !isNumber {
			m.why = fmt.Sprintf("%s has the member %.40s among numbered accounts; if that is no account, add %s", j.show(read), name, Renames{{Old: string(name)}})
		}
		return m.why == ""
	})
	return m
}

// namesAccounts reports whether the argument of a read is a list, or an account of its answer.
func namesAccounts(argument, answer []byte) bool {
	return kindOf(argument)&structured != 0 || namesMember(argument, answer)
}
