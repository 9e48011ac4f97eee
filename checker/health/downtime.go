package health

import (
	"cmp"
	"context"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/checker/downtime"
	"github.com/torture-harness/torture/internal/histories/outage"
)

// outagesOptions are the options with which the checker outages judges a file.
type outagesOptions struct {
	Limit    *histories.Duration `json:"limit"`
	Refusals []string            `json:"refusals"`
}

// deploymentOptions are the options with which the checker deployment judges a file.
type deploymentOptions struct {
	Recovery histories.Duration `json:"recovery"`
	Refusals []string           `json:"refusals"`
}

const refusalsOption = "errors that answer a request, besides mismatch"

func declareOutages() checker.Declaration {
	d := downtime.LimitDeclaration()
	d.New = checker.Bind(func(o outagesOptions) checker.Checker {
		if o.Limit == nil {
			return checker.Func(func(context.Context, histories.History) checker.Result {
				found := checker.Find(d)
				found.Vacuous("there is no limit to check: set the option limit")
				return found.Result()
			})
		}
		return downtime.Limit(downtime.OfFile(o.Refusals...), time.Duration(*o.Limit), outage.Needs{})
	})
	d.Options = map[string]string{"limit": `the longest outage, such as "2s". All time counts. With "0s", no request may fail`, "refusals": refusalsOption}
	d.Example = "--option limit=2s"
	return d
}

func declareDeployment() checker.Declaration {
	d := downtime.DeploymentDeclaration()
	d.New = checker.Bind(func(o deploymentOptions) checker.Checker {
		return downtime.Deployment(downtime.OfFile(o.Refusals...), cmp.Or(time.Duration(o.Recovery), 10*time.Second))
	})
	d.Options = map[string]string{"recovery": `how long a node may take to serve again after a step; by default "10s"`, "refusals": refusalsOption}
	d.Example = "--option recovery=30s"
	return d
}
