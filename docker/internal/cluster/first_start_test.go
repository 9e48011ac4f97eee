package cluster

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestReapedChild(t *testing.T) {
	for stats, want := range map[string]bool{
		"1 (server) S 0 1 1 0 -1 4194560 900 0 3 0\n":                                           false,
		"1 (a) 7 (b) S 0 1 1 0 -1 4194560 900 0 3 0\n":                                          false,
		"1 (server) S 0 1 1 0 -1 4194560 900 85 0 0\n":                                          true,
		"1 (init) S 0 1 1 0 -1 4194560 90 0 0 0\n7 (server) S 1 7 1 0 -1 4194560 900 85 0 0\n":  true,
		"1 (server) S 0 1 1 0 -1 4194560 90 0 0 0\n12 (sh) S 0 12 12 0 -1 4194560 900 85 0 0\n": false,
	} {
		if got := reapedChild(stats); got != want {
			t.Errorf("%q: got %v", stats, got)
		}
	}
}

func TestRedirectsToFile(t *testing.T) {
	for script, want := range map[string]bool{
		"exec server":                         false,
		"exec server 2>&1":                    false,
		"exec server > /dev/null 2>&-":        false,
		"echo 1 >/data/id; exec server":       true,
		"exec server 2>&1 >> /data/log":       true,
		"echo 1 > /dev/shm/id && exec server": true,
	} {
		if got := redirectsToFile([]string{"sh", "-ec", script}); got != want {
			t.Errorf("%q: got %v", script, got)
		}
	}
	if redirectsToFile([]string{"server", "--user", ">password"}) {
		t.Error("an argument outside a script counts as a redirection")
	}
}

func TestRedirectionInAScriptFile(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"entrypoint": "#!/usr/bin/env bash\necho 1 > /data/id\nexec server",
		"init.sh":    "echo 1 > /data/id; exec server\n",
		"plain":      "#!/bin/sh -e\n# a -> b\nexec server 2>&1\n",
		"server.py":  "#!/usr/bin/env python3\nassert 2 > 1\n",
	} {
		err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o755)
		if err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir)
	t.Chdir(dir)
	for command, want := range map[string]bool{
		"entrypoint server": true, "sh init.sh": true, "sh -c exec " + dir + "/entrypoint": true,
		"./plain": false, "python3 server.py": false, "server --flag": false,
	} {
		words := scriptsOf([]string{command})
		scripts, err := exec.Command(words[0], words[1:]...).Output()
		if got := hasRedirection(string(scripts)); err != nil || got != want {
			t.Errorf("%s: got %t and %v from %q", command, got, err, scripts)
		}
	}
}
