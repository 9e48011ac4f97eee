package repotest

import (
	"path/filepath"
	"strings"
	"testing"
)

const (
	readmeLinesMax = 110
	firstScreen    = 24 // lines
)

// The README stays short, and its first screen has two commands: one runs torture, and
// one its tests.
func TestReadmeIsShort(t *testing.T) {
	inRoot(t)
	lines := strings.Split(strings.TrimSuffix(text(t, "README.md"), "\n"), "\n")
	if len(lines) > readmeLinesMax {
		t.Errorf("README.md has %d lines, more than %d: move details to a page under docs", len(lines), readmeLinesMax)
	}
	var commands []string
	inCode := false
	for _, line := range lines[:firstScreen] {
		if strings.HasPrefix(line, "```") {
			inCode = !inCode
		} else if inCode {
			command, _, _ := strings.Cut(line, "#")
			commands = append(commands, strings.TrimSpace(command))
		}
	}
	if got, want := strings.Join(commands, "; "), "make run; make test"; got != want {
		t.Errorf("the first screen of README.md has the commands %q, want %q", got, want)
	}
}

// The README links to the index, and to every page of the manual. TestIndex of package docs covers the others.
func TestReadmeListsPages(t *testing.T) {
	inRoot(t)
	pages, err := filepath.Glob("docs/manual/*.md")
	if err != nil || len(pages) == 0 {
		t.Fatalf("%d pages, %v", len(pages), err)
	}
	for _, page := range append(pages, "docs/README.md") {
		if !strings.Contains(text(t, "README.md"), "]("+filepath.ToSlash(page)+")") {
			t.Errorf("README.md lacks a link to %s", page)
		}
	}
}
