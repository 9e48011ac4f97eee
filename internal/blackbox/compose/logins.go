package compose

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
)

// A loginRule names the settings with the parts of a login. Each part is a list with spaces, whose first
// setting with a value counts. A setting is a variable, or a key of settingPatterns.
type loginRule struct {
	user, password, database string
	owner                    string // the user if no setting names one; "": the product's usual one
	whole                    bool   // the rule needs all three parts
}

const (
	pgDatabase    = "POSTGRES_DB POSTGRESQL_DATABASE POSTGRES_DATABASE"
	mysqlDatabase = "MARIADB_DATABASE MYSQL_DATABASE"
)

// loginRules has the logins of the servers of each protocol, in the order of preference. Each can usually create a table.
var loginRules = map[dburl.Protocol][]loginRule{
	dburl.Postgres: {
		{user: "PATRONI_SUPERUSER_USERNAME PGUSER_SUPERUSER superuser.username", password: "PATRONI_SUPERUSER_PASSWORD PGPASSWORD_SUPERUSER superuser.password", database: "PATRONI_CITUS_DATABASE"},
		{password: "POSTGRESQL_POSTGRES_PASSWORD POSTGRES_POSTGRES_PASSWORD POSTGRESQL_ADMIN_PASSWORD PG_ROOT_PASSWORD", database: pgDatabase + " PG_DATABASE"},
		{user: "POSTGRES_USER POSTGRESQL_USERNAME POSTGRESQL_USER POSTGRES_USERNAME", password: "POSTGRES_PASSWORD POSTGRESQL_PASSWORD", database: pgDatabase},
		{user: "PG_USER", password: "PG_PASSWORD", database: "PG_DATABASE"},
		{user: "COCKROACH_USER", password: "COCKROACH_PASSWORD", database: "COCKROACH_DATABASE"},
		{user: "YSQL_USER", password: "YSQL_PASSWORD", database: "YSQL_DB"},
		{user: "PGUSER", password: "PGPASSWORD", database: "PGDATABASE"},
	},
	dburl.MySQL: {
		{user: "MARIADB_USER MYSQL_USER", password: "MARIADB_PASSWORD MYSQL_PASSWORD", database: mysqlDatabase, whole: true},
		{user: "MARIADB_ROOT_USER MYSQL_ROOT_USER", password: "MARIADB_ROOT_PASSWORD MYSQL_ROOT_PASSWORD", database: mysqlDatabase},
	},
	dburl.Redis: {{password: "requirepass REDIS_PASSWORD VALKEY_PASSWORD KEYDB_PASSWORD"}},
	dburl.Etcd:  {{password: "ETCD_ROOT_PASSWORD", owner: "root"}},
}

// poolerRules has the logins that poolers know. They come before those of the servers.
var poolerRules = []loginRule{
	{user: "DB_USER DATABASES_USER POSTGRESQL_USERNAME url.user", password: "DB_PASSWORD DATABASES_PASSWORD POSTGRESQL_PASSWORD url.password"},
	{user: "PGPOOL_POSTGRES_USERNAME", password: "PGPOOL_POSTGRES_PASSWORD"},
	{user: "users.username", password: "users.password"},
}

// poolerDatabase lists the settings with the name under which a pooler offers its database.
const poolerDatabase = "PGBOUNCER_DATABASE DB_NAME DATABASES_DBNAME url.database pool"

const (
	// needsNoPassword matches the settings of a server that lets clients in without a password.
	needsNoPassword = `(?i)ALLOW_(EMPTY_(ROOT_)?PASSWORD|NONE_AUTHENTICATION)=[yt1]|(auth\w*[ =]+|\bhost .* )trust\b|skip.grant.tables|--insecure`
	// needsTLS matches the settings of an etcd or a Redis that takes clients only with TLS.
	needsTLS = `(?i)listen.client.urls[=:\s]+"?https|^(REDIS|VALKEY)_TLS_ENABLED=[yt]|(^|--)port 0\b`
	// hashed matches a password of a pooler's list of users that no client can send.
	hashed = `^(md5[0-9a-f]{32}|SCRAM-SHA-256\$.*|\*[0-9A-F]{40})$`
)

// A login is the result of a loginRule at one service.
type login struct {
	user, password, database string
	settings                 []string // the names of those with the three parts; "": none
	at                       *service
	disputed                 bool // another service has other values
}

// login returns the URL of d with the parts that the user has left out, and says where these come from. It adds a doubt about a guess.
func (d *deployment) login() (u dburl.URL, origin string) {
	u = d.url
	usual, _ := dburl.Parse(string(u.Protocol) + "://" + d.product().login)
	servers := distinct(slices.Concat(filter(d.servers, func(s *service) bool { return !s.seemsReplica() }), d.servers))
	if len(servers) == 0 {
		servers = d.takers
	}
	shows := func(pattern string) bool {
		return slices.ContainsFunc(servers, func(s *service) bool { return matches(pattern, s.settings) })
	}
	if shows(`^image spilo`) {
		usual.Password = "zalando"
	}
	poolers := filter(slices.Concat(d.takers, d.proxies), func(s *service) bool { return s.pooler != nil })
	all := slices.Concat(logins(poolerRules, poolers, usual.User), logins(loginRules[u.Protocol], servers, usual.User))
	best := bestLogin(all, u.User, poolers)
	var origins []string
	take := func(part *string, value, setting string, at *service) {
		if *part == "" && value != "" {
			if *part = value; setting != "" {
				origins = append(origins, setting+" of "+at.Name)
			}
		}
	}
	takeFrom := func(part *string, names string, services []*service) {
		for _, s := range services {
			value, setting := s.lookUp(names)
			take(part, value, setting, s)
		}
	}
	take(&u.User, best.user, best.settings[0], best.at)
	take(&u.Password, best.password, best.settings[1], best.at)
	takeFrom(&u.Path, poolerDatabase, poolers)
	take(&u.Path, best.database, best.settings[2], best.at)
	if u.Protocol.IsSQL() && !slices.Contains(servers, best.at) { // a script has made that user, presumably for the declared database
		takeFrom(&u.Path, pgDatabase+" "+mysqlDatabase, servers)
	}
	if u.Sentinel {
		takeFrom(&u.Path, "REDIS_MASTER_SET VALKEY_PRIMARY_SET sentinel.monitor", d.sentinels)
		password := u.Params.Get("sentinel_password")
		takeFrom(&password, "REDIS_SENTINEL_PASSWORD VALKEY_SENTINEL_PASSWORD requirepass", filter(d.sentinels, (*service).isSentinel))
		if password != "" {
			u = u.With("sentinel_password", password)
		}
	}
	u.User, u.Path = cmp.Or(u.User, usual.User), cmp.Or(u.Path, usual.Path)
	if !u.Protocol.IsSQL() && !u.TLS && shows(needsTLS) {
		u.TLS = true
		if !u.Params.Has("cacert") {
			d.doubts = append(d.doubts, "The servers want TLS. If they have their own authority, pass --client "+u.WithoutPasswords().At(nil).With("cacert", "FILE").String())
		}
	}
	example := u.WithoutPasswords().At(nil)
	example.User, example.Password = cmp.Or(u.User, loginRules[u.Protocol][0].owner), "PASSWORD"
	guess := func(why string) {
		d.doubts = append(d.doubts, why+", so the login is a guess. To correct it, pass --client "+example.String())
	}
	switch {
	case d.url.Password != "":
	case u.Password == "" && !shows(needsNoPassword):
		guess("The file shows no password")
		if u.User == usual.User {
			u.Password = usual.Password
		}
	case u.Protocol == dburl.Postgres && d.url.User+best.user == "" && slices.ContainsFunc(servers, initializesAsAppUser):
		guess("A server that runs as app may have no user postgres")
	case best.disputed:
		guess("The services have different logins")
	case len(poolers) > 0 && !best.isKnownTo(poolers):
		guess("The file does not show the users of " + poolers[0].Name)
	}
	return u, d.origin(origins)
}

// initializesAsAppUser reports whether s runs as the user of recipes. initdb then names the superuser after that
// user, unless it is told another name.
func initializesAsAppUser(s *service) bool {
	return s.User == "app" && !matches(`(-U|--username)[= ]postgres\b`, s.settings)
}

// product returns the product of the servers of d, or else the best-known one of its protocol.
func (d *deployment) product() *product {
	if len(d.servers) > 0 {
		return d.servers[0].product
	}
	return findProduct(func(p *product) bool { return p.protocol == d.url.Protocol })
}

// origin returns a list such as "A and B of db" for the settings "A of db" and "B of db".
func (d *deployment) origin(settings []string) string {
	if len(settings) == 0 && d.url.User+d.url.Password != "" {
		return "the login of --client"
	} else if len(settings) == 0 {
		return "the usual login of " + d.product().name
	}
	for i := range len(settings) - 1 {
		if name, at, _ := strings.Cut(settings[i], " of "); strings.HasSuffix(settings[i+1], " of "+at) {
			settings[i] = name
		}
	}
	if last := len(settings) - 1; last > 0 {
		return fmt.Sprintf("%s and %s", strings.Join(settings[:last], ", "), settings[last])
	}
	return settings[0]
}

// logins returns the logins that the services declare, in the order of the rules.
func logins(rules []loginRule, services []*service, usualUser string) (all []login) {
	for _, rule := range rules {
		first := len(all)
		for _, s := range services {
			l := login{at: s, settings: make([]string, 3)}
			l.user, l.settings[0] = s.lookUp(rule.user)
			l.password, l.settings[1] = s.lookUp(rule.password)
			l.database, l.settings[2] = s.lookUp(rule.database)
			isOwn := l.user+l.password != "" || l.database != "" && rule.user != "" // a rule without a user shares its database with another one
			if !isOwn || rule.whole && slices.Contains(l.settings, "") || matches(hashed, l.password) {
				continue
			}
			l.user = cmp.Or(l.user, rule.owner, usualUser)
			all = append(all, l)
		}
		for i, l := range all[first:] {
			all[first+i].disputed = slices.ContainsFunc(all[first:], func(other login) bool {
				return other.password != "" && (other.user != l.user || other.password != l.password)
			})
		}
	}
	return all
}

// bestLogin returns the login that most likely works, or one without any part. user is that of the URL, or "".
func bestLogin(all []login, user string, poolers []*service) login {
	all = slices.DeleteFunc(slices.Clone(all), func(l login) bool { return user != "" && l.user != user })
	for _, isWorse := range []func(login) bool{
		func(l login) bool { return l.password == "" },
		func(l login) bool { return !l.isKnownTo(poolers) },
		func(l login) bool { return l.disputed },
	} {
		if better := slices.DeleteFunc(slices.Clone(all), isWorse); len(better) > 0 {
			all = better
		}
	}
	return append(all, login{settings: make([]string, 3)})[0]
}

// isKnownTo reports whether one of the poolers seems to accept l.
func (l login) isKnownTo(poolers []*service) bool {
	return slices.ContainsFunc(poolers, func(s *service) bool {
		return s.pooler.relays || s == l.at || l.user != "" && matches(`[\s"'=]`+regexp.QuoteMeta(l.user)+`\b`, s.settings)
	})
}
