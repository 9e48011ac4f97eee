package spec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/checker/txn"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/variant"
	"github.com/torture-harness/torture/internal/run/external"
	"github.com/torture-harness/torture/system"
	"github.com/torture-harness/torture/targets"
)

// This file has the settings for a built-in client, which a URL in --at or --client selects.

// addressList is the field of --at. It is a commaList that keeps a connection string whole, since a piece of its password would go unmasked.
type addressList []string

// listValue is the value of a flag with a list.
type listValue interface {
	pflag.Value
	pflag.SliceValue
}

// wholeURLs is the value of an addressList.
type wholeURLs struct{ listValue }

func (v wholeURLs) Set(text string) error {
	if dburl.Is(text) {
		text = `"` + strings.ReplaceAll(text, `"`, `""`) + `"` // the list is in the form of CSV
	}
	return v.listValue.Set(text)
}

// atURL returns the URL of --at, or "".
func (own System) atURL() string {
	if len(own.At) > 0 && dburl.Is(own.At[0]) {
		return strings.Join(own.At, ",")
	}
	return ""
}

// program returns the command of the client program, or "" if there is none.
func (own System) program() string {
	if dburl.Is(own.Client) {
		return ""
	}
	return strings.TrimSpace(own.Client)
}

// composeDatabase returns the value of compose.Options.Database.
func (own System) composeDatabase() string {
	if own.program() != "" {
		return ""
	}
	return cmp.Or(strings.TrimSpace(own.Client), "auto")
}

// checkClient returns an error unless s has one client, or a compose file from which torture may choose one.
func (s Spec) checkClient(program string) error {
	own := s.System
	unnamed := strings.TrimSpace(own.Client) == ""
	switch {
	case own.atURL() != "" && !unnamed:
		return errors.New("the URL of --at selects a built-in client. Leave out --client, or pass the addresses as HOST:PORT")
	case own.program() != "":
		return nil
	case unnamed && own.atURL() == "" && len(own.Compose) == 0:
		return fmt.Errorf(`the system needs a client program: pass --client "COMMAND". %s workloads shows its requests and answers. `+
			"PostgreSQL, MySQL, Redis and etcd need only a URL, such as %s", program, own.exampleURL())
	case s.Given("generator"):
		return errors.New(`--generator needs a client program that knows its operations: pass --client "COMMAND"`)
	case s.Given("client-in"):
		return errors.New(`--client-in runs a client program, and the built-in clients need none. Leave it out, or pass --client "COMMAND"`)
	}
	if _, err := dburl.Parse(own.Client); !unnamed && err != nil {
		return fmt.Errorf("--client: %w", err)
	}
	return nil
}

// exampleURL returns a flag with a URL for the nodes of --at or --image. It guesses the protocol from the first port of --at.
func (own System) exampleURL() string {
	if len(own.At) == 0 {
		return "--client postgres://USER@/DATABASE"
	}
	if _, err := external.System(own.At); err != nil { // they may have a password
		return "--at postgres://USER@HOST/DATABASE"
	}
	u := dburl.New(dburl.Postgres, false)
	for _, other := range []dburl.URL{dburl.New(dburl.MySQL, false), dburl.New(dburl.Redis, false), dburl.New(dburl.Redis, true), dburl.New(dburl.Etcd, false)} {
		if strings.HasSuffix(own.At[0], fmt.Sprint(":", other.Port())) {
			u = other
		}
	}
	if u.Protocol.IsSQL() {
		u.User, u.Path = "USER", "DATABASE"
	}
	return "--at " + u.At(own.At).String()
}

// running returns the declaration of the nodes of --at.
func (own System) running() (system.System, error) {
	text := cmp.Or(own.atURL(), own.Client)
	if !dburl.Is(text) {
		return external.System(own.At)
	}
	u, err := dburl.Parse(text)
	if err != nil {
		return system.System{}, err
	}
	if own.atURL() != "" {
		return external.Database(u)
	}
	if u.Hosts != nil {
		return system.System{}, errors.New("the URL of --client has hosts too. Pass that URL to --at, and leave out --client")
	}
	s, err := external.System(own.At)
	s.Database = u.At(own.At).String()
	return s, err
}

// ofImage returns the declaration of the nodes of --image.
func (own System) ofImage(nodes int) (system.System, error) {
	s := realsystem.OfImage(own.Image, nodes, system.Node{Command: own.Command, Env: own.Env})
	if own.program() != "" {
		return s, nil
	}
	u, err := dburl.Parse(own.Client)
	if err == nil && u.Sentinel {
		err = errors.New("--client: the nodes of --image have no Sentinels. Pass a compose file, or --client redis://")
	} else if err == nil && u.Hosts != nil {
		err = errors.New("--client: clients connect to each node of --image, so the URL takes no host. Write it as in postgres://USER@/DATABASE, and name the port with --port")
	}
	s.Database = strings.TrimSpace(own.Client)
	return s, err
}

// withDatabaseDefaults returns s with the defaults of the built-in client of u. t is the system's target.
func (s Spec) withDatabaseDefaults(t targets.Target, u dburl.URL) Spec {
	if _, unknown := txn.Prohibited(s.Base.Model); s.Base.Model != "" && unknown == nil && !s.Given("workload") {
		s.Base.Workload = t.Workloads[slices.IndexFunc(t.Workloads, realsystem.TakesIsolationModel)].Name
	}
	hasSets := func(w targets.Workload) bool {
		_, offered := w.Variants[variant.SeveralSets]
		return offered && w.Name == t.WorkloadOf(s.Base.Workload, "")
	}
	// A single set would test only one shard of a Redis Cluster. A schedule has its own operations, and seeds draw their own variants.
	if open := !s.Given("variants") && !s.Given("keys") && s.Schedule == "" && !s.draws(); open && u.Protocol == dburl.Redis && slices.ContainsFunc(t.Workloads, hasSets) {
		s.Base.Variants = []string{variant.SeveralSets}
	}
	return s
}
