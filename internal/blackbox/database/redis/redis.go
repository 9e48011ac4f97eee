// Package redis is the built-in client of Redis and Valkey. It serves a single server, a primary with replicas,
// Sentinel, and Redis Cluster. It does not use WAIT, which makes lost writes rarer, but not impossible.
package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/system"
)

// driver has the settings of one run.
type driver struct {
	database.Config
	params               map[string]string // by the first of their names
	login, sentinelLogin login
	primary              string // its name at the Sentinels; "" stands for their only primary
	db                   int
	proxy                bool        // the nodes are proxies that must not be asked for their role
	tls                  *tls.Config // nil: no TLS
	// spares has the advertised addresses of a cluster's nodes, once Setup has found more of them than the user has named.
	spares atomic.Pointer[[]string]
	// writableReplicas means that a replica accepts writes. A demoted primary then probably does so too.
	writableReplicas atomic.Bool
	failoverPatience time.Duration
	written          sync.Map // has each key that a client has tried to write
}

type login struct{ user, password string }

// known has the parameters. Their names are those of redis-cli, which those of redis-py and other drivers follow.
var known = []string{
	"cacert ssl_ca_certs", "cert ssl_certfile", "key ssl_keyfile", "sni sslhost", "insecure skip_verify", "ssl_cert_reqs",
	"sentinel_username", "sentinel_password", "db database defaultDatabase", "proxy", "user username",
}

var (
	tlsParams      = []string{"cacert", "cert", "key", "sni", "insecure", "ssl_cert_reqs"}
	sentinelParams = []string{"sentinel_username", "sentinel_password"}
)

// New returns the driver of a URL. It connects to nothing.
func New(c database.Config) (database.Driver, error) {
	params, err := c.URL.Settings(known...)
	if err != nil {
		return nil, err
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		switch {
		case slices.Contains(tlsParams, name) && !c.URL.TLS:
			return nil, fmt.Errorf("the parameter %s needs TLS: begin the URL with rediss", name)
		case slices.Contains(sentinelParams, name) && !c.URL.Sentinel:
			return nil, fmt.Errorf("the parameter %s needs Sentinels: begin the URL with redis+sentinel", name)
		case slices.Contains(tlsParams, name) && name != "insecure" && params[name] == "":
			return nil, fmt.Errorf("the parameter %s is empty: give it a value, or leave it out", name)
		}
	}
	d := &driver{Config: c, params: params, failoverPatience: failoverPatience}
	d.login = login{cmp.Or(d.params["user"], c.URL.User), cmp.Or(c.URL.Password, c.Getenv("REDISCLI_AUTH"), c.Getenv("VALKEYCLI_AUTH"))}
	d.sentinelLogin = login{d.params["sentinel_username"], d.params["sentinel_password"]}
	db := c.URL.Path
	if c.URL.Sentinel {
		d.primary, db, _ = strings.Cut(db, "/")
	}
	db = cmp.Or(d.params["db"], db, "0")
	if d.db, err = strconv.Atoi(db); err != nil || d.db < 0 {
		return nil, fmt.Errorf("the database %q is no number: want redis://HOST/NUMBER or redis+sentinel://HOST/PRIMARY/NUMBER", db)
	}
	if d.proxy, err = d.flag("proxy"); err == nil && c.URL.TLS {
		d.tls, err = d.loadTLS()
	}
	if err != nil {
		return nil, err
	}
	return d, nil
}

// flag returns the value of a boolean parameter. Its name alone means true.
func (d *driver) flag(name string) (bool, error) {
	text, given := d.params[name]
	on, err := strconv.ParseBool(cmp.Or(text, "true"))
	if err != nil {
		return false, fmt.Errorf("the parameter %s is %q: want true or false", name, text)
	}
	return given && on, nil
}

// loadTLS returns the settings of TLS. Like redis-cli, they accept any name in a certificate of the user's own
// authority, since nodes advertise addresses that their certificates lack. The parameter sni demands a name.
func (d *driver) loadTLS() (*tls.Config, error) {
	config, err := database.TLSFiles{Authority: d.params["cacert"], Certificate: d.params["cert"], Key: d.params["key"]}.Load()
	insecure, mistake := d.trustsAll()
	if err := errors.Join(err, mistake); err != nil {
		return nil, err
	}
	config.InsecureSkipVerify = insecure
	if !config.InsecureSkipVerify && config.RootCAs != nil && d.params["sni"] == "" {
		database.AcceptAnyName(config)
	}
	return config, nil
}

// trustsAll reports whether the parameters turn the verification of certificates off. They must agree on that.
func (d *driver) trustsAll() (bool, error) {
	insecure, err := d.flag("insecure")
	demand, hasDemand := d.params["ssl_cert_reqs"]
	if err != nil || !hasDemand {
		return insecure, err
	}
	none := strings.TrimPrefix(strings.ToLower(demand), "cert_") == "none"
	if _, hasFlag := d.params["insecure"]; hasFlag && insecure != none {
		return false, errors.New("the parameters insecure and ssl_cert_reqs contradict each other: leave one out")
	}
	return none, nil
}

// Connect implements database.Driver.
func (d *driver) Connect(_ context.Context, e system.Endpoint) (database.Client, error) {
	return d.clientOf(e), nil
}

func (d *driver) clientOf(e system.Endpoint) *client {
	c := &client{driver: d, endpoint: e, links: map[route]*link{}, slots: map[uint16]string{}}
	if d.URL.Sentinel {
		c.sentinels, c.follows = c.findSentinels()
	}
	return c
}

// prefix returns the beginning of each key of the run.
func (d *driver) prefix() string { return d.Namespace() + ":" }

// Removal returns a shell command for the URL's hosts, or for the primary that its first Sentinel names. A
// replica refuses the deletions.
func (d *driver) Removal() string {
	option := func(name, value string) string {
		if value == "" {
			return ""
		}
		return name + " '" + strings.ReplaceAll(value, "'", `'\''`) + "'"
	}
	cli := "redis-cli"
	if d.tls != nil {
		cli += " --tls"
		if d.tls.InsecureSkipVerify && d.tls.VerifyConnection == nil {
			cli += " --insecure"
		}
	}
	for _, name := range []string{"cacert", "cert", "key", "sni"} {
		cli += option(" --"+name, d.params[name])
	}
	hosts := d.hosts()
	servers, hint := strings.Join(hosts, " "), "in a cluster, list all primaries"
	if d.proxy {
		hint = "list the servers behind the proxy in its place"
	}
	if d.URL.Sentinel {
		question := cmp.Or(option("get-master-addr-by-name", d.primary), "masters | sed -n '4p;6p'")
		ask := cli + option(" --user", d.sentinelLogin.user) + " -u redis://" + hosts[0] + " sentinel " + question
		servers, hint = "$(REDISCLI_AUTH=${SENTINEL_AUTH-$REDISCLI_AUTH} "+ask+" | paste -sd: -)", "set SENTINEL_AUTH if Sentinel has another password"
	}
	if cli += option(" --user", d.login.user) + " -u redis://$at"; d.db != 0 {
		cli += fmt.Sprint("/", d.db)
	}
	return fmt.Sprintf("for at in %s; do %s --scan --pattern '%s*' | xargs -r -n 1 %[2]s unlink; done # %[4]s", servers, cli, d.prefix(), hint)
}

// hosts returns the URL's hosts with their ports.
func (d *driver) hosts() []string {
	addresses, _ := d.URL.Addresses(func(string) string { return "" }) // only a variable can cause an error
	return addresses
}
