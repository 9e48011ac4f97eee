package repotest

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// Each importable package is either listed for users, or has a comment that warns them off.
func TestPackagesNameTheirAudience(t *testing.T) {
	inRoot(t)
	table := regexp.MustCompile(`(?s)## Packages for users.*?\n## `).FindString(text(t, "docs/reference/library.md"))
	for _, p := range importable(t) {
		dir := strings.TrimSuffix(strings.TrimPrefix(p.Path()+"/", module), "/")
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		listed := strings.Contains(table, "`"+cmp.Or(dir, "torture")+"`") || strings.HasPrefix(dir, "checker/")
		warns := slices.ContainsFunc(files, func(file string) bool { return strings.Contains(text(t, file), "not meant for users.\npackage ") })
		if listed == warns {
			t.Errorf(`%s: either list it in docs/reference/library.md, or end its comment with "not meant for users."`, p.Path())
		}
	}
}
