package postgres

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/database/dburl"
)

func TestOnlyGetenvShowsTheEnvironment(t *testing.T) {
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, ".pgpass"), []byte("other:*:*:*:wrong\ndb:5432:*:*:filed\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{"HOME": home, "PGUSER": "ann", "PGDATABASE": "shop", "PGSSLMODE": "require", "PGOPTIONS": "-c a=b", "PGTZ": "UTC", "PGTARGETSESSIONATTRS": "primary", "PGPASSWORD": ""} {
		t.Setenv(name, value)
	}
	for _, c := range []struct {
		url    string
		getenv func(string) string
		want   string
	}{
		{"postgres://", os.Getenv, "ann:filed/shop tls=true map[options:-c a=b]"},
		{`postgres://bob:it's%5C@/app?sslmode=disable&target_session_attrs=read-write`, os.Getenv, `bob:it's\/app tls=false map[options:-c a=b]`},
		{"postgres://?currentSchema=a,%20b&ApplicationName=c&lock_timeout=7", os.Getenv, `ann:filed/shop tls=true map[application_name:c options:-c a=b -c search_path=a,\ b]`},
		{"postgres://", func(string) string { return "" }, "postgres:/postgres tls=false map[]"},
	} {
		u, err := dburl.Parse(c.url)
		if err != nil {
			t.Fatal(err)
		}
		settings, err := settingsOf(database.Config{URL: u, Getenv: c.getenv, Disposable: true})
		if err != nil {
			t.Fatal(err)
		}
		p, err := parse(settings, "db", "5432")
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprintf("%s:%s/%s tls=%t %v", p.User, p.Password, p.Database, p.TLSConfig != nil, p.RuntimeParams); got != c.want || p.ValidateConnect != nil {
			t.Errorf("%s gives %s, want %s at any kind of node", c.url, got, c.want)
		}
	}
}

func TestNoVariableOfSecurityIsIgnored(t *testing.T) {
	for variable, want := range map[string]string{
		"PGSERVICE=shop": "PGSERVICE", "PGHOSTADDR=127.0.0.2": "PGHOSTADDR", "PGGSSENCMODE=require": "GSSAPI", "PGSSLMODE=verify-ca": "needs an authority",
		"PGREQUIRESSL=1": "only TLS", "PGSSLMINPROTOCOLVERSION=TLSv1.3": "TLS 1.3", "PGSSLROOTCERT=system PGSSLCRLDIR=/lists": "PGSSLCRLDIR", "PGSSLROOTCERT=system PGSSLCRL=/absent": "/absent",
	} {
		env := map[string]string{"HOME": t.TempDir()}
		for one := range strings.FieldsSeq(variable) {
			name, value, _ := strings.Cut(one, "=")
			env[name] = value
		}
		settings, err := settingsOf(database.Config{URL: dburl.New(dburl.Postgres, false), Getenv: func(name string) string { return env[name] }})
		var config *pgconn.Config
		if err == nil {
			config, err = parse(settings, "db", "5432")
		}
		got := fmt.Sprint(err)
		if err == nil {
			got = tls.VersionName(config.TLSConfig.MinVersion)
		}
		if err == nil && len(config.Fallbacks) == 0 {
			got += ", only TLS"
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", variable, got, want)
		}
	}
}

func TestBadParameters(t *testing.T) {
	for query, want := range map[string]string{
		"sslmod=require": "unknown parameter sslmod", "sslmode=always&sslpassword=secret": "sslmode must be", "sslrootcert=/absent": "/absent", "lock_timeout=1s": "milliseconds",
		"sslmode=verify-ca": "needs an authority", "sslmode=verify-full": "sslrootcert=system", "gssencmode=require": "GSSAPI", "ssl_min_protocol_version=1.3": "TLSv1.3",
	} {
		u, err := dburl.Parse("postgres://app:secret@db/app?" + query)
		if err == nil {
			_, err = New(database.Config{URL: u, Getenv: func(name string) string { return map[string]string{"HOME": t.TempDir()}[name] }})
		}
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "secret") {
			t.Errorf("%s: got %v, want %q and no password", query, err, want)
		}
	}
}
