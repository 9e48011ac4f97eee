package trust

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/report"
)

// Lines describes r for a terminal. It masks secrets and escapes control characters. It shortens nothing, since
// the end of a long command may be its harmful part.
func (r Request) Lines() (lines []string) {
	if len(r.facts) == 0 {
		return nil
	}
	type row struct{ part, field, value string }
	var rows []row
	owners, secrets, hides := map[row][]string{}, r.secrets(), false
	for _, f := range r.facts {
		if f.Value == "{}" || f.Owner != "" && f.Field == "name" {
			continue
		}
		shown := row{f.Part, f.Field, readable(f.Value, secrets)}
		hides = hides || shown.value != readable(f.Value, nil)
		if owners[shown] == nil {
			rows = append(rows, shown)
		}
		owners[shown] = append(owners[shown], f.Owner) // replicas share most rows
	}
	for _, shown := range rows {
		label := slices.DeleteFunc([]string{shown.part, strings.Join(owners[shown], ","), shown.field}, func(word string) bool { return word == "" })
		line := strings.Join(label, " ") + ": " + cmp.Or(shown.value, "none")
		lines = append(lines, report.Plain(line, len(line)))
	}
	if hides { // the run's author decides what counts as a secret
		lines = append(lines, "each "+secret.Mask+" looks like a secret, but could be a command: read it in the run's system.json or run.json")
	}
	return lines
}

// readable returns a JSON value without secrets, which may be nil. A string loses its quotes, and a
// list of strings becomes the words of a shell.
func readable(value string, secrets *secret.Set) string {
	var text string
	var words []string
	switch {
	case json.Unmarshal([]byte(value), &text) == nil:
		return secrets.Command(text)
	case json.Unmarshal([]byte(value), &words) == nil:
		for i, word := range words {
			words[i] = shell.Word(secrets.Command(word))
		}
		return secrets.Command(strings.Join(words, " "))
	}
	return string(secrets.Strings([]byte(value), secrets.Command))
}
