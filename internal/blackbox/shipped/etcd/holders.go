package etcd

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/kinds"
	"github.com/torture-harness/torture/internal/checker/reason"
	"github.com/torture-harness/torture/internal/checker/refusal"
)

func declareHolders() checker.Declaration {
	return checker.Declaration{
		Name:  "lock-holders",
		Doc:   "only the latest holder of a lock writes: acquire → token, write → token; one lock for each key",
		Kinds: kinds.Names("lock-holders"),
		Looks: "writes under each lock, against its later holders",
		New:   checker.Plain(holders),
	}
}

// grant is a successful acquire.
type grant struct {
	token int64
	end   int // index of its completion; 0: there is no such grant
}

// holders returns a checker of locks with fencing tokens. It reports
//
//	two-holders  a write succeeded, although a greater token had been granted before it began
//	token-order  an acquire returned a token twice, or a smaller one than an earlier acquire
//
// A lease may expire at any time, so an acquire needs no release before it. Operations that
// failed or have an unknown outcome prove nothing.
func holders() checker.Checker {
	return checker.Func(func(_ context.Context, h histories.History) checker.Result {
		l := lockHistory{Findings: checker.Find(declareHolders()), h: h, latest: map[int]grant{}, granted: map[[2]int64]int{}}
		before := map[histories.Process]grant{} // the latest grant when the open operation began
		for i := range h.Len() {
			switch p := h.Process(i); {
			case !p.Client() || h.F(i) != "acquire" && h.F(i) != "write":
			case h.Type(i) == histories.Invoke:
				before[p] = l.latest[h.KeyID(i)]
			case h.Type(i) == histories.OK:
				if err := l.judge(i, before[p]); err != nil {
					return l.Unknown(err)
				}
			}
		}
		l.Stats["grants"], l.Stats["writes"] = len(l.granted), l.writes
		l.Undecided(reason.Independent(l.Stats, refusal.Lock(h, ttl, false)))
		if l.writes == 0 || len(l.granted) == len(l.latest) {
			l.Vacuous("no write succeeded, or no lock had a second holder")
		}
		return l.Result()
	})
}

type lockHistory struct {
	*checker.Findings
	h       histories.History
	latest  map[int]grant    // the grant with the greatest token, by key
	granted map[[2]int64]int // index of the completion, by key and token
	writes  int
}

// judge compares the successful completion i with the latest grant before its invocation.
func (l *lockHistory) judge(i int, before grant) error {
	h, begin := l.h, l.h.Pair(i)
	token, err := strconv.ParseInt(string(h.Value(i)), 10, 64)
	if err != nil {
		return fmt.Errorf("op %d: %s returned %q: want a whole number as the token", i, h.F(i), h.Value(i))
	}
	key := h.KeyID(begin)
	l.Key = strings.Trim(string(h.Key(begin)), `"`)
	id, superseded := [2]int64{int64(key), token}, before.end > 0 && token < before.token
	if h.F(i) == "write" {
		l.writes++
		if superseded {
			l.Addf("two-holders", []int{before.end, i}, "op %d wrote as the holder of token %d, after op %d had acquired the lock with token %d", i, token, before.end, before.token)
		}
		return nil
	}
	if first, twice := l.granted[id]; twice {
		l.Addf("token-order", []int{first, i}, "ops %d and %d both acquired the lock with token %d", first, i, token)
	} else if superseded {
		l.Addf("token-order", []int{before.end, i}, "op %d acquired the lock with token %d, after op %d had with token %d", i, token, before.end, before.token)
	}
	l.granted[id] = i
	if latest, ok := l.latest[key]; !ok || token > latest.token {
		l.latest[key] = grant{token, i}
	}
	return nil
}
