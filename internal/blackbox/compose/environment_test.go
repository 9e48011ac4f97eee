package compose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sirupsen/logrus"
)

// notesOf returns the notes on the project of an archive, which must have no mistake.
func notesOf(t *testing.T, archive string) string {
	t.Helper()
	enter(t, archive, nil)
	p, err := load(t)
	must(t, err)
	return strings.Join(p.Notes, "\n")
}

func TestUnsetVariableInAPassword(t *testing.T) {
	level := logrus.GetLevel()
	for _, password := range []string{"Xk9$HIDDEN", "$hidden7", "$HIDDEN7X", "a!$hidden", "a!$HIDDEN", "a${hidden}b", "${UNSET:-a$hidden}"} {
		for _, place := range []string{
			"environment: {DB_PASSWORD: '@@'}", "environment: ['DB_PASSWORD=@@']", "environment: ['URL=db://app:@@@db']", "command: server --password @@",
			"command: [server, --password, '@@']", "command: [server, '--password=@@']", "healthcheck: {test: [CMD, redis-cli, -a, '@@']}",
			"env_file: e\n-- e --\nDB_PASSWORD=@@", "env_file: e\n-- e --\nexport URL=\"db://app:@@@db\"", "user: u\n-- .env --\nAPI_TOKEN: @@",
		} {
			service := strings.Replace(place, "@@", password, 1)
			notes := notesOf(t, "services:\n  a:\n    image: i\n    "+service+"\n")
			if strings.Contains(strings.ToLower(notes), "hidden") || !strings.Contains(notes, "has a $ before a name that is not set") {
				t.Errorf("%s has the notes\n%s", service, notes)
			}
		}
	}
	if logrus.GetLevel() != level {
		t.Errorf("the level of logrus has become %v", logrus.GetLevel())
	}
}

func TestUnsetVariableInAnEnvFile(t *testing.T) {
	notes := notesOf(t, `services: {a: {image: i, env_file: e}}
-- e --
A=${DEFAULTED-a}${DEFAULTED:+b}$$ESCAPED # $COMMENT
B='$QUOTED'
INHERITED
DB_PASSWORD=$ROOT_PASSWORD
C=$A/${lower}/$other
`)
	want := []string{"/e:4: variable ROOT_PASSWORD is not set", "/e:5: variable lower is not set", "/e:5: variable other is not set"}
	for i, note := range strings.Split(notes, "\n") {
		if strings.Count(notes, "\n")+1 != len(want) || !strings.Contains(note, want[i]) {
			t.Fatalf("got\n%s\nwant %q", notes, want)
		}
	}
}

func TestRawEnvFile(t *testing.T) {
	const service = "services: {a: {image: i, env_file: [{path: e, format: raw}, f]}}\n-- f --\nF=$A\n-- e --\n"
	enter(t, service+"# A=comment\n\n  A=a$b${c}\nB=\"b\" # c=\\n \nC=\nFROM_SHELL\nNOT_SET\n", nil)
	expect(t, `"env":["A=a$b${c}","B=\"b\" # c=\\n ","C=","F=a$b${c}","FROM_SHELL=shell"]`)
	enter(t, service+"A=1\nexport B=2\n", nil)
	expect(t, "/e:2: the name of the variable is empty or has a space")
	enter(t, strings.Replace(service, "raw", "json", 1), nil)
	expect(t, `compose.yaml:1: the format of env_file is "json": want raw`)
}

func TestComposeFileVariable(t *testing.T) {
	const archive = `services: {a: {image: wrong}}
-- p/compose.yaml --
services: {a: {image: usual}}
-- p/more.yaml --
services: {a: {user: more}}
-- p/sub/real.yaml --
services: {a: {image: "real-$A-$B"}}
-- p/sub/.env --
A=inner
B=inner
-- p/.env --
A=outer
`
	for _, c := range []struct{ shell, dotEnv, flags, want string }{
		{"", "", "p", `{"ref":"usual"}}`},
		{"sub/real.yaml", "", "p", `{"ref":"real-outer-inner"}}`},
		{"sub/real.yaml", "COMPOSE_FILE=more.yaml", "p", "COMPOSE_FILE selects " + filepath.Join("p", "sub", "real.yaml") + ","},
		{"", "COMPOSE_FILE=sub/real.yaml" + string(os.PathListSeparator) + "more.yaml", "p", `{"ref":"real-outer-inner"},"user":"more"`},
		{"", "COMPOSE_FILE=compose.yaml,more.yaml\nCOMPOSE_PATH_SEPARATOR=,", "p", `{"ref":"usual"},"user":"more"`},
		{"sub/real.yaml", "", "p\n--compose p/more.yaml", `{"ref":"real-outer-inner"},"user":"more"`},
		{"sub/real.yaml", "COMPOSE_FILE=more.yaml", "p/compose.yaml", `{"ref":"usual"}}`},
		{"absent.yaml", "", "p", "COMPOSE_FILE is ignored, since it names " + filepath.Join("p", "absent.yaml")},
		{"../other.yaml", "\n-- other.yaml --\nservices: {a: {image: other}}", "p", `{"ref":"usual"}}`},
		{"", "COMPOSE_FILE=../other.yaml\n-- other.yaml --\nservices: {a: {image: other}}", "p", `{"ref":"other"}}`},
		{"absent.yaml", "", "p", `{"ref":"usual"}}`},
	} {
		enter(t, archive+c.dotEnv+"\n-- flags --\n--compose "+c.flags+"\n", nil)
		if c.shell != "" {
			t.Setenv("COMPOSE_FILE", c.shell)
		}
		expect(t, c.want)
	}
}

func TestVariablesSelectEnvFiles(t *testing.T) {
	const archive = `services:
  a: {image: "store:${TAG:-default}"}
-- .env --
TAG=usual
-- one.env --
TAG=one
-- two.env --
TAG=two
`
	for _, c := range []struct{ name, value, flags, want string }{
		{"COMPOSE_ENV_FILES", "one.env,two.env", "", `"store:two"`},
		{"COMPOSE_ENV_FILES", "one.env", "", "COMPOSE_ENV_FILES selects one.env"},
		{"COMPOSE_ENV_FILES", "none.env", "", "COMPOSE_ENV_FILES: open none.env"},
		{"COMPOSE_ENV_FILES", "none.env", "--env-file one.env", `"store:one"`},
		{"COMPOSE_DISABLE_ENV_FILE", "true", "", `"store:default"`},
		{"COMPOSE_DISABLE_ENV_FILE", "false", "", `"store:usual"`},
		{"COMPOSE_DISABLE_ENV_FILE", "1", "--env-file one.env", `"store:one"`},
	} {
		enter(t, archive, nil)
		must(t, os.WriteFile("flags", []byte(c.flags), 0o644))
		t.Setenv(c.name, c.value)
		if got := read(t); !strings.Contains(got, c.want) {
			t.Errorf("%s=%s %s: got %s, want %s", c.name, c.value, c.flags, got, c.want)
		}
	}
}
