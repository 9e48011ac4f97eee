package jsonl

import (
	"bytes"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/base/jsontext"
)

// parser is the scan.Parser for JSON.
type parser struct {
	*histories.Batch
	max   int
	lines bool   // each op has a line of its own
	array bool   // a comma follows each op
	buf   []byte // ops of several lines, each on one line
}

func (p *parser) Parse(text []byte) int {
	p.Reset()
	if p.lines {
		return p.parseLines(text)
	}
	return p.parseValues(text)
}

func (p *parser) parseLines(text []byte) (parsed int) {
	for n := 0; ; n++ {
		k := bytes.IndexByte(text[parsed:], '\n')
		if k < 0 || k > p.max {
			return parsed
		}
		if line := text[parsed : parsed+k]; jsontext.SkipSpace(line, 0) < k && !p.Batch.Parse(n, line) {
			return parsed
		}
		parsed += k + 1
	}
}

func (p *parser) parseValues(text []byte) (parsed int) {
	p.buf = p.buf[:0]
	for n, counted := 0, 0; ; {
		from := jsontext.SkipSpace(text, parsed)
		end, err := jsontext.SkipValue(text, from, 0)
		if err != nil || end-from > p.max {
			return parsed
		}
		next := jsontext.SkipSpace(text, end)
		if p.array {
			if next == len(text) || text[next] != ',' {
				return parsed
			}
			next = jsontext.SkipSpace(text, next+1)
		}
		n, counted = n+bytes.Count(text[counted:from], []byte("\n")), from
		start := len(p.buf)
		if p.buf = jsontext.AppendRaw(p.buf, text[from:end]); !p.Batch.Parse(n, p.buf[start:]) {
			return parsed
		}
		parsed = next
	}
}
