package layout

import "strings"

// A Conclusion is the last lines of a command on a terminal, which stay in view after a long result.
type Conclusion struct {
	Verdict  string // in capitals; "" if the command has none
	Subject  string // the run, file or seeds that the verdict is about
	Sentence string // the reason for the verdict; "" if there is no conclusion
	Next     string // the command to run next
}

// Text returns c in colours for a terminal of the given width, after an empty line.
func (c Conclusion) Text(width int) string {
	if c.Sentence == "" {
		return ""
	}
	colour := "1;33"
	switch c.Verdict {
	case "VALID":
		colour = "1;32"
	case "INVALID":
		colour = "1;31"
	}
	lead := ""
	if c.Verdict != "" {
		lead = "\x1b[" + colour + "m" + c.Verdict + "\x1b[0m  "
	}
	sentence := c.Sentence
	if !strings.HasSuffix(sentence, ".") && !strings.HasSuffix(sentence, "…") {
		sentence += "."
	}
	return "\n" + Hang(lead, c.Subject, Width(lead), width) + "\n" + Hang("", sentence, 0, width) + "\n" +
		"\x1b[2mnext   \x1b[0m \x1b[1m" + c.Next + "\x1b[0m\n"
}
