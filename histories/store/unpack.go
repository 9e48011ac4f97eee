package store

import (
	"bufio"
	"bytes"
	"cmp"
	"compress/bzip2"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/torture-harness/torture/histories/internal/plume"
)

// unpack returns the text of a file as UTF-8. It unpacks compressed files, and follows a
// byte order mark. If the file is of a known kind that is not
// supported, such as zip, the error names the kind. name is the file's name for error
// messages, and l.Ratio limits the unpacked size. The caller must call done after
// reading.
func unpack(r io.Reader, name string, l Limits) (in *bufio.Reader, compressed bool, done func(), err error) {
	packed := &counter{r: r}
	in, done = bufio.NewReaderSize(packed, textBuffer), func() {}
	head, _ := in.Peek(4)
	for _, c := range compressions {
		if !bytes.HasPrefix(head, []byte(c.magic)) {
			continue
		}
		unpacked, err := c.open(in)
		if err != nil {
			return in, true, done, fmt.Errorf("read %s: %w", name, err)
		}
		if closer, ok := unpacked.(interface{ Close() }); ok {
			done = closer.Close
		}
		bounded := &unpackedReader{counter: counter{r: unpacked}, packed: packed, ratio: cmp.Or(l.Ratio, RatioDefault)}
		in, compressed = bufio.NewReaderSize(bounded, textBuffer), true
		break
	}
	in = bufio.NewReaderSize(transform.NewReader(in, unicode.BOMOverride(transform.Nop)), textBuffer)
	head, _ = in.Peek(4 << 10)
	if what := unsupported(name, head); what != "" {
		done()
		if at := bytes.IndexAny(head, "[("); at >= 0 && vectorOp.Match(head[at:]) { // EDN, so a line is at fault
			name += fmt.Sprintf(":%d", 1+bytes.Count(head[:at], []byte("\n")))
		}
		return in, compressed, func() {}, fmt.Errorf("read %s: it is %s", name, what)
	}
	return in, compressed, done, nil
}

const textBuffer = 64 << 10

// compressions are the supported compressions, with the bytes at the beginning of their
// files. WriteFile supports zstd and gzip only.
var compressions = []struct {
	magic string
	open  func(io.Reader) (io.Reader, error)
}{
	{"\x28\xb5\x2f\xfd", func(r io.Reader) (io.Reader, error) {
		return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(zstdWindow))
	}},
	{"\x1f\x8b", func(r io.Reader) (io.Reader, error) { return gzip.NewReader(r) }},
	{"BZh", func(r io.Reader) (io.Reader, error) { return bzip2.NewReader(r), nil }},
}

// suffixes are the suffixes of compressed files.
var suffixes = []string{".zst", ".gz", ".bz2"}

// plainName returns name without the suffix for its compression.
func plainName(name string) string {
	for _, s := range suffixes {
		if plain, ok := strings.CutSuffix(name, s); ok {
			return plain
		}
	}
	return name
}

// formatOf returns the format of a file: jsonl, edn or text. If the first bytes fit both JSON
// and EDN, the suffix of its name decides.
func formatOf(name string, in *bufio.Reader) string {
	head, _ := in.Peek(4 << 10)
	if plume.Begins(head) {
		return "text"
	}
	rest := bytes.TrimLeft(head, " \t\r\n")
	if len(rest) > 0 && rest[0] == '[' {
		rest = bytes.TrimLeft(rest[1:], " \t\r\n")
	}
	named := ""
	switch name = plainName(name); {
	case strings.HasSuffix(name, ".jsonl"), strings.HasSuffix(name, ".json"):
		named = "jsonl"
	case strings.HasSuffix(name, ".edn"):
		named = "edn"
	}
	switch {
	case len(rest) == 0:
	case rest[0] == '{':
		switch member := bytes.TrimLeft(rest[1:], " \t\r\n"); {
		case len(member) == 0:
		case bytes.IndexByte([]byte(":#;"), member[0]) >= 0:
			return "edn"
		case member[0] == '"' && (named == "" || jsonMember.Match(member)):
			return "jsonl"
		case named == "":
			return "edn"
		}
	case bytes.IndexByte([]byte("(;#"), rest[0]) >= 0:
		return "edn"
	case named == "":
		return "edn"
	}
	if named == "" {
		return "jsonl"
	}
	return named
}

// jsonMember matches the first member of an object that is certainly JSON, such as "a":1.
// A member such as "a":true can be EDN as well, with the keyword :true after the string
// "a".
var jsonMember = regexp.MustCompile(`^"[^"\\]*":[^\pL]`)
