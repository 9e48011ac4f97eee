package runlog

import (
	"io"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/ansi"
	"github.com/torture-harness/torture/internal/system/envsecret"
)

// Limits of Tail.
const (
	tailBytes = 64 << 10 // read from the end of the file
	tailLines = 10
	lineMax   = 400 // bytes of a line
	framesMax = 2   // successive lines of a stack trace
)

// Tail returns the last lines of a log in the node's folder, without colours, empty lines and the secrets that
// secret.Set.Log finds by itself. It
// shortens stack traces, which would otherwise displace the error before them. It returns nil if
// the log is empty or cannot be read.
func Tail(dir store.Dir, node, name string) (lines []string) {
	f, err := dir.OpenNode(node, name)
	if err != nil {
		return nil
	}
	defer f.Close()
	_, _ = f.Seek(-tailBytes, io.SeekEnd) // a shorter file is read from its start
	text, _ := io.ReadAll(io.LimitReader(f, tailBytes))
	all := strings.FieldsFunc(string(ansi.Strip(text)), func(r rune) bool { return r == '\n' || r == '\r' })
	frames := 0
	for i, line := range all {
		if frames++; !inTrace(all[i:]) {
			frames = 0
		}
		line = envsecret.Set().Log(line)
		if len(line) > lineMax {
			line = line[:lineMax] + "…"
		}
		switch last := i == len(all)-1; {
		case strings.TrimSpace(line) == "":
		case frames <= framesMax, last: // some programs indent their last words
			lines = append(lines, strings.ToValidUTF8(line, "?"))
		case frames == framesMax+1:
			lines = append(lines, "  …")
		}
	}
	return lines[max(0, len(lines)-tailLines):]
}

// inTrace reports whether the first of lines belongs to a stack trace. Java, Python and JavaScript
// indent their frames. Go indents only the source position that follows each function.
func inTrace(lines []string) bool {
	indented := lines[0][0] == ' ' || lines[0][0] == '\t'
	return indented || len(lines) > 1 && strings.HasPrefix(lines[1], "\t") && strings.Contains(lines[1], ".go:")
}

// Quote returns the path and the Tail of a log in the node's folder, after a line break. It returns
// "" if the log is empty.
func Quote(dir store.Dir, node, name string) string {
	lines := Tail(dir, node, name)
	if len(lines) == 0 {
		return ""
	}
	return "\n" + dir.NodePath(node, name) + " ends with:\n  " + strings.Join(lines, "\n  ")
}
