package compose

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// A few lines can stand for gigabytes, by aliases, variables, extends or ranges of ports.
// compose-go has no limits, so this package measures a file before compose-go sees it.
const (
	valuesMax   = 30_000  // keys and values of all files, after their expansion
	growthMax   = 8 << 20 // bytes that the expansion may add to the files
	childrenMax = 5_000   // of one list or mapping
	depthMax    = 100
	marksMax    = 500_000 // line breaks, commas and brackets of one file, which bound the parser's memory
	nameMax     = 1_000   // bytes of the project's name, which is a part of many other names
	servicesMax = 200     // active ones, which are compared with each other
)

// A weight is the cost of a part of a file.
type weight struct{ values, bytes int }

func (w *weight) add(more weight) { w.values, w.bytes = w.values+more.values, w.bytes+more.bytes }

// spend adds w to the expansion so far, and reports whether that is within the limits.
func (r *reader) spend(file string, line int, w weight) bool {
	const remedy = "Use fewer or smaller aliases, variables, env_file, extends and ranges of ports"
	switch r.spent.add(w); {
	case r.spent.values > valuesMax:
		r.exceeds(file, line, "the file expands to more than %d keys and values here. %s", valuesMax, remedy)
	case r.spent.bytes > growthMax:
		r.exceeds(file, line, "the file expands by more than %d MiB here. %s", growthMax>>20, remedy)
	}
	return r.excess == nil
}

// exceeds records the first limit that is exceeded. Load then does no further work.
func (r *reader) exceeds(file string, line int, format string, args ...any) {
	if r.excess == nil {
		r.excess = fmt.Errorf("%s:%d: %s", file, line, fmt.Sprintf(format, args...))
	}
}

// checkMarks refuses a text that may have too many values to be parsed.
func (r *reader) checkMarks(file, text string) {
	line, marks := 1, 0
	for i := 0; i < len(text) && marks <= marksMax; i++ {
		switch text[i] {
		case '\n':
			line++
			fallthrough
		case ',', '[', '{':
			marks++
		case '-', '?':
			if strings.HasPrefix(text[i+1:], " ") {
				marks++
			}
		}
	}
	if marks > marksMax {
		r.exceeds(file, line, "the file has more than %d lines, commas and brackets. Mount large content from a file of its own", marksMax)
	}
}

// spendAliases spends the weight of n with its aliases expanded. use is the line of the alias that
// n is part of, or 0. open has the nodes around n.
func (r *reader) spendAliases(file string, n *yaml.Node, use int, open map[*yaml.Node]bool) {
	if n.Alias != nil {
		n, use = n.Alias, cmp.Or(use, n.Line)
	}
	w, line, children := weight{values: 1}, cmp.Or(use, n.Line), len(n.Content)
	if use > 0 {
		w.bytes = len(n.Value)
	}
	if n.Kind == yaml.MappingNode {
		children /= 2
	}
	switch {
	case open[n]: // the parser reports the cycle
		r.spend(file, line, w)
		return
	case len(open) > depthMax:
		r.exceeds(file, line, "lists and mappings are nested more than %d levels deep. Flatten them", depthMax)
	case children > childrenMax:
		r.exceeds(file, line, "a list or mapping has %d elements: want at most %d", children, childrenMax)
	}
	open[n] = true
	defer delete(open, n)
	for i := 0; r.spend(file, line, w) && i < len(n.Content); i, w = i+1, (weight{}) {
		r.spendAliases(file, n.Content[i], use, open)
	}
}

var (
	// withDefault matches the beginning of ${NAME:-default} and its kin, and an escape that may hide one.
	withDefault = regexp.MustCompile(`\{\w+:?[-+?]|\\0`)
	portRange   = regexp.MustCompile(`(\d{1,5})-(\d{1,5})`)
)

// effort returns the work of interpolating text, in bytes. compose-go reads the rest of a line
// again for each variable with a default.
func effort(text string) (bytes int) {
	const perVariable = 32
	for line := range strings.Lines(text) {
		if strings.ContainsAny(line, `$\`) && bytes <= growthMax {
			bytes += perVariable*strings.Count(line, "$") + len(line)*len(withDefault.FindAllStringIndex(line, 1+growthMax/len(line)))
		}
	}
	return bytes
}

// spendVariables spends what interpolation and compose-go add to e, and sets the weights of e and
// its parts. list is the key of the list or mapping that e is part of.
func (r *reader) spendVariables(e *entry, list string) {
	text, added := r.interpolate(e)
	more := weight{bytes: added}
	switch {
	case list == "environment" || list == "args" || e.key == "environment": // a name alone stands for its value
		env := r.scopes[e.file].env
		more.bytes += len(env[e.key]) + len(env[text])
	case list == "ports":
		if all := portRange.FindAllStringSubmatch(text, 2); all != nil {
			from, _ := strconv.Atoi(all[len(all)-1][1])
			to, _ := strconv.Atoi(all[len(all)-1][2])
			more.values = max(0, to-from)
		}
	case e.key == "command" || e.key == "entrypoint": // the time to split it into words is quadratic
		if more.bytes += len(text) / 16 * (len(text) / 16); more.bytes > growthMax {
			r.exceeds(e.file, e.line, "%s is a string of %d bytes, which is too long to split into words. Write it as a list", e.key, len(text))
		}
	}
	r.spend(e.file, e.line, more)
	e.weight = weight{1 + more.values, len(e.key) + len(e.node.Value) + more.bytes}
	for _, c := range e.children {
		if r.excess == nil {
			r.spendVariables(c, e.key)
			e.weight.add(c.weight)
		}
	}
}
