package docs

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// The budget of the documents. Words are counted as by wc -w.
const (
	writtenPagesMax   = 45
	writtenWordsMax   = 50_000
	generatedWordsMax = 58_104
)

// A size is the amount of text in some pages.
type size struct{ pages, words int }

func (s size) plus(other size) size { return size{s.pages + other.pages, s.words + other.words} }

// TestBudget keeps the manual short. With -v, it prints the size of each folder.
func TestBudget(t *testing.T) {
	var written, generated size
	sizes := folderSizes(t, os.DirFS(".."))
	for _, folder := range slices.Sorted(maps.Keys(sizes)) {
		s := sizes[folder]
		t.Logf("%-24s %3d pages %7s words", folder, s.pages, amount(int64(s.words), false))
		if folder == path.Join("docs", generatedDir) {
			generated = s
		} else {
			written = written.plus(s)
		}
	}
	t.Logf("%-24s %3d pages %7s words", "all written pages", written.pages, amount(int64(written.words), false))
	if written.pages > writtenPagesMax || written.words > writtenWordsMax {
		t.Errorf("%d written pages have %d words, want at most %d and %d: cut what changes no action of a user",
			written.pages, written.words, writtenPagesMax, writtenWordsMax)
	}
	if generated.words > generatedWordsMax {
		t.Errorf("the generated pages have %d words, want at most %d: remove repetitions", generated.words, generatedWordsMax)
	}
}

// folderSizes returns the size of the documents in each folder of the project: the root, docs, and those below docs.
func folderSizes(t *testing.T, project fs.FS) map[string]size {
	sizes := map[string]size{}
	for _, file := range sources(t, project) {
		folder := path.Dir(file)
		if path.Ext(file) == ".md" && (folder == "." || strings.HasPrefix(file, "docs/")) {
			sizes[folder] = sizes[folder].plus(size{1, len(strings.Fields(read(t, project, file)))})
		}
	}
	return sizes
}
