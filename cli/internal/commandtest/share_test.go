//go:build unix

package commandtest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

// The many shells of these clients would slow down the runs of parallel tests.
func TestSecretsOfPrograms(t *testing.T) {
	short.Skip(t, "runs in real time")
	depot := strangertest.DepotExecutable(t)
	// Each program tells all that it knows. Some requests fail with a password in their error.
	const tell = `PW=MadeUp-assigned; echo "$PW $DB_PASSWORD" db://app:MadeUp-url@db >&2; : MadeUp-expanded; ` +
		`: curl -u 'bob:$MadeUp-dollar' -u amy:MadeUp-user; printf %.9s "$DB_PASSWORD" >&2; sleep 0.02; echo "${DB_PASSWORD#?????????}" >&2; `
	client := tell + depot + ` client | while read -r l; do case $((i += 1)) in 9) echo '{"type":"info","error":"login '$DB_PASSWORD'"}';; *) echo "$l";; esac; done`
	judge := tell + `cat >/dev/null; echo '{"kind":"odd","ops":[1],"why":"it is '$PW'"}'; echo '{"verdict":"invalid"}'`
	for name, c := range map[string]struct {
		command, defect string
		flags           []string
		code            int
		says            string
	}{
		"valid":         {"run", "", nil, clitest.ExitValid, "login ***"},
		"soak":          {"hunt", "dropped-adds", []string{"--seeds", "1", "--steady", "--client", client + " # --config=testdata/passwords.env MadeUp-file"}, clitest.ExitInvalid, "lost"},
		"invalid":       {"run", "dropped-adds", nil, clitest.ExitInvalid, "lost"},
		"judged":        {"run", "", []string{"--judge", judge}, clitest.ExitInvalid, "it is ***"},
		"failed client": {"run", "", []string{"--client", tell + "read x; echo {}; read x; exit 3"}, clitest.ExitFailed, "*** *** db://app:***@db"},
		"failed judge":  {"run", "", []string{"--judge", tell + "exit 3"}, clitest.ExitFailed, "PW=***;"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j := clitest.NightlyJob{Program: clitest.Self(t), Dir: t.TempDir(), Env: []string{"DB_PASSWORD=MadeUp-inherited", "API_TOKEN=MadeUp-expanded"}}
			args := []string{c.command, "--at", clitest.DepotAt(t, depot, c.defect).Address, "--client", client, "--workload", "set", "--time-limit", "1s", "--rate", "300"}
			d := j.Run(t, append(args, c.flags...)...)
			if d.Code != c.code {
				t.Fatalf("exit code %d, want %d\n%s", d.Code, c.code, d)
			}
			original := clitest.OnlyRun(t, j.Path("runs"))
			if said := d.String() + clitest.Read(t, original, store.HistoryName); !strings.Contains(said, c.says) {
				t.Errorf("want %q in the history or in\n%s", c.says, d)
			}
			switch name {
			case "judged":
				j.CheckCopies(t, "--judge", judge)
			case "soak":
				folders, _ := filepath.Glob(j.Path("ci/upload/.hunts/*"))
				merged := clitest.Run(t, append([]string{"merge"}, folders...)...)
				merged.Want(t, clitest.ExitInvalid, "torture run --at")
				if strings.Contains(merged.String(), " replay ") {
					t.Errorf("the merge of the copy advises a replay:\n%s", merged)
				}
				j.CheckCopies(t)
			case "failed judge":
			default:
				j.CheckCopies(t)
			}
			if name == "valid" {
				clitest.Run(t, "replay", original, "--store", t.TempDir()).Want(t, clitest.ExitValid, "PW=***;")
			}
		})
	}
}

// The copy is masked even if the file with the password is gone by then.
func TestSharePasswordFile(t *testing.T) {
	short.Skip(t, "a run in real time")
	t.Parallel()
	j, file := clitest.NightlyJob{Dir: t.TempDir()}, clitest.Write(t, "word", "MadeUp-content\n")
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "")
	client := fmt.Sprintf(`tell() { cat "$2" >&2; }; tell --password-file %s; exec %s`, file, d.Client)
	d.Run(t, "--workload", "set", "--store", j.Path("runs"), "--client", client).Want(t, clitest.ExitValid)
	if err := os.Remove(file); err != nil || clitest.PasswordsIn(t, filepath.Join(clitest.OnlyRun(t, j.Path("runs")), "nodes")) == nil {
		t.Fatalf("no log of the original has the password: %v", err)
	}
	clitest.Run(t, "share", j.Path("runs"), j.Path("upload")).Want(t, clitest.ExitValid)
	if found := clitest.PasswordsIn(t, j.Path("upload")); found != nil {
		t.Errorf("the upload has %q", found)
	}
}

// Earlier revisions wrote passwords to all files of a run.
func TestShareOlderRun(t *testing.T) {
	short.Skip(t, "a run in real time")
	t.Parallel()
	j := clitest.NightlyJob{Dir: t.TempDir()}
	d := clitest.DepotAt(t, strangertest.DepotExecutable(t), "dropped-adds")
	d.Run(t, "--workload", "set", "--store", j.Path("runs"), "--client", "PW=MadeUp-old "+d.Client).Want(t, clitest.ExitInvalid)
	original := clitest.OnlyRun(t, j.Path("runs"))
	for name, change := range map[string][2]string{
		store.ManifestName: {"PW=***", "PW=MadeUp-old"}, store.ResultName: {"PW=***", "PW=MadeUp-old"}, store.LogName: {"PW=***", "PW=MadeUp-old"},
		store.ReportName: {"</h1>", "MadeUp-old</h1>"}, store.HistoryName: {`"type":"ok"`, `"type":"ok","error":"MadeUp-old"`},
	} {
		before := clitest.Read(t, original, name)
		after := strings.Replace(before, change[0], change[1], 1)
		if err := os.WriteFile(filepath.Join(original, name), []byte(after), 0o644); err != nil || after == before {
			t.Fatalf("%s is unchanged: %v", name, err)
		}
	}
	const lookalike = `{"process":1,"type":"fail","f":"put","value":{"settings":{"token":"data"},"args":["PW=data"]},"error":"MadeUp-old"}`
	inRun := filepath.Base(original) + "/"
	for name, content := range map[string]string{
		".hunts/old/shard-1-of-1-old.json": `{"settings": {"command": "--client 'PW=MadeUp-hunt ./client'"}}`,
		".hunts/old/index.html":            "MadeUp-hunt",
		".hunts/old/notes":                 "MadeUp-other",
		"anomalies/lost-1.jsonl":           lookalike,
		inRun + "judge.log":                "MadeUp-setting",
		inRun + store.ManifestName:         strings.Replace(clitest.Read(t, original, store.ManifestName), "{", `{"settings": {"DB_PASSWORD": "MadeUp-setting", "PW": "short"},`, 1),
	} {
		if err := store.Dir(j.Path("runs")).SaveFile(name, []byte(content)); err != nil {
			t.Fatal(err)
		}
	}
	clitest.Run(t, "share", j.Path("runs"), j.Path("ci/upload")).Want(t, clitest.ExitValid, "1 run and 1 hunt", "index.html is left out")
	if got := clitest.Read(t, j.Path("ci/upload/anomalies/lost-1.jsonl")); got != strings.Replace(lookalike, "MadeUp-old", "***", 1) {
		t.Errorf("the copy of a minimal history has %s", got)
	}
	if manifest := clitest.Read(t, j.Path("ci/upload"), inRun+store.ManifestName); !strings.Contains(manifest, `"PW":"***"`) {
		t.Errorf("the copy has a short secret in\n%s", manifest)
	}
	if clitest.ReadableByOthers(t, j.Path("ci/upload"), "/"+inRun+"judge.log") != clitest.ReadableByOthers(t, j.Path("ci/upload"), "/"+inRun+store.HistoryName) {
		t.Errorf("the masked log of the judge has other permissions than the history")
	}
	if found := clitest.PasswordsIn(t, j.Path("ci")); found != nil {
		t.Errorf("the upload has %q", found)
	}
	if page := clitest.Read(t, clitest.OnlyRun(t, j.Path("ci/upload")), store.ReportName); !strings.Contains(page, "lost") {
		t.Errorf("the page lacks the anomaly")
	}
	j.CheckCopies(t)
}

// A link to a run is copied, as list shows it. Any other link gets a warning.
func TestShareLinks(t *testing.T) {
	short.Skip(t, "many whole commands")
	t.Parallel()
	elsewhere, runs, upload := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "upload")
	clitest.Run(t, "share", runs, upload).Want(t, clitest.ExitValid, "has no run")
	if clitest.Exists(upload) {
		t.Error("the copy of nothing has left a folder")
	}
	clitest.Run(t, "run", "raft", "--world", "sim", "--store", elsewhere).Want(t, clitest.ExitValid)
	for name, to := range map[string]string{"linked": clitest.OnlyRun(t, elsewhere), "cycle": runs, ".broken": "absent"} {
		if err := os.Symlink(to, filepath.Join(runs, name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink("absent", filepath.Join(clitest.OnlyRun(t, elsewhere), "inner")); err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, "share", runs, upload).Want(t, clitest.ExitValid, "1 run", "cycle is left out", "broken is left out", "inner is left out")
	clitest.Run(t, "check", clitest.OnlyRun(t, upload)).Want(t, clitest.ExitValid)
}

// Compose takes the text after a $ for the name of a variable, and warns that it is not set.
func TestPasswordWithDollar(t *testing.T) {
	t.Parallel()
	file := clitest.Write(t, "compose.yaml", "services:\n  db: {image: db, expose: [1], env_file: db.env, environment: {PW: '${GIVEN:-x$Hidden1}'}}\n")
	for name, content := range map[string]string{".env": "ROOT_PASSWORD=x$Hidden2\n", "db.env": "A=1\nDB_PASSWORD=x$Hidden3\n"} {
		if err := os.WriteFile(filepath.Join(filepath.Dir(file), name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	d := clitest.Run(t, "run", "--compose", file, "--client", "true", "--dry-run")
	d.Want(t, clitest.ExitValid, "compose.yaml:2: the value of PW has a $", ".env:1: the value of ROOT_PASSWORD has a $", "db.env:2: the value of DB_PASSWORD has a $")
	if strings.Contains(d.String(), "Hidden") || d.Stderr != "" {
		t.Error(d)
	}
}

// A mistake in a command line or a compose file may be quoted with its secret.
func TestSecretsInMistakes(t *testing.T) {
	compose := func(service string) string {
		return clitest.Write(t, "compose.yaml", "services:\n  db:\n    image: db\n    ports: [1]\n    "+service+"\n")
	}
	withVariables := compose("")
	if err := os.WriteFile(filepath.Join(filepath.Dir(withVariables), ".env"), []byte(`PW="MadeUp-unclosed`), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"--compose", withVariables},
		{"--at", "postgres://app:MadeUp-at@db:5432"},
		{"--at", "app:MadeUp-login@db:5432"},
		{"--at", "db:5432", "--password=MadeUp-flag"},
		{"--at", "db:5432", "PW=MadeUp-argument"},
		{"--compose", compose("environment: {DB_PASSWORD: 'MadeUp-${dollar'}")},
		{"--compose", compose("environment: ['DB_PASSWORD=MadeUp-${dollar']")},
		{"--compose", compose(`command: server --password "MadeUp-unclosed`)},
	} {
		junit := filepath.Join(t.TempDir(), "junit.xml")
		d := clitest.Run(t, append([]string{"run", "--client", "true", "--junit", junit, "--store", t.TempDir()}, args...)...)
		if found := slices.Concat(clitest.PasswordsIn(t, filepath.Dir(junit)), clitest.MadeUp.FindAllString(d.String(), -1)); d.Code != clitest.ExitUsage || found != nil {
			t.Errorf("%q: exit code %d, and the passwords %q\n%s", args, d.Code, found, d)
		}
	}
}
