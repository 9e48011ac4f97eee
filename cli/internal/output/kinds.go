package output

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"regexp"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/histories"
)

// A Kind is a kind of output. It is recognized by the beginning of a file, and never by the file's name.
type Kind struct {
	name    string         // for "the file is not …"
	head    *regexp.Regexp // matches the files of this kind
	unless  *regexp.Regexp // matches files that only look like it; may be nil
	streams bool           // it may go to a pipe or a terminal
	appends bool           // it is appended to the file of EnvSummary
}

// Parts of the first op in the histories that torture writes.
const (
	jsonOp      = `(?:\[\n)?\{"index":0,"time":-?\d+,"process":`
	ednOp       = `\{:index 0, :time -?\d+, `
	generatedOp = `(?:` + jsonOp + `\d+,"type":"invoke"|` + ednOp + `:type :invoke, :process \d+,).*` + histories.OpsMark
	// A run pads its mark with spaces, and an export does not.
	recordedOp = `.*"` + histories.OpsMark + `":\S+ +\}\n`
)

// The kinds of outputs.
var (
	JUnit = &Kind{name: "a JUnit file of torture", streams: true,
		head: regexp.MustCompile(`^<\?xml .*\n<testsuites name="torture `)}
	Summary = &Kind{name: "a summary of torture", streams: true, appends: true,
		head: regexp.MustCompile(`^### [A-Z]+: torture `)}
	Tables = &Kind{name: "a page that bench has written", streams: true, appends: true,
		head: regexp.MustCompile(`^# What the patterns cost\n`)}
	Page   = &Kind{name: "an HTML report of torture", streams: true, head: pageHead}
	Report = &Kind{name: Page.name, head: pageHead}
	Result = &Kind{name: "a result that check has written",
		head: regexp.MustCompile(`^\{\n  "checker": .*\n  "verdict": |^\{\n  "verdict": `)}
	Drawing = &Kind{name: "a drawing of torture",
		head: regexp.MustCompile(`^digraph ".*" \{\n\tnode \[shape=box\]\n|(?is:^\s*<!doctype html>.{0,200}<head>\n<meta http-equiv="Content-Security-Policy" content="default-src 'none'; )`)}
	// Folder is a folder of new files. Older files in it might have secrets, so it must be missing or empty.
	Folder = &Kind{}
	// A recorded history cannot be made again, so neither of these kinds has it.
	Converted = &Kind{name: "a history that convert or gen has written",
		head:   regexp.MustCompile(`^(?:` + jsonOp + `|` + ednOp + `:process |\[\n\]\n$|` + generatedOp + `)`),
		unless: regexp.MustCompile(`^` + recordedOp)}
	Generated = &Kind{name: "a history that gen has written",
		head: regexp.MustCompile(`^` + generatedOp), unless: regexp.MustCompile(`^(?:\[\n)?.*(?:,"node":"|, :node ")`)}
)

var pageHead = regexp.MustCompile(`(?is)^<!doctype html>.{0,900}"Content-Security-Policy" content="default-src &#39;none&#39;; [a-z]+-src &#39;sha256-`)

// headSize is the number of bytes that decide the kind of a file. They hold the first op of a history.
const headSize = 256 << 10

// Has reports whether content is of the kind k.
func (k *Kind) Has(content []byte) bool {
	return k.head.Match(content) && (k.unless == nil || !k.unless.Match(content))
}

// matches reports whether the regular file at path is empty or of the kind k. It may be compressed.
func (k *Kind) matches(path string) bool {
	head, err := headOf(path)
	return err == nil && (len(bytes.TrimSpace(head)) == 0 && len(head) < headSize || k.Has(head))
}

// headOf returns up to headSize bytes of a file's text.
func headOf(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	packed := bufio.NewReader(f)
	var text io.Reader = packed
	magic, _ := packed.Peek(2) // a shorter file is not compressed
	switch string(magic) {
	case "\x1f\x8b":
		text, err = gzip.NewReader(packed)
	case "\x28\xb5":
		text, err = zstd.NewReader(packed, zstd.WithDecoderConcurrency(1)) // which starts no goroutine
	}
	if err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(text, headSize))
}
