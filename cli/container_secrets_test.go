//go:build unix

package cli

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/torture-harness/torture/cli/internal/kube/pod"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/testaid/registrytest"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
	"github.com/torture-harness/torture/run/conduct"
)

// secretProject has a password in each place of a compose project. Its node logs all but the one in a mounted file.
const secretProject = `-- .env --
FROM_FILE_PASSWORD=MadeUp-dotenv
UNUSED_PASSWORD=MadeUp-unused
-- db.env --
API_TOKEN=MadeUp-envfile
-- token --
MadeUp-secret
-- notes.txt --
MadeUp-mounted
-- compose.yaml --
services:
  db:
    image: IMAGE
    command: ["-defect=${DEFECT_PASSWORD:-}", -tell=/token, node, --password, MadeUp-command, $FROM_FILE_PASSWORD, $FROM_SHELL_PASSWORD]
    environment: {DB_PASSWORD: MadeUp-environment, URL: "db://app:MadeUp-url@db", ADMIN_PASSWORD: postgres}
    env_file: db.env
    secrets: [{source: token, target: /token}]
    volumes: [".:/app"]
    stop_grace_period: 1s
secrets: {token: {file: token}}
`

func TestContainerSecrets(t *testing.T) {
	engine(t)
	program, err := static()
	if err != nil {
		t.Fatal(err)
	}
	executable, image := strangertest.Build(t)
	project := t.TempDir()
	for _, f := range txtar.Parse([]byte(strings.Replace(secretProject, "IMAGE", image, 1))).Files {
		if err := os.WriteFile(filepath.Join(project, f.Name), f.Data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	newJob := func(env ...string) nightlyJob {
		return nightlyJob{program, t.TempDir(), append(env, "FROM_SHELL_PASSWORD=MadeUp-shell")}
	}
	common := []string{"--client", "PW=MadeUp-client " + executable + " client", "--workload", "set", "--nemesis", "none", "--time-limit", "1s", "--recovery", "1s", "--rate", "200"}
	composed := append([]string{"--compose", project}, common...)
	ofImage := slices.Concat([]string{"--image", image, "--nodes", "1", "--env", "DB_PASSWORD=MadeUp-env"}, common, []string{"--", "-tell=/dev/null", "node", "--password=MadeUp-argument"})

	t.Run("valid", func(t *testing.T) {
		j := newJob()
		d := j.run(t, slices.Concat([]string{"run", "--json"}, composed)...)
		skipIfLate(t, decode[conduct.Outcome](t, d))
		d.want(t, exitValid)
		j.checkCopies(t)
		original := onlyRun(t, j.path("runs"))
		log := read(t, onlyRun(t, j.path("ci/upload")), "nodes/n1/log")
		if told := madeUp.FindAllString(read(t, original, "nodes/n1/log"), -1); len(told) != 7 || !strings.Contains(log, "ADMIN_PASSWORD=***") {
			t.Errorf("the node has logged %q, and the copy of its log is\n%s", told, log)
		}
		// The replay has no variables, and its nodes get the same passwords.
		replays := t.TempDir()
		start(t, program, nil, "replay", original, "--store", replays).wait(t).want(t, exitValid)
		if log := read(t, onlyRun(t, replays), "nodes/n1/log"); len(madeUp.FindAllString(log, -1)) != 7 {
			t.Errorf("the replayed node has logged\n%s", log)
		}
		if found := passwordsIn(t, filepath.Join(onlyRun(t, replays), store.ReportName)); found != nil {
			t.Errorf("the page of the replay has %q", found)
		}
	})
	// The pattern matches only the password, so the anomaly would vanish if masking came first.
	t.Run("invalid hunt", func(t *testing.T) {
		j := newJob()
		j.run(t, slices.Concat([]string{"hunt", "--seeds", "1", "--steady", "--keep-going", "--fatal-log", `M\w+-(secret|dotenv)`}, composed)...).want(t, exitInvalid, "log-pattern")
		j.checkCopies(t)
	})
	t.Run("failed", func(t *testing.T) {
		newJob("DEFECT_PASSWORD=MadeUp-defect").run(t, append([]string{"run"}, composed...)...).want(t, exitFailed, `unknown defect "***"`)
	})
	t.Run("hunt of an image", func(t *testing.T) {
		j := newJob()
		j.run(t, append([]string{"hunt", "--seeds", "1", "--steady"}, ofImage...)...)
		pages, _ := filepath.Glob(j.path("ci/upload/.hunts/*/index.html"))
		if len(pages) != 1 || !strings.Contains(read(t, pages[0]), "--password=***") {
			t.Errorf("want the page of the hunt with its command: %v", pages)
		}
	})
	t.Run("pushed image", func(t *testing.T) {
		registry := registrytest.Start(t)
		for password, flags := range map[string][]string{"MadeUp-mounted": composed, "MadeUp-argument": ofImage} {
			temporary := t.TempDir()
			j := newJob("PATH=", "TMPDIR="+temporary) // without kubectl, so that no cluster gets the Secret
			args := append([]string{"hunt", "--on", "kubernetes", "--registry", "http://" + registry.Address + "/hunts", "--print-job", "--store", j.path("runs")}, flags...)
			d := start(t, program, j.env, args...).wait(t)
			d.want(t, exitValid, "secretName: torture-", "kubectl create --filename")
			if found := slices.Concat(passwordsIn(t, registry.Storage), madeUp.FindAllString(d.String(), -1)); found != nil {
				t.Errorf("the image or the manifest has %q", found)
			}
			files, _ := filepath.Glob(filepath.Join(temporary, "*-secret-*.json"))
			if len(files) != 1 || readableByOthers(t, "", files[0]) || !strings.Contains(filesOfSecret(t, files[0]), password) {
				t.Errorf("want a private Secret with %s: %v", password, files)
			}
		}

		// Only the environment shows that this file has a secret.
		noise := make([]byte, 2*pod.SecretMax)
		rand.Read(noise)
		large := write(t, "large.bin", string(noise)+"MadeUp-compiled")
		j := newJob("PATH=", "TMPDIR="+t.TempDir(), "BUILD_TOKEN=MadeUp-compiled")
		start(t, program, j.env, "hunt", "--on", "kubernetes", "--registry", "http://"+registry.Address+"/hunts", "--print-job", "--store", j.path("runs"),
			"--image", image, "--client", executable+" client "+large).wait(t).want(t, exitFailed, "large.bin contains a secret", "BUILD_TOKEN")
		if found := passwordsIn(t, registry.Storage); found != nil {
			t.Errorf("the image has %q", found)
		}
	})
}

// filesOfSecret returns the contents of all files in the manifest of a hunt's Secret.
func filesOfSecret(t *testing.T, manifest string) string {
	var secret struct{ Data map[string][]byte }
	if err := json.Unmarshal([]byte(read(t, manifest)), &secret); err != nil {
		t.Fatal(err)
	}
	packed := secret.Data[pod.SecretKey]
	archive, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, f := range archive.File {
		content, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(&all, content)
	}
	return all.String()
}
