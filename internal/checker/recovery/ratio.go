package recovery

import "math"

// A ratio is the share of failures among some calls, and their number.
type ratio struct{ failed, all float64 }

func (r ratio) plus(other ratio) ratio { return ratio{r.failed + other.failed, r.all + other.all} }

// share returns the share of failures, or 0 without calls.
func (r ratio) share() float64 {
	if r.all == 0 {
		return 0
	}
	return r.failed / r.all
}

// noise returns two standard errors of the share.
func (r ratio) noise() float64 { return 2 * math.Sqrt(r.share()*(1-r.share())/max(r.all, 1)) }

// tolerated returns the greatest share of failures that is about the same as that of r.
func (r ratio) tolerated() float64 { return 1.2*r.share() + 0.05 }

// The odds against chance at which a difference between two ratios is likely, and at which it is proven. A likely
// difference only withholds the verdict. The odds of a proof are high, since a run compares many scopes.
const likely, proven = 20, 100_000

// differs reports whether two rates of failure fit r and other better than one rate does, by these odds.
// That is a likelihood-ratio test.
func (r ratio) differs(other ratio, odds float64) bool {
	return r.logLikelihood()+other.logLikelihood()-r.plus(other).logLikelihood() >= math.Log(odds)
}

// logLikelihood returns that of the calls of r, if each fails with the probability r.share().
func (r ratio) logLikelihood() (sum float64) {
	for _, n := range []float64{r.failed, r.all - r.failed} {
		if n > 0 {
			sum += n * math.Log(n/r.all)
		}
	}
	return sum
}
