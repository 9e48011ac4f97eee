//go:build unix

package containertest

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

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/hunt/kube/pod"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/registrytest"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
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
	clitest.Engine(t)
	program, err := clitest.Static()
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
	newJob := func(env ...string) clitest.NightlyJob {
		return clitest.NightlyJob{Program: program, Dir: t.TempDir(), Env: append(env, "FROM_SHELL_PASSWORD=MadeUp-shell")}
	}
	common := []string{"--client", "PW=MadeUp-client " + executable + " client", "--workload", "set", "--nemesis", "none", "--time-limit", "1s", "--recovery", "1s", "--rate", "200"}
	composed := append([]string{"--compose", project}, common...)
	ofImage := slices.Concat([]string{"--image", image, "--nodes", "1", "--env", "DB_PASSWORD=MadeUp-env"}, common, []string{"--", "-tell=/dev/null", "node", "--password=MadeUp-argument"})

	t.Run("valid", func(t *testing.T) {
		j := newJob()
		d := j.Run(t, slices.Concat([]string{"run", "--json"}, composed)...)
		skipIfLate(t, clitest.Decode[conduct.Outcome](t, d))
		d.Want(t, clitest.ExitValid)
		j.CheckCopies(t)
		original := clitest.OnlyRun(t, j.Path("runs"))
		log := clitest.Read(t, clitest.OnlyRun(t, j.Path("ci/upload")), "nodes/n1/log")
		if told := clitest.MadeUp.FindAllString(clitest.Read(t, original, "nodes/n1/log"), -1); len(told) != 7 || !strings.Contains(log, "ADMIN_PASSWORD=***") {
			t.Errorf("the node has logged %q, and the copy of its log is\n%s", told, log)
		}
		// The replay has no variables, and its nodes get the same passwords.
		replays := t.TempDir()
		clitest.Start(t, program, nil, "replay", original, "--store", replays).Wait(t).Want(t, clitest.ExitValid)
		if log := clitest.Read(t, clitest.OnlyRun(t, replays), "nodes/n1/log"); len(clitest.MadeUp.FindAllString(log, -1)) != 7 {
			t.Errorf("the replayed node has logged\n%s", log)
		}
		if found := clitest.PasswordsIn(t, filepath.Join(clitest.OnlyRun(t, replays), store.ReportName)); found != nil {
			t.Errorf("the page of the replay has %q", found)
		}
	})
	// The pattern matches only the password, so the anomaly would vanish if masking came first.
	t.Run("invalid hunt", func(t *testing.T) {
		j := newJob()
		j.Run(t, slices.Concat([]string{"hunt", "--seeds", "1", "--steady", "--keep-going", "--fatal-log", `M\w+-(secret|dotenv)`}, composed)...).Want(t, clitest.ExitInvalid, "log-pattern")
		j.CheckCopies(t)
	})
	t.Run("failed", func(t *testing.T) {
		newJob("DEFECT_PASSWORD=MadeUp-defect").Run(t, append([]string{"run"}, composed...)...).Want(t, clitest.ExitFailed, `unknown defect "***"`)
	})
	t.Run("hunt of an image", func(t *testing.T) {
		j := newJob()
		j.Run(t, append([]string{"hunt", "--seeds", "1", "--steady"}, ofImage...)...)
		pages, _ := filepath.Glob(j.Path("ci/upload/.hunts/*/index.html"))
		if len(pages) != 1 || !strings.Contains(clitest.Read(t, pages[0]), "--password=***") {
			t.Errorf("want the page of the hunt with its command: %v", pages)
		}
	})
	t.Run("pushed image", func(t *testing.T) {
		registry := registrytest.Start(t)
		for password, flags := range map[string][]string{"MadeUp-mounted": composed, "MadeUp-argument": ofImage} {
			temporary := t.TempDir()
			j := newJob("PATH=", "TMPDIR="+temporary) // without kubectl, so that no cluster gets the Secret
			args := append([]string{"hunt", "--on", "kubernetes", "--registry", "http://" + registry.Address + "/hunts", "--print-job", "--store", j.Path("runs")}, flags...)
			d := clitest.Start(t, program, j.Env, args...).Wait(t)
			d.Want(t, clitest.ExitValid, "secretName: torture-", "kubectl create --filename")
			if found := slices.Concat(clitest.PasswordsIn(t, registry.Storage), clitest.MadeUp.FindAllString(d.String(), -1)); found != nil {
				t.Errorf("the image or the manifest has %q", found)
			}
			files, _ := filepath.Glob(filepath.Join(temporary, "*-secret-*.json"))
			if len(files) != 1 || clitest.ReadableByOthers(t, "", files[0]) || !strings.Contains(filesOfSecret(t, files[0]), password) {
				t.Errorf("want a private Secret with %s: %v", password, files)
			}
		}

		// Only the environment shows that this file has a secret.
		noise := make([]byte, 2*pod.SecretMax)
		rand.Read(noise)
		large := clitest.Write(t, "large.bin", string(noise)+"MadeUp-compiled")
		j := newJob("PATH=", "TMPDIR="+t.TempDir(), "BUILD_TOKEN=MadeUp-compiled")
		clitest.Start(t, program, j.Env, "hunt", "--on", "kubernetes", "--registry", "http://"+registry.Address+"/hunts", "--print-job", "--store", j.Path("runs"),
			"--image", image, "--client", executable+" client "+large).Wait(t).Want(t, clitest.ExitFailed, "large.bin contains a secret", "BUILD_TOKEN")
		if found := clitest.PasswordsIn(t, registry.Storage); found != nil {
			t.Errorf("the image has %q", found)
		}
	})
}

// filesOfSecret returns the contents of all files in the manifest of a hunt's Secret.
func filesOfSecret(t *testing.T, manifest string) string {
	var secret struct{ Data map[string][]byte }
	if err := json.Unmarshal([]byte(clitest.Read(t, manifest)), &secret); err != nil {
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
