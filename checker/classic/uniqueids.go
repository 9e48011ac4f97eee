package classic

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/number"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
	"github.com/torture-harness/torture/internal/checker/kinds"
)

// UniqueIDs returns a checker of generators of ids, with the operation generate() → id.
// An id is any JSON value but null. The checker reports
//
//	duplicated  two successful calls returned the same id
//
// Result.Stats has the least and the greatest id, and the most frequent duplicates.
func UniqueIDs() checker.Checker {
	return checker.Func(func(ctx context.Context, h histories.History) checker.Result {
		u := uniqueIDs{check: begin(ctx, declareUniqueIDs(), h)}
		if err := u.objects(u.judge, "generate"); err != nil {
			return u.Unknown(err)
		}
		u.Stats["attempts"], u.Stats["acknowledged"], u.Stats["duplicated"] = u.attempts, u.acknowledged, len(u.duplicates)
		if u.acknowledged > 0 {
			u.Stats["min"], u.Stats["max"] = u.least, u.greatest
		}
		if len(u.duplicates) > 0 {
			slices.SortStableFunc(u.duplicates, func(a, b duplicate) int { return cmp.Compare(b.Count, a.Count) })
			u.Stats["duplicates"] = u.duplicates[:min(len(u.duplicates), duplicatesMax)]
		}
		if !u.compared {
			u.Vacuous("no generator returned two ids")
		}
		return u.Result()
	})
}

func declareUniqueIDs() checker.Declaration {
	return checker.Declaration{
		Name:  "unique-ids",
		Doc:   "no id is given out twice: generate → id",
		Kinds: kinds.Names("unique-ids"),
		Looks: "whether all ids are unique",
		New:   checker.Plain(UniqueIDs),
	}
}

// duplicatesMax limits the duplicates in Result.Stats.
const duplicatesMax = 48

type duplicate struct {
	Key   string          `json:"key,omitempty"`
	ID    json.RawMessage `json:"id"`
	Count int             `json:"count"`
}

type uniqueIDs struct {
	*check
	attempts, acknowledged int
	compared               bool // a generator returned at least two ids
	least, greatest        json.RawMessage
	duplicates             []duplicate
}

func (u *uniqueIDs) judge(calls []histories.Span) error {
	type issue struct{ count, first, second int }
	var ids number.Values
	var issues []issue // by the number of the id
	u.attempts += len(calls)
	for _, s := range calls {
		if err := u.interrupted(); err != nil {
			return err
		}
		if s.Outcome != histories.OK {
			continue
		}
		value := u.h.Value(s.End)
		if value == nil {
			return u.malformed(s.End, "an id")
		}
		u.compared = u.compared || len(issues) > 0
		if u.acknowledged++; u.least == nil || compareIDs(value, u.least) < 0 {
			u.least = value
		}
		if u.greatest == nil || compareIDs(value, u.greatest) > 0 {
			u.greatest = value
		}
		id := ids.Of(value)
		if int(id) == len(issues) {
			issues = append(issues, issue{first: s.End})
		}
		if issues[id].count++; issues[id].count == 2 {
			issues[id].second = s.End
		}
	}
	for id, i := range issues {
		if i.count > 1 {
			u.duplicates = append(u.duplicates, duplicate{u.Key, u.h.Value(i.first), i.count})
			u.Reportf("duplicated", []int{i.first, i.second}, nil, "op %d and op %d both got the id %s", i.first, i.second, ids.Texts[id])
		}
	}
	return nil
}

// compareIDs orders numbers by their values, and after them other ids by their text.
func compareIDs(a, b []byte) int {
	switch x, y := jsontext.IsNumber(a), jsontext.IsNumber(b); {
	case x && y:
		return jsontext.CompareNumbers(a, b)
	case x:
		return -1
	case y:
		return 1
	}
	return bytes.Compare(a, b)
}
