package sqlclient

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
	"github.com/torture-harness/torture/system"
)

// freeSpace is the remedy for an error of Driver.Full.
const freeSpace = "The server has no space left. Free some, or raise its quota"

// Setup implements system.SetupClient.
func (c *client) Setup(ctx context.Context, _ int) error {
	if guard := c.Config.Guard; guard != nil {
		err := c.Inspect(ctx, guard.Clients)
		if err != nil {
			return err
		}
	}
	return c.withRemedy(ctx, func() error { return c.prepare(ctx) })
}

// withRemedy logs in, and calls work. If either fails by a mistake of the user, the error is Misconfigured.
func (c *client) withRemedy(ctx context.Context, work func() error) error {
	// A server of another protocol may wait for ever, so a slow login is suspect too.
	brief, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	err := c.open(brief)
	if err != nil && c.remedy(err) == "" {
		if mistake := database.CheckProtocol(ctx, c.address, c.Config.URL.Protocol); mistake != nil {
			return mistake
		}
	}
	if c.pending != nil {
		err = c.open(ctx)
	}
	if err == nil {
		err = work()
	}
	if remedy := c.remedy(err); remedy != "" {
		return database.Misconfiguredf("%v. %s", err, remedy)
	}
	return err
}

// remedy returns what the user must change after err, or "".
func (c *client) remedy(err error) string {
	switch {
	case err == nil, errors.As(err, new(database.Misconfigured)):
		return ""
	case c.Full(err):
		return freeSpace
	case errors.As(err, new(x509.HostnameError)):
		return "Name the host as its certificate does"
	case errors.As(err, new(*tls.CertificateVerificationError)), errors.As(err, new(x509.UnknownAuthorityError)), errors.As(err, new(x509.CertificateInvalidError)):
		name := map[dburl.Protocol]string{dburl.Postgres: "sslrootcert", dburl.MySQL: "ssl-ca"}[c.Config.URL.Protocol]
		return "Name the file of the server's authority in the parameter " + name
	}
	return c.Remedy(err)
}

// prepare creates the table, tries each kind of statement, and surveys the server.
func (c *client) prepare(ctx context.Context) error {
	c.reads = false
	if err := c.mustLead(ctx); err != nil {
		return err
	}
	for _, sql := range c.Create {
		if err := c.exec(ctx, sql); err != nil {
			return err
		}
	}
	err := c.tryLevel(ctx)
	if err != nil {
		return err
	}
	server, err := c.session.Describe(ctx)
	c.survey = c.surveyOf(server)
	return err
}

// tryLevel writes at the run's level of isolation. The error is Misconfigured if the server refuses that level, as TiDB, Percona's
// Galera and Group Replication may. Each has another error for it. So a level counts as refused if it fails both before and
// after a success at repeatable read, which all of them accept.
func (c *client) tryLevel(ctx context.Context) error {
	err := c.tryWrites(ctx, c.level())
	if !c.mayConcernLevel(err) {
		return err
	}
	control := c.tryWrites(ctx, dburl.RepeatableRead)
	if control != nil {
		return err
	}
	err = c.tryWrites(ctx, c.level())
	if !c.mayConcernLevel(err) {
		return err
	}
	return database.Misconfiguredf("the server refuses the isolation level %s: %v. Add the parameter isolation=repeatable-read to the URL", c.level(), err)
}

// mayConcernLevel reports whether err is an answer of the server that has no known cause.
func (c *client) mayConcernLevel(err error) bool {
	return err != nil && !c.session.Broken() && !errors.As(err, new(system.NoEffect))
}

// tryWrites inserts a row and deletes it, in one transaction.
func (c *client) tryWrites(ctx context.Context, level dburl.Level) error {
	return c.transact(ctx, level, func() error {
		err := c.exec(ctx, c.addition(trialKey, []byte("1")))
		if err == nil {
			_, err = c.delete(ctx, trialKey, 0)
		}
		return err
	})
}

func (c *client) surveyOf(server Server) database.Survey {
	s := database.Survey{Notes: []string{server.Product}}
	if slices.Contains(transactional, c.workload) {
		level, origin := c.level(), "instead of the server's default, "+string(server.Default)
		if level == dburl.DefaultLevel || level == server.Default {
			level, origin = server.Default, "which is the server's default"
		}
		s.Notes = append(s.Notes, fmt.Sprintf("transactions run at the isolation level %s, %s", level, origin))
		s.Model = cmp.Or(server.Models[level], "read-committed")
		if c.Config.URL.ReadsAnywhere() && (s.Model == "serializable" || s.Model == "snapshot-isolation") {
			// A replica shows commits in the order of the log, and the primary may show them in another.
			// Nor does the primary know the replica's reads, so serializable cannot protect them.
			s.Model = "parallel-snapshot-isolation"
		}
	}
	s.Notes = append(s.Notes, server.Warnings...)
	return s
}

// Survey implements database.Client.
func (c *client) Survey() database.Survey { return c.survey }

// Remove implements database.Client. It writes nothing if the table is absent, as after a refusal.
// MySQL would log even a DROP that has no effect, and the server may be a replica.
func (c *client) Remove(ctx context.Context) error {
	if err := c.mustLead(ctx); err != nil {
		return err
	}
	err := c.session.Query(ctx, c.presence()+" FOR UPDATE", new(Rows)) // proxies send a locking read to the primary
	if errors.Is(err, system.Gone) {
		return nil
	}
	return c.exec(ctx, c.Removal())
}
