package secret

import (
	"strings"
	"testing"
)

func TestLogMasksSecretsThatTortureWasNeverGiven(t *testing.T) {
	for _, form := range []string{
		"PASSWORD=@@", "12:00:01 INFO connecting with password=@@ user=app", `{"level":"info","apiKey":"@@"}`, "{'db_password': '@@'}",
		"generated root password: @@", "using token: @@ for n1", "dial postgres://app:@@@db/app", "> Authorization: Bearer @@", "password = @@",
	} {
		if got, want := (*Set)(nil).Log(strings.Replace(form, "@@", "Zq81vKp02x", 1)), strings.Replace(form, "@@", Mask, 1); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	for _, line := range []string{
		`FATAL: password authentication failed for user "app"`, "granted the lock with token=1742", `{"type":"read","key":"k17a9zzzz"}`,
		"invalid token: expired", "cannot read the password: no such file", "panic: key=3 is missing",
	} {
		if got := New(Sources{}).Log(line); got != line {
			t.Errorf("got %s, want %s", got, line)
		}
	}
}

func TestSecretsBelowTheirNames(t *testing.T) {
	for _, content := range []string{"db:\n  password: |\n    Zq7madeup\n  host: database7\n", "env:\n- name: DB_PASSWORD\n  value: \"Zq7madeup\"\n- name: HOST\n  value: database7\n"} {
		if got := New(Sources{Files: map[string]string{"a.yaml": content}}).Text("Zq7madeup database7"); got != Mask+" database7" {
			t.Errorf("%s: got %s", content, got)
		}
	}
}

func TestChangedSecrets(t *testing.T) {
	s := New(Sources{Commands: []string{"x --password -Zq7madeup --token -v"}, Own: []string{"--at", "a,password=Sesame42x,ssl=True"}})
	for text, want := range map[string]string{"-Zq7madeup -v": "*** -v", "LVpxN21hZGV1cA==": "***==", `"password=Sesame42x"`: `"password=***"`} {
		if got := s.Text(text); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
