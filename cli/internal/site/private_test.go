package site

import "testing"

func TestPrivateFiles(t *testing.T) {
	for name, want := range map[string]bool{
		"a/system.json": true, "a/SYSTEM.JSON": true, "a/Files/1f": true, "a/client/x.py": true, "a/nodes/n1/disk.tar.zst": true, ".hunts/h/.incoming-1/a/nodes/n1/log": true,
		"a/run.json": false, "a/nodes/n1/log": false, ".hunts/h/index.html": false,
	} {
		if isPrivate(name) != want {
			t.Errorf("isPrivate(%s) is not %v", name, want)
		}
	}
}
