package store

import (
	"bytes"
	"encoding/binary"
	"regexp"
	"strings"

	"github.com/torture-harness/torture/histories/internal/plume"
)

// Advice on files that torture does not read.
const (
	unpackIt     = ": unpack it, and pass the history inside"
	recompressIt = ", which torture does not support: unpack it, or use gzip, bzip2 or zstd"
	passEDN      = ": pass the history.edn in the same folder"
	notRead      = ", which torture does not read. "
	rewriteOps   = `Write each op as a line such as {"process":1,"type":"invoke","f":"write","value":7}, in the order of the events`
	rewriteTxns  = `Write each transaction as a line such as {"process":1,"type":"ok","f":"txn","value":[["w",7,21],["r",7,21]]}, with its session as the process, and pass --compact`
	ednOp        = `{:process 1, :type :invoke, :f :write, :value 7}`
)

// magics are the first bytes of files that are not histories, with their kind and advice.
var magics = []struct{ magic, what string }{
	{"PK\x03\x04", "a zip archive" + unpackIt},
	{"7z\xbc\xaf\x27\x1c", "a 7z archive" + unpackIt},
	{"Rar!\x1a\x07", "a RAR archive" + unpackIt},
	{"\xfd7zXZ\x00", "compressed by xz" + recompressIt},
	{"\x04\x22\x4d\x18", "compressed by lz4" + recompressIt},
	{"JEPSEN", "Jepsen's binary format: pass the history.edn or history.edn.gz in the same folder"},
	{"SQLite format 3\x00", "a database of SQLite" + notRead + rewriteOps},
	{"PAR1", "a Parquet file" + notRead + rewriteOps},
	{"version https://git-lfs.", "a pointer of Git LFS: fetch the history with git lfs pull"},
}

// texts are the beginnings of text files that are not histories, with their kind and advice. The
// first match counts.
var texts = []struct {
	pattern *regexp.Regexp
	what    string
}{
	{regexp.MustCompile(`^INFO\s+jepsen\.util\s+-\s+\S+\s+:(invoke|ok|fail|info)\s`),
		"a log of Jepsen in the form of Porcupine's test data" + notRead + "Pass Jepsen's history.edn if you have it, or write each line as an op such as " + ednOp},
	{regexp.MustCompile(`^[^\n]*\s:(invoke|ok|fail|info)[ \t]+:|(?m)^[^\n]*\b(INFO|WARN|ERROR|DEBUG)\b[^\n]*\b(jepsen|maelstrom)[. ]`),
		"a log of Jepsen (history.txt, jepsen.log), in which long values are cut" + passEDN},
	{regexp.MustCompile(`(?i)^<(!doctype html|html)`),
		"an HTML page, such as a report or a drawing of Porcupine: pass the history from which it was made"},
	{regexp.MustCompile(`^([^\n,]*,){2}[^\n]*\n([^\n,]*,){2}|^([^\n\t]*\t){2}[^\n]*\n([^\n\t]*\t){2}|^([^\n;]*;){2}[^\n]*\n([^\n;]*;){2}`),
		"a table, as in CSV" + notRead + rewriteOps},
}

// vectorOp matches a first op such as [0 :invoke :read nil], which may be within a list of ops.
var vectorOp = regexp.MustCompile(`^[\[(]?\s*\[(\d+|:nemesis),?\s+:(invoke|ok|fail|info)\b`)

// notPlainText matches the beginning of a text with a NUL beside each character, or whose first line ends in a carriage return alone.
var notPlainText = regexp.MustCompile(`^\x00?[\t-~]\x00[\t-~]\x00|^[^\n\x00]*\r[^\r\n\x00]`)

// unsupported recognises files that are not histories, by their name and their first bytes. It
// returns the kind of file and advice for the user, or "".
func unsupported(name string, head []byte) string {
	for _, m := range magics {
		if bytes.HasPrefix(head, []byte(m.magic)) {
			return m.what
		}
	}
	if len(head) > 262 && string(head[257:262]) == "ustar" {
		return "a tar archive" + unpackIt
	}
	if isDbcop(head) {
		return "a binary history of dbcop" + notRead + rewriteTxns
	}
	text := bytes.TrimLeft(head, " \t\r\n")
	if vectorOp.Match(text) {
		return "a history of early Knossos, with a vector for each op" + notRead + "Write each op as a map such as " + ednOp
	}
	if notPlainText.Match(head) {
		return "not plain text: save it as UTF-8, with LF or CRLF at the ends of lines"
	}
	if mayBeHistory(text) || plume.Begins(text) {
		return ""
	}
	switch {
	case text[0] == fressianMap || strings.HasSuffix(plainName(name), ".fressian"):
		return "in Fressian, as Jepsen's test.fressian is" + passEDN
	case isCobra(head):
		return "a binary log of Cobra" + notRead + rewriteTxns
	case bytes.IndexByte(text, 0) >= 0:
		return "" // a binary file of an unknown kind, in which the parser names the first wrong byte
	}
	for _, t := range texts {
		if t.pattern.Match(text) {
			return t.what
		}
	}
	return ""
}

// mayBeHistory reports whether a text without leading white space begins like JSON or EDN with
// ops. A power loss may also leave an empty file, or NULs.
func mayBeHistory(text []byte) bool {
	return len(bytes.Trim(text, "\x00")) == 0 || strings.IndexByte("{[(#;,", text[0]) >= 0
}

// fressianMap is the code with which a map begins in Fressian. No text in UTF-8 has this byte.
const fressianMap = 0xc0

// isCobra reports whether head begins like the log of a session in Cobra. That is S with the 8
// bytes of a transaction's id, and then a read, a write or the commit.
func isCobra(head []byte) bool {
	return len(head) > 9 && head[0] == 'S' && strings.IndexByte("RWC", head[9]) >= 0 && bytes.IndexByte(head, 0) >= 0
}

// isDbcop reports whether head begins like a history of dbcop. That is an id, four counts and the
// length of a description, each a small number of 8 bytes in little-endian order.
func isDbcop(head []byte) bool {
	const numbers = 6
	if len(head) < 8*numbers {
		return false
	}
	for i := range numbers {
		if binary.LittleEndian.Uint64(head[8*i:]) >= 1<<32 {
			return false
		}
	}
	sessions := binary.LittleEndian.Uint64(head[8:])
	return sessions > 0
}
