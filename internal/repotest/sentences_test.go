package repotest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// searchesSentence matches a call that searches or splits a reason, or a piece of advice.
var searchesSentence = regexp.MustCompile(`(?:strings\.(?:Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|Index|Split|SplitSeq|Replace|ReplaceAll)|\.MatchString)\([\w.\[\]]*(?:\.Why|[aA]dvice(?:\[\w+\])?)[,)]`)

// layoutOnly has the files that look into a sentence, but only to lay it out.
var layoutOnly = map[string]string{
	"report/text.go": "a heading does not repeat the key with which the sentence begins",
}

func TestLawNoCodeReadsSentences(t *testing.T) {
	inRoot(t)
	for _, p := range packages(t) {
		if under(p.path, "internal/testaid") || strings.HasSuffix(p.path, "test") {
			continue
		}
		for _, name := range p.GoFiles {
			src, err := os.ReadFile(filepath.Join(p.Dir, name))
			if err != nil {
				t.Fatal(err)
			}
			allowed := 0
			if layoutOnly[p.path+"/"+name] != "" {
				allowed = 1
			}
			if calls := searchesSentence.FindAll(src, -1); len(calls) != allowed {
				t.Errorf("%s/%s has %q, want %d such calls: read a code, a kind or a fact instead", p.path, name, calls, allowed)
			}
		}
	}
}
