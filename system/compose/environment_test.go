package compose

import (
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
