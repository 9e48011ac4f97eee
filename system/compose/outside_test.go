package compose

import (
	"strings"
	"testing"
)

func TestAddressesOutsideTheRun(t *testing.T) {
	const host, other = "service a points at the host: ", "service a points outside the run: "
	const subnet = "\nnetworks: {default: {ipam: {config: [{subnet: 10.7.0.0/24}]}}}"
	for keys, want := range map[string]string{
		"extra_hosts: ['laptop:host-gateway']":                                      ":5: " + host + "host-gateway in extra_hosts, as laptop.",
		"extra_hosts: {store: 192.0.2.7}":                                           other + "192.0.2.7 in extra_hosts, as store.",
		"environment:\n      A: b\n      DB: host.containers.internal":              ":7: " + host + "host.containers.internal in DB.",
		"environment:\n      - A=b\n      - DB=172.17.0.1:5432":                     ":7: " + host + "172.17.0.1:5432 in DB.",
		"environment: [DB=$DB]\n-- .env --\nDB=docker.for.mac.localhost":            host + "docker.for.mac.localhost in DB.",
		"env_file: e\n-- e --\nURL=db://john.doe:Hidden.it@db.example.test/x":       other + "db.example.test in URL.",
		"environment: [DB_SECRET=db://a:Hidden@host.docker.internal:1/Hidden]":      host + "host.docker.internal in DB_SECRET.",
		"environment: [PUBLIC_DB_HOST=172.17.0.1]":                                  host + "172.17.0.1 in PUBLIC_DB_HOST.",
		"environment: [ORIGIN=postgres://u@db.example.test/x]":                      other + "db.example.test in ORIGIN.",
		"environment: [DB_HOST=db.example.test]":                                    other + "db.example.test in DB_HOST.",
		"environment: ['PEERS=db:1,192.168.1.20']":                                  other + "192.168.1.20 in PEERS.",
		"environment: [DB=10.7.0.1]" + subnet:                                       host + "10.7.0.1 in DB.",
		"command: [psql, -h, db.example.test]":                                      other + "db.example.test in command.",
		"entrypoint: serve --to mq.example.test:5672":                               other + "mq.example.test:5672 in entrypoint.",
		"healthcheck: {test: 'curl http://192.0.2.7/up'}":                           other + "192.0.2.7 in healthcheck.",
		"volumes: ['./c:/app/c']\n-- c --\npass host.docker.internal:3000;":         host + "host.docker.internal in its file /app/c.",
		"command: x 172.18.0.1\n  b: {image: i, environment: [GATEWAY=172.18.0.1]}": "services a, b point at the host: 172.18.0.1 in command.",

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
		var got []string
		for note := range strings.Lines(notesOf(t, "services:\n  db: {image: i, hostname: store.example.test}\n  a:\n    image: i\n    "+keys+"\n")) {
			if strings.Contains(note, "real data") {
				got = append(got, note)
			}
		}
		if text := strings.Join(got, ""); len(got) != min(len(want), 1) || !strings.Contains(text, want) || strings.Contains(text, "Hidden") {
			t.Errorf("%s: got %q, want %q", keys, got, want)
		}
	}
	many := notesOf(t, "services: {a: {image: i, command: '"+each(3*outsideMax, "10.0.0.%[1]s ")+" host.docker.internal'}}")
	if strings.Count(many, "real data") != outsideMax+1 || !strings.Contains(many, "further addresses") || !strings.Contains(many, host) {
		t.Errorf("many addresses have the notes\n%s", many)
	}
}
