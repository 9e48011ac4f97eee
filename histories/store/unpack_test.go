package store

import (
	"bytes"
	"compress/gzip"
	"encoding/hex"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/klauspost/compress/zstd"
	"github.com/torture-harness/torture/histories"
)

const (
	oneJSON = `{"process":0,"type":"invoke","f":"read"}` + "\n"
	oneEDN  = "{:process 0, :type :invoke, :f :read}\n"
)

func gzipped(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := z.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func zstandard(t *testing.T, text string) string {
	t.Helper()
	z, err := zstd.NewWriter(nil)
	if err != nil {
		t.Fatal(err)
	}
	return string(z.EncodeAll([]byte(text), nil))
}

// oneBzip2 is oneJSON, compressed by bzip2, in hexadecimal digits.
const oneBzip2 = "425a6839314159265359f75261d3000013d9800010100440102f29dd2a20002220d00d0c87a851a32068d3234162bb4ea1f04b5ce0eaaa6db8b429b1f848a8b88f808fc5dc914e14243dd49874c0"

const byteOrderMark = "\ufeff"

// utf16Of converts an ASCII text to UTF-16.
func utf16Of(text string, big bool) string {
	var b []byte
	for _, u := range utf16.Encode([]rune(text)) {
		if big {
			b = append(b, byte(u>>8), byte(u))
		} else {
			b = append(b, byte(u), byte(u>>8))
		}
	}
	return string(b)
}

// The result does not depend on the compression, the encoding and the name of a file.
func TestUnpack(t *testing.T) {
	bz, err := hex.DecodeString(oneBzip2)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		file, content string
		compressed    bool
	}{
		{"h.jsonl", oneJSON, false},
		{"h.jsonl", byteOrderMark + oneJSON, false},
		{"h.edn", byteOrderMark + oneEDN, false},
		{"h.jsonl.gz", gzipped(t, oneJSON), true},
		{"h.edn.gz", gzipped(t, oneEDN), true},
		{"h.edn", gzipped(t, byteOrderMark+oneEDN), true},
		{"h", gzipped(t, oneEDN), true},
		{"h.jsonl.gz", gzipped(t, oneJSON[:10]) + gzipped(t, oneJSON[10:]), true},
		{"h.jsonl.zst", zstandard(t, oneJSON), true},
		{"h", zstandard(t, oneEDN), true},
		{"h.jsonl.bz2", string(bz), true},
		{"h", string(bz), true},
		{"h.jsonl", "\xff\xfe" + utf16Of(oneJSON, false), false},
		{"h.edn", "\xfe\xff" + utf16Of(oneEDN, true), false},
		{"h.edn.gz", gzipped(t, "\xff\xfe"+utf16Of(oneEDN, false)), true},
		// The content has precedence over the name.
		{"h.jsonl", oneEDN, false},
		{"h.json", "[" + oneEDN + "]", false},
		{"h.json", "; a comment\n" + oneEDN, false},
		{"h.edn", oneJSON, false},
		{"h.txt", oneEDN, false},
	} {
		h, info, err := Read(strings.NewReader(c.content), c.file, histories.ReadOptions{})
		if err != nil || h.Len() != 1 || h.F(0) != "read" || info.Compressed != c.compressed {
			t.Errorf("%s %.40q: %d ops, %+v, %v", c.file, c.content, h.Len(), info, err)
		}
	}
}

// An error about a file that is not a history names its kind, and the file to use instead.
func TestUnsupported(t *testing.T) {
	for _, c := range []struct{ name, content, want string }{
		{"zip", "PK\x03\x04xxxxxxx", "it is a zip archive: unpack it"},
		{"tar", strings.Repeat("\x00", 257) + "ustar\x00", "it is a tar archive: unpack it"},
		{"xz", "\xfd7zXZ\x00xx", "it is compressed by xz"},
		{"Jepsen's binary", "JEPSEN\x00\x00", "pass the history.edn or history.edn.gz in the same folder"},
		{"history.txt", "0\t:invoke\t:write\t5\n", "it is a log of Jepsen"},
		{"history.txt from the nemesis", ":nemesis\t:info\t:start\tnil\n", "pass the history.edn in the same folder"},
		{"jepsen.log", "2024-05-05 12:00:00,123{GMT}\tINFO\t[jepsen worker 1] jepsen.util: 0\t:invoke\t:read\tnil\n", "it is a log of Jepsen"},
		{"jepsen.log from its start", "2026-01-02 03:04:05,678{GMT}\tINFO\t[jepsen test runner] jepsen.core: Test version 1\nlein run\n", "(history.txt, jepsen.log)"},
		{"Porcupine", "INFO  jepsen.util - 2\t:invoke\t:cas\t[1 4]\n", "Porcupine's test data, which torture does not read. Pass"},
		{"vectors", "([2 :invoke :read nil]\n", "a history of early Knossos"},
		{"Fressian", "\xc0\xed\xca\xf7\xcd\xde", "it is in Fressian"},
		{"Cobra", "S\x00\x00\x00\x00\x00\x10\x00\x01W\x00\x00", "a binary log of Cobra"},
		{"dbcop", "{" + strings.Repeat("\x00\x00\x00\x00\x00\x00\x00\x03", 6), "a binary history of dbcop"},
		{"CSV", byteOrderMark + "process,type,f\r\n0,invoke,read\r\n", "a table, as in CSV"},
		{"CSV with tabs", "client\top\tstart\n0\tget\t17\n", "a table, as in CSV"},
		{"UTF-16 without a mark", utf16Of(oneEDN, false), "save it as UTF-8"},
		{"the same, big-endian", utf16Of(oneJSON, true), "save it as UTF-8"},
		{"CR", "; a comment\r" + oneEDN, "with LF or CRLF"},
		{"HTML", "<!DOCTYPE html>\n", "an HTML page"},
		{"Git LFS", "version https://git-lfs.github.com/spec/v1\n", "git lfs pull"},
		{"tar with gzip", gzipped(t, strings.Repeat("a", 257)+"ustar\x00"), "a tar archive"},
	} {
		_, _, err := Read(strings.NewReader(c.content), "h.edn", histories.ReadOptions{})
		if err == nil || !strings.HasPrefix(strings.Replace(err.Error(), "h.edn:1:", "h.edn:", 1), "read h.edn: ") || !strings.Contains(strings.Replace(err.Error(), "h.edn:1:", "h.edn:", 1), c.want) {
			t.Errorf("%s: got %v, want %s", c.name, err, c.want)
		}
	}
	for _, c := range []struct{ content, want string }{
		{`{"name":"demo","history":[]}`, "h.json:1: it is a test map of Jepsen, not an op. Pass Jepsen's history.edn"},
		{`{:name "demo", :history []}`, "h.json:1: it is a test map of Jepsen, not an op. Pass Jepsen's history.edn"},
		{"{:name \"demo\",\n:nodes [\"n1\"]}", "h.json:1: it is a test map of Jepsen, not an op. Pass the history.edn in the same folder"},
		{"{:process 0 :type :invoke :f :read}\n{:process 0 :type :ok :f :read :value \"\xe9\"}", "h.json:2: this op is not valid UTF-8: save the file as UTF-8"},
		{`{:valid? true}`, "h.json:1: it is a result of Jepsen's checkers"},
		{`[{"ClientId":0,"Input":{"Op":1},"Call":5,"Output":null,"Return":9}]`, "h.json:1: it is an operation or an event of Porcupine"},
		{`{"params":{"id":0},"info":"","data":[[]]}`, "h.json:1: it is a history of dbcop"},
		{`{"src":"c1","dest":"n1","body":{}}`, "h.json:1: it is a message between nodes of Maelstrom"},
		{`{"version":1,"verdict":"valid"}`, "h.json:1: it is torture's result.json or run.json"},
	} {
		_, _, err := Read(strings.NewReader(c.content), "h.json", histories.ReadOptions{})
		if err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %s", c.content, err, c.want)
		}
	}
}

func TestDamagedGzip(t *testing.T) {
	whole := gzipped(t, strings.Repeat(oneJSON, 100))
	for _, content := range []string{whole[:len(whole)/2], whole[:5], whole[:len(whole)-8] + "\x00\x00\x00\x00\x00\x00\x00\x00"} {
		if _, _, err := Read(strings.NewReader(content), "h.jsonl.gz", histories.ReadOptions{}); err == nil || !strings.Contains(err.Error(), "h.jsonl.gz") {
			t.Errorf("%d of %d bytes: got %v", len(content), len(whole), err)
		}
	}
}
