package dburl

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// This file reads the parameters of the common drivers.

// plain returns a name or a value in the one form that all its spellings have.
func plain(word string) string {
	return strings.NewReplacer("-", "", "_", "", " ", "").Replace(strings.ToLower(word))
}

var (
	// tuning matches NAME=VALUE of a plain parameter that tunes a driver, or chooses among hosts. Each client
	// stays at its node, and the run limits its waits. Drivers have hundreds of these, but name them by few words.
	tuning = regexp.MustCompile(`^[^=]*(?:time|interval|conn|pool|idle|alive|retr|backoff|failover|balanc|target|recheck|cache|prepare|statement|stmt|quer|batch|fetch|buffer|packet|` +
		`size|limit|compress|charset|character|encod|decod|unicode|collation|string|binary|tinyint|rows|interpolate|autocommit|nodelay|logg|version|migrations|notexist|compat|` +
		`queue|infile|sessionstate|nullcatalog|informationschema|(?:app|application|client|lib)name)|^(?:loc|family|pgbouncer|supa)=|^protocol=(?:\d|tcp)$`)
	// protective matches a plain name that may concern security. Such a parameter is never ignored.
	protective = regexp.MustCompile(`ssl|tls|cert|auth|pass|pwd|secur|secret|token|crypt|key|gss|krb|trust|verif|proxy|ssh`)
)

// Settings returns the parameters that a client knows, without torture's own. Each element of known is a name, which
// other names for it may follow after spaces. The result has the first ones. Case, dashes and underscores do not count.
//
// Settings leaves out the parameters that only tune a driver. The error names all remaining ones.
func (u URL) Settings(known ...string) (map[string]string, error) {
	names, wanted := map[string]string{}, []string{ReadsParam}
	if u.Protocol.IsSQL() {
		wanted = append(wanted, IsolationParam)
	}
	own := slices.Clone(wanted)
	for _, list := range known {
		spellings := strings.Fields(list)
		wanted = append(wanted, spellings[0])
		for _, spelled := range spellings {
			names[plain(spelled)] = spellings[0]
		}
	}
	settings := map[string]string{}
	var unknown []string
	for _, spelled := range slices.Sorted(maps.Keys(u.Params)) {
		name, value := names[plain(spelled)], u.Params.Get(spelled)
		earlier, repeated := settings[name]
		tunes := tuning.MatchString(plain(spelled+"="+value)) && !protective.MatchString(plain(spelled))
		switch {
		case repeated && earlier != value:
			return nil, fmt.Errorf("%s and another parameter are one setting, %s, but differ: leave one out", spelled, name)
		case name != "":
			settings[name] = value
		case !tunes && !slices.Contains(own, spelled):
			unknown = append(unknown, spelled)
		}
	}
	if unknown != nil {
		return nil, fmt.Errorf("the URL has the unknown parameter %s: want %s", strings.Join(unknown, " and "), strings.Join(wanted, ", "))
	}
	return settings, nil
}

// tlsDemands has the drivers' plain words for TLS, from the laxest to the strictest. Each row has the parameter that says the same to
// the tools of PostgreSQL and MySQL. The first row demands nothing. The name ssl also stands for sslmode and useSSL.
var tlsDemands = []struct{ words, postgres, mysql string }{
	{"requiressl=false ssldisabled=false verifyservercertificate=false sslverifycert=false sslverifyidentity=false sslverifyservercert=false", "", ""},
	{"ssl=disable ssl=disabled ssl=false ssl=none ssldisabled=true", "sslmode=disable", "ssl-mode=DISABLED"},
	{"ssl=allow", "sslmode=allow", "ssl-mode=PREFERRED"},
	{"ssl=prefer ssl=preferred", "sslmode=prefer", "ssl-mode=PREFERRED"},
	{`ssl=require ssl=required ssl=true ssl=trust ssl=noverify ssl={"rejectunauthorized":false} requiressl=true sslaccept=acceptinvalidcerts`, "sslmode=require", "ssl-mode=REQUIRED"},
	{"ssl=verifyca verifyservercertificate=true sslverifycert=true", "sslmode=verify-ca", "ssl-mode=VERIFY_CA"},
	{"ssl=verifyfull ssl=verifyidentity sslverifyidentity=true sslverifyservercert=true", "sslmode=verify-full", "ssl-mode=VERIFY_IDENTITY"},
	{`ssl={"rejectunauthorized":true} sslaccept=strict`, "sslmode=verify-full", "tls=true"}, // these drivers trust the system's authorities
}

// tlsDemandOf returns the index of a parameter in tlsDemands, or -1. concerns reports whether any row has its name.
func tlsDemandOf(name, value string) (index int, concerns bool) {
	name, value = strings.NewReplacer("sslmode", "ssl", "usessl", "ssl").Replace(plain(name)), plain(value)
	on, notBoolean := strconv.ParseBool(value)
	if notBoolean == nil {
		value = strconv.FormatBool(on)
	}
	for i, row := range tlsDemands {
		if slices.Contains(strings.Fields(row.words), name+"="+value) {
			return i, true
		}
		concerns = concerns || strings.Contains(" "+row.words, " "+name+"=")
	}
	return -1, concerns
}

// foldTLS replaces the drivers' words for TLS by those of the protocol's own tool. The strictest one counts.
func (u *URL) foldTLS() error {
	strictest := 0
	for _, name := range slices.Sorted(maps.Keys(u.Params)) {
		index, concerns := tlsDemandOf(name, u.Params.Get(name))
		on, notBoolean := strconv.ParseBool(u.Params.Get(name))
		switch {
		case u.Protocol == Redis && (name == "ssl" || name == "tls") && notBoolean == nil:
			u.TLS = u.TLS || on
		case !u.Protocol.IsSQL() || !concerns:
			continue
		case index < 0 && u.Protocol == Postgres:
			return fmt.Errorf("the parameter %s has an unknown value: sslmode must be disable, allow, prefer, require, verify-ca or verify-full", name)
		case index < 0:
			return fmt.Errorf("the parameter %s has an unknown value: ssl-mode must be DISABLED, PREFERRED, REQUIRED, VERIFY_CA or VERIFY_IDENTITY", name)
		default:
			strictest = max(strictest, index)
		}
		u.Params.Del(name)
	}
	own := map[Protocol]string{Postgres: tlsDemands[strictest].postgres, MySQL: tlsDemands[strictest].mysql}[u.Protocol]
	if name, value, demands := strings.Cut(own, "="); demands {
		u.Params.Set(name, value)
	}
	return nil
}
