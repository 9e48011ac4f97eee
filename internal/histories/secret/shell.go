package secret

import (
	"regexp"
	"sort"
	"strings"
)

// joinedLines returns text with spaces in place of each escaped line break, so that all offsets stay the same.
var joinedLines = strings.NewReplacer("\\\r\n", "   ", "\\\n", "  ").Replace

// shellWord matches a word of a shell, or the rest of one.
var shellWord = regexp.MustCompile(`^(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\;&|<>()])+`)

// A command is the text of a shell command.
type command struct {
	text   string
	quotes [][2]int // the offsets of each opening quote and of its closing one
}

func parse(text string) command {
	c, opening := command{text: text}, -1
	for i := 0; i < len(text); i++ {
		switch b := text[i]; {
		case opening >= 0 && b == text[opening]:
			c.quotes, opening = append(c.quotes, [2]int{opening, i}), -1
		case opening < 0 && (b == '\'' || b == '"'):
			opening = i
		case b == '\\' && (opening < 0 || text[opening] == '"'):
			i++
		}
	}
	return c
}

// secretAt returns the span of the secret that begins at from, after a context that begins at context.
//
// Quotes that open within the context enclose the secret, as in curl -u 'user:a b'. Earlier ones enclose a
// command or a list of settings, as in 'password=x host=db', and the secret is one word of these.
func (c command) secretAt(context, from int) span {
	rest := c.text[from:]
	i := sort.Search(len(c.quotes), func(i int) bool { return c.quotes[i][1] > from })
	if i < len(c.quotes) && c.quotes[i][0] < from {
		if c.quotes[i][0] > context {
			return span{context, from, c.quotes[i][1]}
		}
		rest = c.text[from:c.quotes[i][1]]
	}
	return span{context, from, from + len(shellWord.FindString(rest))}
}

// unquoted returns the value of a word of a shell.
func unquoted(word string) string {
	var value strings.Builder
	var quote byte
	for i := 0; i < len(word); i++ {
		switch c := word[i]; {
		case c == quote:
			quote = 0
		case quote == 0 && strings.HasPrefix(word[i:], "$'"): // drops the $ of Bash's $'…', whose escapes are not decoded
		case quote == 0 && (c == '\'' || c == '"'):
			quote = c
		case c == '\\' && quote != '\'' && i+1 < len(word):
			i++
			value.WriteByte(word[i])
		default:
			value.WriteByte(c)
		}
	}
	return value.String()
}
