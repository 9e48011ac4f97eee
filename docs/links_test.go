package docs

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	// link matches a link within the project: a path, an anchor or both.
	link = regexp.MustCompile(`\]\(([^):#]*)(?:#([^)]+))?\)`)
	// mention matches the path of a document from the project's root, unless it is part of a URL.
	mention = regexp.MustCompile(`(?:^|[^\w/])(?:\.\./)*(docs/[\w/-]+\.(?:md|png))(?:#([\w-]+))?`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
)

// TestLinks follows the links of all documents, and the paths of documents in all other files.
func TestLinks(t *testing.T) {
	for _, broken := range brokenLinks(t, os.DirFS("..")) {
		t.Error(broken)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	const dir = "docs/" // apart from the names, so that TestLinks does not follow them
	got := brokenLinks(t, fstest.MapFS{
		dir + "a/b.md": {Data: []byte("# A `b`\n# A b\n```\n# c\n[x](no.md)\n```\n[x](#a-b-1) [x](../../main.go) [x](#c) [x](d.md)")},
		"main.go":      {Data: []byte("// " + dir + "a/b.md#a-b, " + dir + "b.md, https://example.com/" + dir + "c.md")},
	})
	want := []string{
		dir + "a/b.md: " + dir + "a/b.md has no heading #c",
		dir + "a/b.md: " + dir + "a/d.md does not exist",
		"main.go: " + dir + "b.md does not exist",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestIndex requires that the index links to every page.
func TestIndex(t *testing.T) {
	docs := os.DirFS(".")
	listed := map[string]bool{"README.md": true}
	for _, l := range link.FindAllStringSubmatch(prose(read(t, docs, "README.md")), -1) {
		listed[l[1]] = true
	}
	for _, file := range sources(t, docs) {
		if path.Ext(file) == ".md" && !listed[file] {
			t.Errorf("docs/README.md lacks a link to %s", file)
		}
	}
}

// brokenLinks returns a message for each reference to a file or heading that the project lacks.
func brokenLinks(t *testing.T, project fs.FS) (broken []string) {
	anchorsOf := map[string][]string{}
	follow := func(from, to, fragment string) {
		if _, err := fs.Stat(project, to); err != nil {
			broken = append(broken, fmt.Sprintf("%s: %s does not exist", from, to))
			return
		}
		if fragment == "" {
			return
		}
		if anchorsOf[to] == nil {
			anchorsOf[to] = anchors(read(t, project, to))
		}
		if !slices.Contains(anchorsOf[to], fragment) {
			broken = append(broken, fmt.Sprintf("%s: %s has no heading #%s", from, to, fragment))
		}
	}
	for _, file := range sources(t, project) {
		text := read(t, project, file)
		for line := range strings.Lines(text) {
			if !strings.Contains(line, "docs/") { // much faster than the pattern
				continue
			}
			for _, m := range mention.FindAllStringSubmatch(line, -1) {
				follow(file, m[1], m[2])
			}
		}
		if path.Ext(file) != ".md" || strings.Contains(file, "testdata/") {
			continue
		}
		for _, l := range link.FindAllStringSubmatch(prose(text), -1) {
			to := file
			if l[1] != "" {
				to = path.Join(path.Dir(file), l[1])
			}
			follow(file, to, l[2])
		}
	}
	return broken
}

// notSources are the folders of git, of builds, of runs, and of the output of released revisions.
var notSources = []string{".git", "dist", "runs", "released"}

// sourceMax is the size above which a file is taken for an executable or for data.
const sourceMax = 1 << 20

// sources returns the paths of the files that may refer to a document.
func sources(t *testing.T, project fs.FS) (files []string) {
	err := fs.WalkDir(project, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && slices.Contains(notSources, entry.Name()) && file != "internal/run" {
			return fs.SkipDir
		}
		info, err := entry.Info()
		if err == nil && info.Mode().IsRegular() && info.Size() <= sourceMax {
			files = append(files, file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func read(t *testing.T, project fs.FS, file string) string {
	t.Helper()
	text, err := fs.ReadFile(project, file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// prose returns a document without its code blocks.
func prose(document string) string {
	var text strings.Builder
	for i, part := range strings.Split(document, "```") {
		if i%2 == 0 {
			text.WriteString(part)
		}
	}
	return text.String()
}

// anchors returns the anchors of a document's headings. A repeated heading gets a number, as on GitHub.
func anchors(document string) (all []string) {
	seen := map[string]int{}
	for _, h := range heading.FindAllStringSubmatch(prose(document), -1) {
		name := anchor(h[1])
		if seen[name] == 0 {
			all = append(all, name)
		} else {
			all = append(all, fmt.Sprintf("%s-%d", name, seen[name]))
		}
		seen[name]++
	}
	return all
}
