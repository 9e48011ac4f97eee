package scan

import (
	"strconv"
	"strings"
	"testing"
)

// convert converts numbers with blanks between them, as a codec would. It returns the number
// of elements that it had to parse.
func convert(c *Lists, key, text string) (json string, parsed int) {
	i, known := c.Begin([]byte(key), []byte(text))
	for json = string(known); text[i] != ']'; parsed++ {
		if json != "" {
			json, i = json+", ", i+1
		}
		end := i + strings.IndexAny(text[i:], " ]")
		json, i = json+text[i:end], end
		c.Element(i, len(json))
	}
	c.End([]byte(text), []byte(json))
	return json, parsed
}

func TestListsSpareWork(t *testing.T) {
	long := strings.Repeat("100 101 102 103 104 ", 20)
	var c Lists
	for _, step := range []struct {
		key, text string
		parsed    int
	}{
		{"1", long + "1]", 101}, {"1", long + "1]", 0}, {"2", long + "1]", 101}, {"1", long + "12]", 1}, {"1", long + "1 2 3]", 3},
		{"1", long + "1 2 3] 4]", 0}, {"1", "100 101 102]", 1}, {"1", "]", 0}, {"1", long + "1 2]", 1}, {"1", "7 " + long + "1]", 102},
		{"1", "7 " + long + "1]", 0},
	} {
		elements, _, _ := strings.Cut(step.text, "]")
		if json, parsed := convert(&c, step.key, step.text); json != strings.ReplaceAll(elements, " ", ", ") || parsed != step.parsed {
			t.Errorf("%s: got %s after parsing %d elements, want %d", step.text, json, parsed, step.parsed)
		}
	}
}

func TestListsAdaptToManyKeys(t *testing.T) {
	const keys, length = 300, 50
	var c Lists
	parsed := 0
	for range 8 {
		parsed = 0
		for k := range keys {
			key := strconv.Itoa(1000 + k)
			_, n := convert(&c, key, strings.Repeat(key+" ", length-1)+"0]")
			parsed += n
		}
	}
	if parsed > 0 {
		t.Errorf("%d elements were parsed again", parsed)
	}
}
