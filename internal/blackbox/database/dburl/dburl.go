// Package dburl parses the URLs and other connection strings of the databases for which torture has built-in clients. It
// connects to nothing. docs/reference/databases.md lists the common forms.
package dburl

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A Protocol is the wire protocol of a database. Its value is the scheme that torture prints.
type Protocol string

// The protocols of the built-in clients.
const (
	Postgres Protocol = "postgres"
	MySQL    Protocol = "mysql"
	Redis    Protocol = "redis"
	Etcd     Protocol = "etcd"
)

// A form is what a scheme says about a connection.
type form struct {
	Protocol Protocol
	TLS      bool // the scheme asks for TLS, as rediss does. The SQL protocols have parameters for it
	Sentinel bool // the hosts are Sentinels, which name the primary
}

// schemes has the form of each scheme. A parsed URL gets the first scheme of its form.
var schemes = []struct {
	names string
	form  form
	port  int
}{
	{"postgres postgresql pgsql postgis pgx pgx5 cockroachdb cockroach", form{Protocol: Postgres}, 5432},
	{"mysql mariadb mysql2 trilogy", form{Protocol: MySQL}, 3306},
	{"redis valkey redis+cluster redis-cluster", form{Protocol: Redis}, 6379},
	{"rediss valkeys rediss+cluster redis+tls redis+ssl", form{Protocol: Redis, TLS: true}, 6379},
	{"redis+sentinel redis-sentinel valkey+sentinel sentinel", form{Protocol: Redis, Sentinel: true}, 26379},
	{"rediss+sentinel rediss-sentinel valkeys+sentinel", form{Protocol: Redis, TLS: true, Sentinel: true}, 26379},
	{"etcd etcd3 etcd+http", form{Protocol: Etcd}, 2379},
	{"etcds etcd+https", form{Protocol: Etcd, TLS: true}, 2379},
}

// URL names a database, and the login of its clients. The variables of the protocol's own tools may add to it.
type URL struct {
	form
	User, Password string
	// Hosts have the form HOST or HOST:PORT. For a compose file, each HOST is a service, and may be "".
	Hosts []string
	// Path lacks the first slash. It is the name of a database, or the number of one in Redis. With Sentinel, it
	// is the name of the primary, which /NUMBER may follow.
	Path   string
	Params url.Values // never nil
}

// New returns a URL of the protocol without any other part. sentinel may only be true for Redis.
func New(p Protocol, sentinel bool) URL {
	return URL{form: form{Protocol: p, Sentinel: sentinel}, Params: url.Values{}}
}

var (
	// schemePrefix matches the start of a URL. One of its groups has the scheme. In Java, a wrapper may precede that, and a mode may follow it.
	schemePrefix = regexp.MustCompile(`^(?i:(?:jdbc|r2dbc):(?:aws-wrapper:|pool:)?([\w+.-]+)(?::\w+)*|([a-z][a-z0-9+.-]*))://`)
	// etcdEndpoint matches a URL as etcdctl takes it, if its port shows that protocol.
	etcdEndpoint = regexp.MustCompile(`^https?://[^/]*:\d?2379(?:[/?,]|$)`)
	// transport matches an end of a scheme that names no driver, but another way to the server.
	transport = regexp.MustCompile(`srv|ssl|tls|unix|socket|http`)
)

// Parse returns the URL for a connection string. Commas separate its hosts, or several URLs that differ only in their
// hosts. An error never quotes the login or a parameter's value, which may be a password.
func Parse(text string) (URL, error) {
	var u URL
	text, err := asURL(strings.TrimSpace(text))
	if err != nil {
		return u, err
	}
	for i, one := range split(text) {
		next, err := parseOne(one)
		switch {
		case err != nil:
			return u, err
		case i == 0:
			u = next
		case next.At(nil).String() != u.At(nil).String():
			return u, errors.New("the URLs differ in more than their hosts. Pass one URL with commas between its hosts, as in postgres://app@db1,db2/app")
		default:
			u.Hosts = append(u.Hosts, next.Hosts...)
		}
	}
	return u, nil
}

// split returns the URLs in a list with commas. Celery has semicolons between those of Sentinels.
func split(text string) (urls []string) {
	for i, piece := range strings.Split(strings.ReplaceAll(text, ";sentinel://", ",sentinel://"), ",") {
		if _, unknown := formIn(strings.TrimSpace(piece)); i == 0 || unknown == nil { // any other piece may be part of a password
			urls = append(urls, strings.TrimSpace(piece))
		} else {
			urls[len(urls)-1] += "," + piece
		}
	}
	return urls
}

// errReserved is the error of a URL whose login cannot be told from its other parts.
var errReserved = errors.New("the URL cannot be read. In a user's name, a password or a parameter, write / as %2F, ? as %3F, @ as %40, ; as %3B and % as %25")

var (
	// loginParam matches a parameter that may have an unescaped @, as the names of Azure's users do.
	loginParam = regexp.MustCompile(`(?:^|&)(?:user|password)=[^&]*`)
	// strayParam matches a parameter within a path, whose value may be a password.
	strayParam = regexp.MustCompile(`[;&]\w[\w-]*=`)
	// goAddress matches the host of MySQL's Go driver.
	goAddress = regexp.MustCompile(`^tcp[46]?\((.*)\)$`)
)

// parseOne parses a single URL. Package url cannot, since it refuses several hosts with ports.
func parseOne(text string) (u URL, err error) {
	if u.form, err = formIn(text); err != nil {
		return u, err
	}
	rest, query, _ := strings.Cut(schemePrefix.ReplaceAllString(text, ""), "?")
	authority, path, _ := strings.Cut(rest, "/")
	if number, primary, ok := strings.Cut(path, "#"); ok && u.Sentinel { // Lettuce's form
		path = primary + "/" + number
	}
	at := strings.LastIndex(authority, "@")
	user, password, hasBoth := strings.Cut(authority[:max(at, 0)], ":")
	if u.Protocol == Redis && !hasBoth { // as in redis-cli
		user, password = "", user
	}
	var errs [4]error
	u.User, errs[0] = url.PathUnescape(user)
	u.Password, errs[1] = url.PathUnescape(password)
	u.Path, errs[2] = url.PathUnescape(path)
	u.Params, errs[3] = url.ParseQuery(strings.ReplaceAll(query, "+", "%2B")) // the protocols' tools keep a plus sign
	if cmp.Or(errs[:]...) != nil || strings.Contains(path+loginParam.ReplaceAllString(query, ""), "@") {
		return URL{}, errReserved
	}
	if strayParam.MatchString(path) {
		return URL{}, errors.New("the path of the URL has parameters. Begin them with ?, and put & between them")
	}
	if len(u.Params["host"]) > 1 || len(u.Params["port"]) > 1 { // SQLAlchemy takes all, and psql only the last
		return URL{}, errors.New("the URL repeats the parameter host or port, which drivers read differently. List the hosts with commas, as in postgres://app@db1:5432,db2:5432/app")
	}
	for name, values := range u.Params { // in the tools of all protocols, the last value counts
		u.Params[name] = values[len(values)-1:]
	}
	u.User, u.Password = cmp.Or(u.take("user"), u.User), cmp.Or(u.take("password"), u.Password)
	if u.Protocol == Postgres {
		u.Path = cmp.Or(u.take("dbname"), u.Path)
	}
	u.Path = strings.TrimRight(u.Path, "/")
	u.Hosts, err = hostsOf(overridden(goAddress.ReplaceAllString(authority[at+1:], "$1"), bracketed(u.take("host")), u.take("port")))
	if err != nil {
		return URL{}, err
	}
	if strings.HasPrefix(text, "jdbc:postgresql") && u.Params.Get("ssl") == "true" && !u.Params.Has("sslmode") { // as in that driver
		u.Params.Set("sslmode", "verify-full")
	}
	err = u.foldTLS()
	return u, cmp.Or(err, u.checkOwnParams())
}

// formIn returns the form of the scheme that begins text. That of an SQL protocol may end with the name of a driver, as in mysql+pymysql.
func formIn(text string) (form, error) {
	match := schemePrefix.FindStringSubmatch(text)
	if match == nil {
		return form{}, errors.New("want a URL such as postgres://USER@HOST/DATABASE")
	}
	scheme := strings.ToLower(match[1] + match[2])
	if etcdEndpoint.MatchString(text) {
		scheme = "etcd+" + scheme
	}
	base, driver, _ := strings.Cut(scheme, "+")
	if transport.MatchString(driver) {
		base = scheme
	}
	for _, s := range schemes {
		names := strings.Fields(s.names)
		if slices.Contains(names, scheme) || s.form.Protocol.IsSQL() && slices.Contains(names, base) {
			return s.form, nil
		}
	}
	return form{}, fmt.Errorf("torture has no built-in client for %s://. If the server speaks one of these protocols, begin the URL with postgres://, mysql://, redis://, redis+sentinel:// or etcd://, "+
		"and for TLS with rediss:// or etcds://. Otherwise pass --client COMMAND", scheme)
}

// IsSQL reports whether the clients of p send SQL.
func (p Protocol) IsSQL() bool { return p == Postgres || p == MySQL }

// take removes a parameter from u, and returns its value.
func (u URL) take(name string) string {
	defer u.Params.Del(name)
	return u.Params.Get(name)
}

// overridden returns the arguments of hostsOf for the hosts before a URL's path, and its parameters host and port.
// As in psql, the first parameter replaces only the names, and the second replaces the ports.
func overridden(authority, host, port string) (list, ports string) {
	if host+port == "" {
		return authority, ""
	}
	var names, numbers []string
	for one := range strings.SplitSeq(authority, ",") {
		_, number := Split(one)
		names, numbers = append(names, strings.TrimSuffix(one, ":"+number)), append(numbers, number)
	}
	if strings.Join(numbers, "") == "" {
		numbers = nil
	}
	return cmp.Or(host, strings.Join(names, ",")), cmp.Or(port, strings.Join(numbers, ","))
}

// bracketed returns a list of hosts with brackets around each address of IPv6. It lacks them in a parameter or a variable.
func bracketed(list string) string {
	hosts := strings.Split(list, ",")
	for i, host := range hosts {
		address, _ := netip.ParseAddr(host) // a name gives the zero value
		if address.Is6() {
			hosts[i] = "[" + host + "]"
		}
	}
	return strings.Join(hosts, ",")
}

// hostPattern matches HOST, HOST:PORT and :PORT. An address of IPv6 has brackets.
var hostPattern = regexp.MustCompile(`^(\w[\w.-]*|\[[\w:.%]+\])?(?::(\d{1,5}))?$`)

// hostsOf returns the hosts in a list with commas. ports has one port for those that lack theirs, or one for each host.
func hostsOf(list, ports string) (hosts []string, err error) {
	if list+ports == "" {
		return nil, nil
	}
	if strings.HasPrefix(list, "/") || strings.HasPrefix(strings.ToLower(list), "%2f") {
		return nil, errors.New("the host is a Unix socket, but torture connects by TCP. Name a host, such as localhost")
	}
	others := strings.Split(ports, ",")
	if count := strings.Count(list, ",") + 1; len(others) > 1 && len(others) != count {
		return nil, fmt.Errorf("%d ports do not match %d hosts. Give each host its port, as in db1:5432,db2:5433", len(others), count)
	}
	for i, host := range strings.Split(list, ",") {
		host = strings.TrimSpace(host)
		other := others[min(i, len(others)-1)]
		if _, port := Split(host); port == "" && other != "" {
			host += ":" + other
		}
		match := hostPattern.FindStringSubmatch(host)
		if match == nil || host == "" || match[2] != "" && !isPort(match[2]) { // it may be a part of a password, so no error quotes it
			return nil, fmt.Errorf("host number %d of the URL is not of the form HOST or HOST:PORT. List the hosts as in db1:5432,[2001:db8::1]:5432", i+1)
		}
		hosts = append(hosts, host)
	}
	return hosts, nil
}

func isPort(text string) bool {
	n, err := strconv.ParseUint(text, 10, 16)
	return err == nil && n > 0
}

// Split returns the name and the port of an element of URL.Hosts. Each may be "".
func Split(host string) (name, port string) {
	if name, port, err := net.SplitHostPort(host); err == nil {
		return name, port
	}
	return strings.Trim(host, "[]"), ""
}

// Port returns the usual port of the hosts of u.
func (u URL) Port() int { _, port := u.scheme(); return port }

func (u URL) scheme() (name string, port int) {
	for _, s := range schemes {
		if s.form == u.form {
			return strings.Fields(s.names)[0], s.port
		}
	}
	panic(fmt.Sprintf("dburl: no scheme has the form %+v", u.form))
}

// hostVariables has the variables from which a protocol's own tools take the host and the port.
var hostVariables = map[Protocol][2]string{Postgres: {"PGHOST", "PGPORT"}, MySQL: {"MYSQL_HOST", "MYSQL_TCP_PORT"}}

// Addresses returns each host of u as HOST:PORT. A missing part comes from the protocol's variables in getenv, or else
// it is localhost or the usual port.
func (u URL) Addresses(getenv func(string) string) (addresses []string, err error) {
	variables := hostVariables[u.Protocol]
	list := cmp.Or(strings.Join(u.Hosts, ","), bracketed(getenv(variables[0])), "localhost")
	lacksPort := func(host string) bool { _, port := Split(host); return port == "" }
	if u.Protocol == Postgres && len(u.Hosts) > 1 && slices.ContainsFunc(u.Hosts, lacksPort) && cmp.Or(getenv("PGPORT"), "5432") != "5432" {
		return nil, errors.New("psql ignores PGPORT if a URL lists several hosts, but other drivers do not. Give each host its port, as in db1:5432,db2:5432")
	}
	hosts, err := hostsOf(list, cmp.Or(getenv(variables[1]), strconv.Itoa(u.Port())))
	if err != nil {
		return nil, fmt.Errorf("%s and %s: %w", variables[0], variables[1], err)
	}
	for _, host := range hosts {
		name, port := Split(host)
		addresses = append(addresses, net.JoinHostPort(cmp.Or(name, "localhost"), port))
	}
	return addresses, nil
}

// At returns u with other hosts.
func (u URL) At(hosts []string) URL {
	u.Hosts = hosts
	return u
}

// With returns u with a parameter. It leaves the parameters of u as they are.
func (u URL) With(name, value string) URL {
	u.Params = maps.Clone(u.Params)
	u.Params.Set(name, value)
	return u
}

// Passwords returns the password of the login, and the values of parameters with passwords, such as sslpassword.
func (u URL) Passwords() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(u.Params)) {
		if namesPassword(name, nil) {
			all = append(all, u.Params[name]...)
		}
	}
	return slices.DeleteFunc(append(all, u.Password), func(p string) bool { return p == "" })
}

var passwordName = regexp.MustCompile(`(?i)password|(?:^auth|pass|pwd|secret|token)$`)

func namesPassword(name string, _ []string) bool {
	return passwordName.MatchString(name)
}

// WithoutPasswords returns u without any of its Passwords.
func (u URL) WithoutPasswords() URL {
	u.Password, u.Params = "", maps.Clone(u.Params)
	maps.DeleteFunc(u.Params, namesPassword)
	return u
}

// String returns a text that Parse turns into u again. It has the passwords.
func (u URL) String() string {
	text, _ := u.scheme()
	text += "://"
	switch {
	case u.Password != "", u.User != "" && u.Protocol == Redis:
		text += url.UserPassword(u.User, u.Password).String() + "@"
	case u.User != "":
		text += url.User(u.User).String() + "@"
	}
	text += strings.Join(u.Hosts, ",")
	if u.Path != "" {
		text += strings.NewReplacer("@", "%40", ",", "%2C", ";", "%3B", "&", "%26").Replace((&url.URL{Path: "/" + u.Path}).EscapedPath())
	}
	if query := u.Params.Encode(); query != "" {
		text += "?" + strings.NewReplacer("+", "%20", "%2F", "/").Replace(query)
	}
	return text
}
