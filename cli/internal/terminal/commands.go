package terminal

// A commandGuard keeps a CI runner from taking output for a command. GitHub Actions obeys a line that
// begins with "::" after any blanks, and "##[" anywhere in a line.
//
// Text from outside can reach the start of a line by its own line breaks, or because a long line is
// folded. So the guard watches the output itself. Its zero value is at the start of a line.
type commandGuard struct {
	column int     // number of bytes since the first one of the line that is no blank
	last   [2]byte // the latest bytes
}

// defuse returns text with the last character of each such marker escaped as in JSON. The markers
// can only be in a string there, so JSON keeps its meaning.
func (g *commandGuard) defuse(text []byte) []byte {
	var safe []byte
	copied := 0
	for i, c := range text {
		if c == ':' && g.column == 1 && g.last[1] == ':' || c == '[' && g.last == [2]byte{'#', '#'} {
			safe, copied = appendEscaped(append(safe, text[copied:i]...), rune(c)), i+1
		}
		if c == '\n' {
			g.column = 0
		} else if g.column > 0 || c != ' ' && c != '\t' {
			g.column++
		}
		g.last = [2]byte{g.last[1], c}
	}
	if safe == nil {
		return text
	}
	return append(safe, text[copied:]...)
}
