package secret

import (
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"io/fs"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
)

func TestIsName(t *testing.T) {
	for want, names := range map[bool]string{
		true: `PASSWORD PGPASSWORD POSTGRES_PASSWORD MYSQL_PWD PW RABBITMQ_DEFAULT_PASS RABBITMQ_ERLANG_COOKIE REDISCLI_AUTH NEO4J_AUTH GITHUB_TOKEN
			AWS_SECRET_ACCESS_KEY API_KEY apiKey --requirepass --masterauth -Dssl.keystore.password PATRONI_SUPERUSER_PASSWORD DB_PASSWORD_2 JWT_SECRET
			VAULT_SECRET_ID COSMOS_PRIMARY_KEY API_TOKEN_STAGING DB_PASS_PROD_OLD --creds`,
		false: `PWD OLDPWD PATH POSTGRES_PASSWORD_FILE POSTGRES_HOST_AUTH_METHOD SSH_AUTH_SOCK ALLOW_EMPTY_PASSWORD --key --keys --first-key --writes-per-key
			--no-password BYPASS AUTHOR MAX_TOKENS password_encryption STAGING PUBLIC_KEY_PROD TOKEN_URL_TEST`,
	} {
		for name := range strings.FieldsSeq(names) {
			if IsName(name) != want {
				t.Errorf("IsName(%s) is not %v", name, want)
			}
		}
	}
}

// Each command has the secret at @@. It is masked there even if it is short, and elsewhere unless it is.
func TestCommands(t *testing.T) {
	for _, form := range []string{
		"PW=@@; read x", "PGPASSWORD=@@ psql", "env A=1 API_KEY=@@ ./client", "./client --password=@@ -v", "./client --password @@ -v", "./client -token @@",
		"./client -v --password @@", "./client -v --quiet --passWord @@",
		"redis-server --appendonly yes --requirepass @@", "./client postgres://app:@@@db:5432/app", "./client redis://:@@@cache", "./client 'app:@@@tcp(db:3306)/x'",
		"./client 'host=db password=@@ user=app'", "./client 'jdbc:mysql://db/x?password=@@&ssl=0'", "mysqladmin ping -u root -p@@", "redis-cli -h n1 -a @@ ping",
		"curl -s -u admin:@@ http://n1", "etcdctl --user root:@@ get k", `curl -H "Authorization: Bearer @@" n1`, `mysql -e "create user u identified by '@@'"`,
		`sh -c 'exec server --secret @@'`, "AUTH @@\r\nPING\r\n", "ARGS=--requirepass @@", `./client '{"user":"a","password":"@@"}'`,
		`mongosh --eval 'db.createUser({pwd:"@@"})'`, `mongosh --eval "db.auth('root', '@@')"`, "rabbitmqctl add_user app @@", "redis-cli AUTH @@", "curl -fsu u:@@ n1",
		"./client --dsn 'host=db password=@@' --table 'orders'", "etcdctl --user root:@@; exit", `echo 'user app on >@@ +@all'`, `echo 'required user_alice="@@";'`,
		"redis-cli config set masterauth @@", "redis-cli -p 1 CONFIG SET maxmemory 1gb requirepass @@ appendonly yes", "redis-cli sentinel set m auth-pass @@; true",
		"sh -c 'valkey-cli config set primaryauth @@'", "redis-cli sentinel config set sentinel-pass @@", "echo sentinel auth-pass m @@", "redis-cli acl setuser app '>@@' +get",
		"redis-cli migrate n2 1 k 0 9 auth2 app @@", "mysqladmin -u root password @@", `mysql -e "set password for app = '@@'"`, "aws configure set aws_secret_access_key @@",
		"mysql -u root \\\n -p@@", "x --password \\\n @@", `curl -u "admin:@@" -H "Accept: x"`, `sh -c "mysql -p@@" "b"`, "x smtp://me@example.test:@@@mail",
		`curl -H "Authorization: @@" n1`, "x --password=${PW:-@@}", "x --password ${P:-@@}", "x db://app:${P:-@@}@db", "./client -u bob:@@ -v", `./client -u 'bob:@@' -v`, "x -u=$ME:@@",
		"docker exec n1 ./client -u bob:@@", "API_TOKEN_STAGING=@@ x", "x --url nats://@@@n1:4222", "x https://@@@n1/repo", `curl -H 'Cookie: session=@@' n1`,
		`curl -H "Private-Token: @@" n1`, "GET / HTTP/1.1\r\nCookie: id=@@\r\n", "x --login bob:@@",
		"ETCDCTL_USER=root:@@ etcdctl", "ETCDCTL_USER='root:@@' x", "x --proxy-user bob:@@", "x --username=bob:@@ -v", "x --dsn app:@@@/orders", "x 'app:@@@(db)/orders'",
		"x app:@@@db:3306/orders", "x app/@@@db:1521/orders", "x --connect=app/@@@//10.0.0.1/orders", "x jdbc:oracle:thin:app/@@@db:1521:orders", "sqlplus -s app/@@ as sysdba",
	} {
		byValues := map[string]bool{"Made-up7": true, "pw": false, "postgres": false}
		if !strings.Contains(form, ":-@@") { // a shell replaces a variable in a default
			byValues["$adeUpPw7"], byValues["$ADEUP77"], byValues["${madeUp7"] = true, true, true
		}
		for value, byValue := range byValues {
			command := strings.Replace(form, "@@", value, 1)
			s := New(Sources{Commands: []string{command}})
			want := strings.Replace(form, "@@", Mask, 1)
			if got := s.Command(command); got != want || s.Command(got) != got {
				t.Errorf("%s: got %s", command, got)
			}
			if got := s.Args([]string{"run", "--client", command}); got[2] != want {
				t.Errorf("%s as an argument: got %s", command, got)
			}
			if got := s.Text(fmt.Sprintf("the client %q has ended", command)); got != fmt.Sprintf("the client %q has ended", want) {
				t.Errorf("%s in a message: got %s", command, got)
			}
			if got := s.Text("it is " + value); (got == "it is "+Mask) != byValue {
				t.Errorf("%s: a log has %s", command, got)
			}
		}
	}
}

// After a name whose marking word is not the last one, only a value that looks generated is a secret.
func TestDoubtfulNames(t *testing.T) {
	for variable, isSecret := range map[string]bool{
		"API_TOKEN_ACME=Zq7madeup": true, "STRIPE_KEY_EU=sk_made_up_42": true, "DB_PASS_REPLICA=madeUpWord": true, "TOKEN_FOR_BOB=0123abcd4567": true,
		"TOKEN_EXPIRES_IN=15minutes": false, "TOKEN_EXPIRE_MINUTES=14400000": false, "TOKEN_STORE=in-memory": false, "TOKEN_ISSUER=shop2024": false,
		"TOKEN_CACHE=redis1:6379": false, "TOKEN_CACHE=/var/cache2": false, "SINK_KEY_CODEC=org.example.JsonCodec": false, "AUTH_LOCAL_HOSTS=scram-sha-256": false,
		"PUBLIC_KEY_ACME=Zq7madeup": false, "API_TOKEN_ACME_ID=Zq7madeup": false,
	} {
		_, value, _ := strings.Cut(variable, "=")
		for _, from := range []Sources{{Variables: []string{variable}}, {Commands: []string{variable + " x"}}, {Files: map[string]string{".env": variable}}} {
			if s := New(from); (s.Text(value) == Mask) != isSecret {
				t.Errorf("%+v has the secrets %q", from, s.Values())
			}
		}
	}
}

// A program may print the password of a login, or the value of a cookie, alone.
func TestPartsOfSecrets(t *testing.T) {
	for _, args := range [][]string{
		{"x", "--creds", "app:@@"}, {"x", "--credentials=app:@@"}, {"x", "--basic-auth", "me@example.test:@@"}, {"env", "NEO4J_AUTH=neo4j/@@"},
		{"x", "--cookie", "id=@@"}, {"x", "--cookie", "a=1; id=@@; b=2"}, {"x", "-H", "Cookie: a=1; id=@@; b=2"}, {"x", "-H", "apikey: @@"}, {"x", "mq://@@@n1"},
	} {
		const value = "Zq7madeup4test"
		args[len(args)-1] = strings.Replace(args[len(args)-1], "@@", value, 1)
		command := strings.Join(args[:len(args)-1], " ") + " '" + args[len(args)-1] + "'"
		for _, from := range []Sources{{Args: [][]string{args}}, {Commands: []string{command}}} {
			if s := New(from); s.Text("is "+value) != "is "+Mask {
				t.Errorf("%+v has the secrets %q", from, s.Values())
			}
		}
	}
}

func TestFilesIn(t *testing.T) {
	const command = `PGPASSFILE=a DB_TOKEN_PATH="b b" PW=$(cat c) x --password-file d --api-key-file=e --token "$(< f)" --creds g.creds ` +
		`--file no --key-file no --log-file no --password no --password-file --user "$(cat no)"`
	if got := FilesIn(command); !slices.Equal(got, []string{"a", "b b", "c", "d", "e", "f", "g.creds"}) {
		t.Errorf("got %q", got)
	}
}

func TestReprOfPython(t *testing.T) {
	for value, forms := range map[string][]string{
		`Made'up"7\`: {`Made\'up"7\\`},
		`Mäde'up7`:   {`M\xc3\xa4de'up7`, `M\xc3\xa4de\'up7`, `Mäde\'up7`},
	} {
		for _, form := range forms {
			if got := New(Sources{Values: []string{value}}).Text(form); got != Mask {
				t.Errorf("%s becomes %s", form, got)
			}
		}
	}
}

func TestQuotedSecrets(t *testing.T) {
	for command, want := range map[string]string{
		`PW=$'two words; more' x`:       "PW=*** x",
		`PW='two words; more' ./client`: "PW=*** ./client", `./client --password "two words; more" -v`: "./client --password *** -v", `PW=two\ words\;\ more x`: "PW=*** x",
		`curl -u 'a:two words; more' x`: "curl -u 'a:***' x", `x "--password" "two words; more"`: `x "--password" ***`, `x --user 'a:two words; more'`: "x --user 'a:***'",
	} {
		wantMasked(t, command, want, "two words; more")
	}
}

// Within single quotes, even the name of a variable is a password.
func TestQuotedReference(t *testing.T) {
	for _, form := range []string{"PW=@@ x", "x --password @@"} {
		command := strings.Replace(form, "@@", "'$MADE_UP'", 1)
		wantMasked(t, command, strings.Replace(form, "@@", Mask, 1), "$MADE_UP")
	}
	wantMasked(t, "curl -u 'bob:$MADE_UP' x", "curl -u 'bob:***' x", "$MADE_UP")
}

// In a URL or a setting, fewer forms count as references.
func TestReferencesOutsideOfCommands(t *testing.T) {
	for value, isSecret := range map[string]bool{"$MADE_UP2": true, "$$MADEUP": true, "$madeup": true, "$DB_PASSWORD": false, "${db.password}": false} {
		for _, line := range []string{"url: db://app:" + value + "@db", `password: "` + value + `"`, "requirepass " + value} {
			if s := New(Sources{Files: map[string]string{"a.conf": line}}); (s.Text(value) == Mask) != isSecret {
				t.Errorf("%s has the secrets %q", line, s.Values())
			}
		}
	}
}

// wantMasked checks the masked form of a command, and that a log would not show its secret.
func wantMasked(t *testing.T, command, want, value string) {
	t.Helper()
	if s := New(Sources{Commands: []string{command}}); s.Command(command) != want || s.Text("a "+value+" b") != "a *** b" {
		t.Errorf("%s: got %s, and the values %q", command, s.Command(command), s.Values())
	}
}

func TestCommandsWithoutSecrets(t *testing.T) {
	for _, command := range []string{
		"PW=$DB_PASSWORD ./client", `./client --password "$(cat pw)"`, "./client --password-file /x", "psql --password -h db", "server --tls-key certs/server.pem",
		"mysql -P3306 --port 1", "./client http://db:5432/a@b http://[::1]:80/a@b http://db:$PORT/a@b", "mkdir -p data", "mysqld; mkdir -pv data", "git clone git@host:a/b", "./client --key user:1",
		"./client --skip-auth client.py --user 1000:1000 db://app:${PW}@db", "etcd --initial-cluster-token etcd-cluster",
		"run --env 'PW=***' -- '--password=***'", `sh -c 'PW=$S3_SECRET x --password "$PW" --token $1'`, "PW=$(cat pw) x --token $$TOKEN", `x --password "${PW:?set it}"`,
		"curl -H 'Accept: x' -u bob:$PW n1", "redis-cli -u redis://cache", "x -u db:5432 -u jdbc:postgresql://db/x", "x -u 1000:1000", "docker run --rm -u app:staff x", "python3 -u -m a:b",
		"AUTH=http://auth:8080 ./client --auth=true", "chpst -u memcache:caches memcached", "x -u www-data:www-data -u nobody:nogroup", "date -u +%H:%M:%SZ",
		"mysql -u ${DB_USER:-appuser}", "x -u [::1]:5432 -u unix:/run/x.sock -u jdbc:sqlite:x.db", `x --password "$password" --token $db_token --secret $PASSWORD1`,
		`x --password "${A}${B}" --tls-key $HOME/server.key`, `curl -H "Authorization: Bearer $(cat /t)"`,
		"x postgres://app_user1@db ssh://git@host nats://$TOKEN@n1 --creds keys/app.creds", `curl -H "Cookie: id=$SESSION" -H 'Idempotency-Key: k0-17abc' n1`,
	} {
		if s := New(Sources{Commands: []string{command}}); s.Command(command) != command || len(s.Values()) > 0 {
			t.Errorf("%s: got %s, and the values %q", command, s.Command(command), s.Values())
		}
	}
}

func TestArgs(t *testing.T) {
	for _, value := range []string{`a b;c'$d"e`, "TWFkZS11cA==", "made-up.key"} {
		testArgs(t, value)
	}
}

func TestLonePasswordOfRedis(t *testing.T) {
	for url, want := range map[string]string{"redis://a'b@h:1": "redis://***@h:1", "valkey://a b@h": "valkey://***@h", "postgres://app@h": "postgres://app@h"} {
		if got := New(Sources{}).Args([]string{"run", "--at", url}); got[2] != want {
			t.Errorf("got %s, want %s", got[2], want)
		}
	}
}

func testArgs(t *testing.T, value string) {
	for _, form := range [][]string{
		{"server", "--quiet", "--password", "@@", "-v"}, {"server", "--password=@@"}, {"run", "--env", "DB_PASSWORD=@@"}, {"run", "--env=DB_PASSWORD=@@"},
		{"redis-cli", "-a", "@@", "ping"}, {"mysqladmin", "ping", "-p@@"}, {"curl", "-u", "admin:@@"},
	} {
		var args, want []string
		for _, arg := range form {
			args, want = append(args, strings.Replace(arg, "@@", value, 1)), append(want, strings.Replace(arg, "@@", Mask, 1))
		}
		if s := New(Sources{Args: [][]string{args}}); !slices.Equal(s.Args(args), want) || s.Text(value) != Mask {
			t.Errorf("%q: got %q, and the values %q", args, s.Args(args), s.Values())
		}
	}
}

func TestServiceWithTheNameOfASecret(t *testing.T) {
	const line = "run --treat auth=internal --port=token=8080 --budget db=1,auth=minority --client ./c -- curl --data "
	args := strings.Fields(line + "password=Made-up7")
	s := New(Sources{Own: args})
	if got := strings.Join(s.Args(args), " "); got != line+"password=***" || !slices.Equal(s.Values(), []string{"Made-up7"}) {
		t.Errorf("got %s, and the values %q", got, s.Values())
	}
	if got := s.CommandLine(line + "--env PW=x"); got != line+"--env PW=***" {
		t.Errorf("got %s", got)
	}
}

func TestSources(t *testing.T) {
	s := New(Sources{
		Values:    []string{"-----BEGIN KEY-----\r\nHidden-1\r\nHidden-2\r\n-----END KEY-----\r\n"},
		Variables: []string{"DB_PASSWORD=Hidden 3", "URL=amqp://app:Hidden%2F4@mq", "DSN=db://app:7Hidden/0@db/x", "OPTS=-Xmx1g -Ddb.password=Hidden-5", "USER=Shown-1", "PW=orders-db", "AUTH=http://shown:6", "HOOK_SECRET=https://a/Hidden-13"},
		Files: map[string]string{
			"/app/.env": "export TOKEN='Hidden-6'\nNAME=Shown-2\n", "/etc/redis.conf": "requirepass Hidden-7\n", "/a.yaml": "db:\n  password: Hidden-8\n",
			"/a.json": `{"user":"Shown-3","secret":"Hidden-9"}`, "/main.py": "password=Shown-4",
			"/b.yaml": "secret: Hidden, 10 # note\ntoken: \"$Hidden11\"\n# Mind, password Shown-5\nauth: true\ntoken: ${SHOWN_7}\npassword: ${P:-Hidden-14}\n", "/run.sh": "redis-cli \\\n -a Hidden-12",
		},
		Public: []string{"orders-db"},
	})
	for _, value := range []string{"https://a/Hidden-13", "Hidden-14", "Hidden, 10", "$Hidden11", "Hidden-12", "7Hidden/0", "Hidden-1", "Hidden-2", "Hidden 3", "Hidden/4", "Hidden-5", "Hidden-6", "Hidden-7", "Hidden-8", "Hidden-9"} {
		if got := s.Text("<" + value + ">"); got != "<***>" {
			t.Errorf("got %s", got)
		}
	}
	shown := "Shown-1 Shown-2 Shown-3 Shown-4 Shown-5 http://shown:6 auth: true ${SHOWN_7} orders-db -----BEGIN KEY-----"
	if got := s.Text(shown); got != shown {
		t.Errorf("got %s", got)
	}
	if got := s.Text(`PW=orders-db {"PW":"orders-db"} at tcp://other:unknown@db`); got != `PW=*** {"PW":"***"} at tcp://other:***@db` {
		t.Errorf("got %s", got)
	}
}

func TestEscapedAndCutSecrets(t *testing.T) {
	const value = `Made"up<7>\+é/ !`
	s := New(Sources{Values: []string{value}})
	marshalled, _ := json.Marshal(value)
	long := strings.Repeat("x", silentCut)
	for text, want := range map[string]string{
		fmt.Sprintf("%q", value): `"***"`, string(marshalled): `"***"`, url.QueryEscape(value): Mask, strings.ReplaceAll(html.EscapeString(value), "+", "&#43;"): Mask,
		"a " + value[:6] + "… b": "a ***… b", "…" + value[3:] + " b": "…*** b", long + value[:6]: long + Mask, "Made it": "Made it",
		`Made\"up<7>\\+\u00e9\/ !`: Mask, "Made%22up%3C7%3E%5C%2B%C3%A9/%20%21": Mask, "Made%22up%3C7%3E%5C%2B%C3%A9%2F%20!": Mask,
	} {
		if got := s.Text(text); got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestOp(t *testing.T) {
	s := New(Sources{Values: []string{"Made-up7", "11223344"}})
	value := json.RawMessage(`{"Made-up7": ["is Made-up7", 11223344]}`)
	if got := s.Op(histories.Op{Process: 1, Value: value, Error: "timeout: Made-up7"}); string(got.Value) != string(value) || got.Error != "timeout: ***" {
		t.Errorf("a client's op has %s and %s", got.Value, got.Error)
	}
	if got := s.Op(histories.Op{Process: histories.Named("n1"), Value: value}); string(got.Value) != `{"Made-up7": ["is ***", 11223344]}` {
		t.Errorf("a record has %s", got.Value)
	}
}

func TestError(t *testing.T) {
	s := New(Sources{Values: []string{"Made-up7"}})
	if err := s.Error(fmt.Errorf("Made-up7: %w", fs.ErrExist)); err.Error() != "***: file already exists" || !errors.Is(err, fs.ErrExist) {
		t.Errorf("got %v", err)
	}
	if err := s.Error(fs.ErrExist); err != fs.ErrExist {
		t.Errorf("got %#v, want the same error", err)
	}
}

func FuzzSet(f *testing.F) {
	f.Add(`PW='a b' mysql -p"x" a://b:c@d --token`, "…x")
	f.Add("y", "PW=x")
	f.Fuzz(func(t *testing.T, command, text string) {
		args := strings.Split(command, " ")
		s := New(Sources{Values: []string{text}, Variables: []string{command}, Commands: []string{command}, Args: [][]string{args}, Own: args, Files: map[string]string{".env": command}})
		s.Command(command)
		FilesIn(command)
		s.Args(args)
		s.CommandLine(command)
		s.Variables(map[string]string{text: command})
		if quoted := histories.Encode(command + text); !json.Valid(s.JSON(quoted)) {
			t.Errorf("%s becomes %s", quoted, s.JSON(quoted))
		}
	})
}

// A node may print the source of a secret, or the secret alone.
func TestLoginsInVariablesAndFiles(t *testing.T) {
	const value = "Zq7madeup4test"
	for source, form := range map[string]string{
		"HEADERS": "authorization=Bearer @@", "OTLP_HEADERS": "a=b,Authorization=Basic%20@@,c=d", "AUTH": "Bearer @@", "ARGS": "-H 'Authorization: ApiKey @@'",
		"ETCDCTL_USER": "root:@@", "DB": "app/@@@orders", "DSN": "app:@@@/orders",
		"/root/.pgpass": "# comment\ndb:5432:*:app:@@\n", "/etc/pgpass.conf": "*:*:*:app:@@\r\n", "/root/.netrc": "machine db login app password @@\n",
		"/etc/userlist.txt": `"app" "@@"`, "/.erlang.cookie": "@@", "/password.txt": "@@\n", "/mosquitto/passwd": "app:@@\n", "/jmxremote.password": "admin @@\n",
		"/root/.aws/credentials": "[default]\naws_secret_access_key = @@\n", "/.git-credentials": "https://app:@@@git\n", "/.npmrc": "//registry/:_authToken=@@\n",
		"/etc/a.yaml": "ETCDCTL_USER: 'root:@@'\n", "/etc/b.json": `{"Authorization": "Bearer @@"}`,
	} {
		text := strings.Replace(form, "@@", value, 1)
		from := Sources{Variables: []string{source + "=" + text}}
		if source[0] == '/' {
			from = Sources{Files: map[string]string{source: text}}
		}
		if s := New(from); strings.Contains(s.Text(text), value) || s.Text("is "+value) != "is "+Mask {
			t.Errorf("%s with %q has the secrets %q", source, text, s.Values())
		}
	}
	if s := New(Sources{Variables: []string{"ETCDCTL_USER=root:made;up pw"}}); s.Text("made;up pw") != Mask {
		t.Errorf("a password with special characters gives %q", s.Values())
	}
}

func TestLookalikesOfLogins(t *testing.T) {
	for _, command := range []string{
		"docker run library/postgres@sha256:0123abcd", "docker run redis:bookworm@sha256:0123abcd", "npx scope/checker@1.2.3", "go run example.test/tools/checker@v1.2.3",
		"VOTERS=1@kafka1:9093,2@kafka2:9093 x", "x --peers kafka1:9093,2@kafka2:9093", "x redis1:6379@16379", "x --principal kafka/broker1@EXAMPLE.TEST", "x mailto:someone@example.test",
		"RUN_AS_USER=www-data:www-data x", "DOCKER_USER=1000:1000 x", "LOGIN=https://sso.test/start x", "scp ./build/client someone@host:/usr/bin", "x --user-agent checker:nightly",
	} {
		if s := New(Sources{Commands: []string{command}}); s.Command(command) != command {
			t.Errorf("%s becomes %s", command, s.Command(command))
		}
	}
	for name, content := range map[string]string{"/app/passwords.py": "import_all\n", "/bin/auth": "#!/bin/sh\nrestart\n", "/etc/passwd": "daemon:x:1:1:daemon:/usr/sbin:/bin/false\n"} {
		if s := New(Sources{Files: map[string]string{name: content}}); s.Text("import_all restart daemon /bin/false") != "import_all restart daemon /bin/false" {
			t.Errorf("%s has the secrets %q", name, s.Values())
		}
	}
}
