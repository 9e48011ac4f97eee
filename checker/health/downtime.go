package health

import (
	"cmp"
	"time"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/checker/internal/option"
	"github.com/torture-harness/torture/internal/data/outage"
	"github.com/torture-harness/torture/internal/judge/downtime"
)

// outagesOptions are the options with which the checker outages judges a file.
type outagesOptions struct {
	Limit    time.Duration `json:"limit"`
	Refusals []string      `json:"refusals"`
}

// UnmarshalJSON accepts the field limit as a number of nanoseconds or as text such as "1s".
func (o *outagesOptions) UnmarshalJSON(b []byte) error {
	type plain outagesOptions
	return option.Decode(b, (*plain)(o))
}

// deploymentOptions are the options with which the checker deployment judges a file.
type deploymentOptions struct {
	Recovery time.Duration `json:"recovery"`
	Refusals []string      `json:"refusals"`
}

// UnmarshalJSON accepts the field recovery as a number of nanoseconds or as text such as "1s".
func (o *deploymentOptions) UnmarshalJSON(b []byte) error {
	type plain deploymentOptions
	return option.Decode(b, (*plain)(o))
}

const refusalsOption = "errors that answer a request, besides mismatch"

func declareOutages() checker.Declaration {
	d := downtime.LimitDeclaration()
	d.New = checker.Bind(func(o outagesOptions) checker.Checker {
		return downtime.Limit(downtime.OfFile(o.Refusals...), o.Limit, outage.Needs{})
	})
	d.Options = map[string]string{"limit": `the longest outage, such as "2s". All time counts. By default, no request may fail`, "refusals": refusalsOption}
	d.Example = "--option limit=2s"
	return d
}

func declareDeployment() checker.Declaration {
	d := downtime.DeploymentDeclaration()
	d.New = checker.Bind(func(o deploymentOptions) checker.Checker {
		return downtime.Deployment(downtime.OfFile(o.Refusals...), cmp.Or(o.Recovery, 10*time.Second))
	})
	d.Options = map[string]string{"recovery": `how long a node may take to serve again after a step; by default "10s"`, "refusals": refusalsOption}
	d.Example = "--option recovery=30s"
	return d
}
