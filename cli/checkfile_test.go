package cli

import (
	"strings"
	"testing"
)

// check reads histories in other encodings than UTF-8.
func TestCheckEncodings(t *testing.T) {
	const stale = `{:process 0, :type :invoke, :f :write, :value 1}
{:process 0, :type :ok, :f :write, :value 1}
{:process 1, :type :invoke, :f :read, :value nil}
{:process 1, :type :ok, :f :read, :value 2}
`
	for _, test := range []struct{ name, file, content, want string }{
		{"UTF-16", "h.edn", "\xff\xfe" + strings.Join(strings.Split(stale, ""), "\x00") + "\x00", "read 2"},
		{"a code page", "h.edn", strings.ReplaceAll(stale, ":value 2", ":value \"\xe9\""), "h.edn: line 4 is not valid UTF-8"},
		{"a code page in JSON", "h.jsonl", `{"process":0,"type":"invoke","f":"write","value":"` + "\xe9" + `"}
{"process":0,"type":"ok","f":"write"}
{"process":1,"type":"invoke","f":"read"}
{"process":1,"type":"ok","f":"read","value":"` + "\xe8" + `"}
`, "INVALID"},
	} {
		t.Run(test.name, func(t *testing.T) {
			do(t, "check", write(t, test.file, test.content), "--checker", "linearizable", "--store", t.TempDir()).want(t, exitInvalid, test.want)
		})
	}
}
