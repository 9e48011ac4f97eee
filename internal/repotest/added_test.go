package repotest

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/nemesis"
)

// What is added is to be added everywhere. What is forgotten is named here by its
// file, unless another test of it fails anyway and says so.

// The sabotage tests of cli and docker verify that the worlds enact each kind.
func TestKindsAreDocumented(t *testing.T) {
	inRoot(t)
	page := text(t, "docs/reference/faults.md")
	for _, kind := range slices.Concat(nemesis.Kinds, nemesis.RealKinds) {
		if !strings.Contains(page, "\n| `"+string(kind)+"` |") {
			t.Errorf("docs/reference/faults.md lacks a row for %s", kind)
		}
	}
}

// A checker that is declared can be named.
func TestCheckersAreListed(t *testing.T) {
	inRoot(t)
	for list, pattern := range map[string]string{"checker/all/all.go": "checker/*", "checker/pattern/pattern.go": "checker/pattern/*"} {
		all := text(t, list)
		for _, dir := range folders(t, pattern) {
			subject := filepath.Base(dir)
			declared := regexp.MustCompile(`(?m)^func (declare\w*)\(\) checker\.Declaration`).FindAllStringSubmatch(text(t, dir+"/*.go"), -1)
			own := dir + "/" + subject + ".go"
			_, listed, lists := strings.Cut(text(t, own), "func Declarations()")
			listed, _, _ = strings.Cut(listed, "\n}")
			if (lists || len(declared) > 0) && !strings.Contains(all, subject+".Declarations()") {
				t.Errorf("%s does not list the checkers of %s", list, dir)
			}
			for _, d := range declared {
				if !strings.Contains(listed, d[1]+"()") {
					t.Errorf("Declarations in %s lacks %s", own, d[1])
				}
			}
		}
	}
}

// A target is one that the command line has, and people are told of it.
func TestTargetsAreListed(t *testing.T) {
	inRoot(t)
	all, page := text(t, "targets/all/all.go"), text(t, "docs/reference/simulator.md")
	for _, dir := range folders(t, "targets/*") {
		name := filepath.Base(dir)
		if _, err := os.Stat(dir + "/target.go"); err != nil {
			continue
		}
		declaration := text(t, dir+"/target.go")
		pkg := regexp.MustCompile(`(?m)^package (\w+)`).FindStringSubmatch(declaration)[1] // 2pc is not a name in Go
		for _, v := range regexp.MustCompile(`(?m)^var ([A-Z]\w*) = target`).FindAllStringSubmatch(declaration, -1) {
			if !strings.Contains(all, "\t"+pkg+"."+v[1]+",") {
				t.Errorf("targets/all/all.go does not list %s.%s", pkg, v[1])
			}
			shown := name
			if v[1] != "Target" { // one of several, as shard-range is
				shown += "-" + strings.ToLower(v[1])
			}
			if !strings.Contains(page, "\n| `"+shown+"` |") {
				t.Errorf("docs/reference/simulator.md lacks a row for %s", shown)
			}
		}
	}
}

// text is that of the files which fit pattern, but for tests.
func text(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	var all strings.Builder
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		b, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all.Write(b)
	}
	return all.String()
}

// folders are those that fit pattern.
func folders(t *testing.T, pattern string) []string {
	t.Helper()
	all, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(all, func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || !info.IsDir()
	})
}
