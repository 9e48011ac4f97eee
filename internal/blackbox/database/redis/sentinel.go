package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
)

// This file follows the "Sentinel client spec" of Redis.

// findSentinels returns the advertised addresses of the Sentinels, and whether the client's node is one of them.
// That node is then the first, as "".
func (c *client) findSentinels() (others []string, follows bool) {
	all := slices.Compact(slices.Sorted(maps.Values(c.endpoint.Nodes)))
	if c.Disposable {
		all = c.hosts()
	}
	others = slices.DeleteFunc(slices.Clone(all), func(s string) bool { return cmp.Or(c.endpoint.Ports[s], s) == c.endpoint.Address })
	if c.Disposable && len(others) == len(all) {
		return others, false
	}
	return append([]string{""}, others...), true
}

// askSentinels returns the advertised address of the primary, according to the first Sentinel that knows it.
func (c *client) askSentinels(ctx context.Context) (primary string, err error) {
	first := 0
	if !c.follows { // the same Sentinel might be cut off with the old primary each time
		first = rand.IntN(len(c.sentinels))
	}
	for i := range c.sentinels {
		patience := 3 * time.Second
		if deadline, ok := ctx.Deadline(); ok && i < len(c.sentinels)-1 { // leave time for the others, and for the operation
			patience = min(patience, time.Until(deadline)/time.Duration(len(c.sentinels)-i+1))
		}
		ctx, cancel := context.WithTimeout(ctx, patience)
		primary, failure := c.askSentinel(ctx, c.sentinels[(first+i)%len(c.sentinels)])
		if cancel(); failure == nil {
			return primary, nil
		}
		if _, lasts := errors.AsType[database.Misconfigured](failure); lasts || err == nil {
			err = failure
		}
	}
	return "", named{fmt.Errorf("ask Sentinel for the primary: %w", err), system.NoEffect("no-sentinel")}
}

// askSentinel returns the address that one Sentinel has for the primary.
func (c *client) askSentinel(ctx context.Context, sentinel string) (string, error) {
	l, err := c.reach(ctx, sentinel)
	if err != nil {
		return "", err
	}
	defer l.Close()
	logins := []login{c.sentinelLogin}
	if c.sentinelLogin.password == "" {
		logins = []login{{}, {cmp.Or(c.sentinelLogin.user, c.login.user), c.login.password}, {"", c.login.password}}
	}
	for _, as := range logins {
		var primary string
		if err = l.logIn(ctx, as); err == nil {
			primary, err = c.primaryAt(ctx, l)
		}
		switch {
		case says(err, unknownCommand):
			return "", database.Misconfiguredf("%s is no Sentinel. Name the Sentinels, whose usual port is 26379, or begin the URL with redis://", cmp.Or(sentinel, l.address))
		case err != errLogin && code(err) != "NOAUTH":
			return primary, err
		}
	}
	return "", database.Misconfiguredf("Sentinel refuses the login: set the URL's parameter sentinel_password, and sentinel_username if it has users")
}

// primaryAt returns the address of the primary at a Sentinel that has accepted the login.
func (c *client) primaryAt(ctx context.Context, l *link) (string, error) {
	name := c.primary
	if name == "" {
		names, err := l.monitored(ctx)
		if err != nil || len(names) > 1 {
			return "", cmp.Or(err, database.Misconfiguredf("Sentinel monitors several primaries: end the URL with /NAME, where NAME is one of %s", strings.Join(names, ", ")))
		}
		name = names[0]
	}
	address, err := redigo.Strings(l.call(ctx, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", name))
	if len(address) == 2 {
		return net.JoinHostPort(address[0], address[1]), nil
	}
	if err != nil && err != redigo.ErrNil {
		return "", err
	}
	names, err := l.monitored(ctx)
	return "", cmp.Or(err, database.Misconfiguredf("Sentinel monitors no primary %q: end the URL with /NAME, where NAME is one of %s", name, strings.Join(names, ", ")))
}

// monitored returns the names of a Sentinel's primaries. It returns an error if there is none, as before an operator has added one.
func (l *link) monitored(ctx context.Context) (names []string, err error) {
	primaries, err := redigo.Values(l.call(ctx, "SENTINEL", "MASTERS"))
	for _, p := range primaries {
		names = append(names, fieldsOf(p)["name"])
	}
	if slices.Sort(names); err == nil && len(names) == 0 {
		err = errors.New("it monitors no primary")
	}
	return names, err
}

// pointsAtSentinel returns the error for a Sentinel in the place of a server. It shows the right URL.
func (c *client) pointsAtSentinel(ctx context.Context, l *link) error {
	right := dburl.New(dburl.Redis, true).At(c.URL.Hosts)
	right.TLS, right.User, right.Params, right.Path = c.URL.TLS, c.URL.User, c.URL.Params, "PRIMARY"
	if names, _ := l.monitored(ctx); len(names) > 0 {
		right.Path = names[0]
	}
	if c.db != 0 {
		right.Path += fmt.Sprint("/", c.db)
	}
	return database.Misconfiguredf("the node is a Sentinel, which has no data. Use the URL %s", right.WithoutPasswords())
}
