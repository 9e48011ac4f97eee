package compose

import (
	"reflect"
	"strings"
	"testing"
)

func TestAddressesOutsideTheRun(t *testing.T) {
	const other = "service a points outside the run: "
	const subnet = "\nnetworks: {default: {ipam: {config: [{subnet: 10.7.0.0/24}]}}}"
	for keys, want := range map[string]string{
		"extra_hosts: ['laptop:host-gateway']":                                                      ":5: " + other + "laptop in extra_hosts.",
		"extra_hosts: {store: 192.0.2.7}":                                                           other + "store in extra_hosts.",
		"environment:\n      A: b\n      DB: host.containers.internal":                              ":7: " + other + "host.containers.internal in DB.",
		"environment:\n      - A=b\n      - DB=172.17.0.1:5432":                                     ":7: " + other + "172.17.0.1:5432 in DB.",
		"environment: [DB=$DB]\n-- .env --\nDB=docker.for.mac.localhost":                            other + "docker.for.mac.localhost in DB.",
		"env_file: e\n-- e --\nURL=db://john.doe:Hidden.it@db.example.test/x":                       other + "db.example.test in URL.",
		"environment: [DB_SECRET=db://a:Hidden@host.docker.internal:1/Hidden]":                      other + "host.docker.internal in DB_SECRET.",
		"environment: [PUBLIC_DB_HOST=172.17.0.1]":                                                  other + "172.17.0.1 in PUBLIC_DB_HOST.",
		"environment: [ORIGIN=postgres://u@db.example.test/x]":                                      other + "db.example.test in ORIGIN.",
		"environment: [DB_HOST=db.example.test]":                                                    other + "db.example.test in DB_HOST.",
		"environment: ['PEERS=db:1,192.168.1.20']":                                                  other + "192.168.1.20 in PEERS.",
		"environment: [DB=10.7.0.1]" + subnet:                                                       other + "10.7.0.1 in DB.",
		"command: [psql, -h, db.example.test]":                                                      other + "db.example.test in command.",
		"entrypoint: serve --to mq.example.test:5672":                                               other + "mq.example.test:5672 in entrypoint.",
		"healthcheck: {test: 'curl http://192.0.2.7/up'}":                                           other + "192.0.2.7 in healthcheck.",
		"volumes: ['./c:/app/c']\n-- c --\npass host.docker.internal:3000;":                         other + "host.docker.internal:3000 in its file /app/c.",
		"command: x db.example.test:2\n    x-torture: {allow-egress: 'db.example.test:1'}":          "its x-torture this line:\n  " + `allow-egress: ["db.example.test:1", "db.example.test:2"]`,
		"command: x host.docker.internal:1\n    extra_hosts: ['host.docker.internal:host-gateway']": "the service this line:\n  " + `x-torture: {allow-egress: ["host.docker.internal:1"]}`,
		"command: x 172.18.0.1\n  b: {image: i, x-torture: {allow-egress: 172.18.0.1}}":             other + "172.18.0.1 in command.",
		"x-torture: {allow-egress: 'http://db.example.test'}":                                       ":5: x-torture.allow-egress is invalid: want a host name",
		"x-torture: {allow-egress: 10.0.0.256}":                                                     "want a host name",
		"x-torture: {deny-egress: '127.0.0.1:80'}":                                                  "want host.docker.internal for the host",

		"command: x 10.1.2.3:80 DB.example.test:80\n    x-torture: {allow-egress: [10.1.0.0/16, db.example.test]}":                           "",
		"command: x laptop.test:80\n    extra_hosts: ['laptop.test:host-gateway']\n    x-torture: {allow-egress: 'host.docker.internal:80'}": "",
		"environment: [DOCS=https://example.test/docs]\n    x-torture: {deny-egress: example.test}":                                          "",
		"command: x 10.1.2.3 http://example.test\n    x-torture: {deny-egress: 0.0.0.0/0}":                                                   "",
		"environment: ['ADVERTISED_LISTENERS=A://host.docker.internal:1', NO_PROXY=host.docker.internal]":                                    "",
		"command: x --advertise-client-urls http://192.168.1.5:1 --announce-ip=192.168.1.5":                                                  "",

		"environment: ['A=0.0.0.0:80,127.0.0.1:80,224.0.0.1:80', 'B=http://a.localhost', C=db.app_default:80, D=Store.Example.Test:80]": "",
		"environment: [A_VERSION=10.2.3.4, NETS=10.0.0.0/8, MASK=255.255.255.0, MAIL=me@example.test, VIRTUAL_HOST=shop.example.test]":  "",
		"environment: [PASSWORD=Hidden.it:1234, TOKEN=10.1.2.3, 'URL=db://Hidden.it:1234@db']":                                          "",
		"command: [gunicorn, 'app.main:app', -c, config.py, --password, 'Hidden.it:1234']":                                              "",
		"command: x $API_TOKEN\n-- .env --\nAPI_TOKEN=Hidden.it:1234":                                                                   "",
		"environment: [DB=10.7.0.5:80]" + subnet:                                                                                        "",
		"extra_hosts: ['self.example.test:127.0.0.1']\n    command: x self.example.test:80":                                             "",
		"volumes: ['./c:/etc/c']\n-- c --\n# pass host.docker.internal:3000;":                                                           "",
		"x-torture: {treat: 'off'}\n    command: x host.docker.internal":                                                                "",
	} {
		got := mistakesOf(t, "services:\n  db: {image: i, hostname: store.example.test}\n  a:\n    image: i\n    "+keys+"\n")
		if (got == "") != (want == "") || !strings.Contains(got, want) || strings.Contains(got, "Hidden") {
			t.Errorf("%s: got %q, want %q", keys, got, want)
		}
	}
	many := mistakesOf(t, "services: {a: {image: i, command: '"+each(3*outsideMax, "10.0.0.%[1]s ")+"'}}")
	if strings.Count(many, " in command") != outsideMax || !strings.Contains(many, "further addresses") {
		t.Errorf("many addresses have the error\n%s", many)
	}
}

// mistakesOf returns the error of the project in a txtar archive, or "".
func mistakesOf(t *testing.T, archive string) string {
	enter(t, archive, nil)
	_, err := load(t)
	if err != nil {
		return err.Error()
	}
	return ""
}

func TestOnlyAllowedAddressesAreDeclared(t *testing.T) {
	enter(t, `services:
  App_1: {image: i, x-torture: {allow-egress: ["host.docker.internal:5432"], deny-egress: [example.test]}}
  other: {image: i}
  unused: {image: i, x-torture: {treat: "off", allow-egress: [10.0.0.0/8]}}`, nil)
	p, err := load(t)
	must(t, err)
	if want := map[string][]string{"app-1": {"host.docker.internal:5432"}}; !reflect.DeepEqual(p.System.Egress, want) {
		t.Errorf("the egress is %v, want %v", p.System.Egress, want)
	}
}
