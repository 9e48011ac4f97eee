// Package classify finds the strongest consistency models that a history satisfies, for the flag
// --classify of torture check. It knows the order of the models, chooses which of them to check,
// shortens counterexamples, and words the answer. It reads and writes no file.
package classify

import (
	"context"
	"slices"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/checker/reason"
)

// Status says what is known about one model.
type Status string

const (
	Satisfied Status = "satisfied"
	Violated  Status = "violated"
	Undecided Status = "undecided" // the verdict is unknown, or valid without a proof
	Vacuous   Status = "vacuous"
	NotAsked  Status = "not-asked" // see Model.Obstacle
)

func (s Status) verdict() checker.Verdict {
	switch s {
	case Satisfied:
		return checker.Valid
	case Violated:
		return checker.Invalid
	case Vacuous:
		return checker.Vacuous
	}
	return checker.Unknown
}

// Standing is a model with what the search found out about it.
type Standing struct {
	Model
	Status Status
	Why    string         // reason of a status other than Satisfied and Violated
	From   string         // the model whose check implies the status; "" if this one was checked
	Result checker.Result // of the model's own check
}

// Classification has a Standing for each model of a Family, in the family's order.
type Classification struct {
	Family    Family
	Standings []Standing
	Checks    int // number of models that had a check of their own
}

// Search decides each model of f, by check or by the order of the models.
//
// A proof of a model is one of all weaker models, and a violation one of all stronger models. So
// Search checks the strongest open model, unless an earlier result names it as ruled out. Of the
// models so named it checks the weakest. Each of the strongest satisfied models and of the weakest
// violated ones thus has a check of its own, and a wrong hint costs only time.
//
// A claimed model is checked first, since only its own checker can tell that it holds vacuously.
func Search(ctx context.Context, f Family, check func(Model) checker.Result) Classification {
	c := Classification{Family: f}
	for _, m := range f.Models {
		c.Standings = append(c.Standings, Standing{Model: m})
	}
	var ruledOut []string
	for s := c.next(nil); s != nil; s = c.next(ruledOut) {
		switch {
		case s.Obstacle != "":
			s.Status, s.Why = NotAsked, s.Obstacle
		case ctx.Err() != nil:
			s.Status, s.Why = Undecided, ctx.Err().Error()
		default:
			s.Result = check(s.Model)
			s.Status, s.Why = statusOf(s.Result)
			ruledOut = slices.Concat(ruledOut, s.Result.Not, s.Result.AlsoNot)
			c.Checks++
			c.spread(*s)
		}
		for _, proof := range c.Strongest() {
			c.spread(proof)
		}
	}
	return c
}

// next returns the model to check next, or nil if none is open.
func (c Classification) next(ruledOut []string) (weakest *Standing) {
	if s := c.claimed(); s != nil && s.Status == "" {
		return s
	}
	for i := range c.Standings {
		if s := &c.Standings[i]; s.Status == "" {
			weakest = s
			if !slices.Contains(ruledOut, s.Name) {
				return s
			}
		}
	}
	return weakest
}

// claimed returns the model whose verdict is that of the command, or nil.
func (c Classification) claimed() *Standing {
	if i := slices.IndexFunc(c.Standings, func(s Standing) bool { return s.Name == c.Family.Claimed }); i >= 0 {
		return &c.Standings[i]
	}
	return nil
}

func statusOf(r checker.Result) (_ Status, why string) {
	switch {
	case r.Verdict == checker.Invalid:
		return Violated, ""
	case r.Verdict == checker.Vacuous:
		return Vacuous, r.Why
	case r.Verdict == checker.Unknown:
		return Undecided, r.Why
	case r.Unproven != "":
		return Undecided, reason.NotProven + r.Unproven
	}
	return Satisfied, ""
}

// spread passes the status of a checked model on to the models for which it follows. A proof does
// not replace the status Vacuous, nor the finding of a standstill: the history satisfies that model only
// trivially. For the same reason, a proof waits for the verdict of a model that has another checker.
func (c Classification) spread(checked Standing) {
	for i := range c.Standings {
		s := &c.Standings[i]
		standsStill := slices.ContainsFunc(s.Result.Reasons, func(r reason.Reason) bool { return r.Code == reason.Standstill })
		mayBeVacuous := s.Status == Vacuous || standsStill || s.Status == "" && s.Choice.Checker != checked.Choice.Checker
		proven := checked.Status == Satisfied && c.Family.Includes(checked.Name, s.Name) && !mayBeVacuous
		refuted := checked.Status == Violated && c.Family.Includes(s.Name, checked.Name)
		if (proven || refuted) && s.Status != Satisfied && s.Status != Violated {
			s.Status, s.Why, s.From = checked.Status, "", checked.Name
		}
	}
}

// With returns the models that have a status, stronger ones first.
func (c Classification) With(status Status) []Standing {
	return slices.DeleteFunc(slices.Clone(c.Standings), func(s Standing) bool { return s.Status != status })
}

// Strongest returns the satisfied models that no other satisfied model includes.
func (c Classification) Strongest() []Standing {
	return outermost(c.With(Satisfied), c.Family.Includes)
}

// WeakestViolated returns the violated models that include no other violated model. Each violated
// model includes one of them, so their counterexamples refute all.
func (c Classification) WeakestViolated() []Standing {
	return outermost(c.With(Violated), func(a, b string) bool { return c.Family.Includes(b, a) })
}

// outermost returns the models beyond which there is no other.
func outermost(all []Standing, beyond func(other, model string) bool) []Standing {
	return slices.DeleteFunc(slices.Clone(all), func(s Standing) bool {
		return slices.ContainsFunc(all, func(other Standing) bool { return other.Name != s.Name && beyond(other.Name, s.Name) })
	})
}

// Verdict returns the verdict of the command.
//
// If the family has a claimed model, it is that model's, which needs a proof unless the user has waived that.
// Otherwise it is Valid if each model that could be asked is decided,
// and at least one is satisfied. It is Invalid if all are violated.
func (c Classification) Verdict() checker.Verdict {
	if s := c.claimed(); s != nil {
		if s.Status == Undecided && s.Result.Stats[reason.WaivedStat] != nil {
			return s.Result.Verdict
		}
		return s.Status.verdict()
	}
	for _, status := range []Status{Undecided, Vacuous, Satisfied, Violated} {
		if len(c.unimplied(status)) > 0 {
			return status.verdict()
		}
	}
	return checker.Unknown
}

// unimplied returns the models that have a status, and that no other satisfied model includes.
func (c Classification) unimplied(status Status) []Standing {
	return slices.DeleteFunc(c.With(status), func(s Standing) bool {
		return slices.ContainsFunc(c.Strongest(), func(other Standing) bool { return other.Name != s.Name && c.Family.Includes(other.Name, s.Name) })
	})
}

// Names returns the names of the models.
func Names(all []Standing) []string {
	names := []string{}
	for _, s := range all {
		names = append(names, s.Name)
	}
	return names
}
