package store

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/torture-harness/torture/histories"
)

func TestTextOfPlume(t *testing.T) {
	const text = `w(7,0,0,0)
w(8,0,2,0)
r(7,0,1,1)
r(7, 21, 2, 5)
w(7,21,1,1)

w(8,3,2,-1)
r(8,9,2,-1)
w(8,3,2,-1)
w(8,4,2,-1)
w(9,0,-1,-1)
w(8,4,2,1)
w(7,22,2,5)`
	const want = `1 ok [["r",7,null],["w",7,21]]
2 ok [["r",7,21],["w",7,22]]
2 fail [["w",8,3]]
2 ok [["w",8,4]]
`
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	z.Write([]byte(text))
	z.Close()
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	for form, content := range map[string]string{
		"plain": text, "gzip": packed.String(), "UTF-16": wide,
		"Windows": byteOrderMark + "\r\n" + strings.ReplaceAll(text, "\n", "\r\n") + "\r\n",
	} {
		h, info, err := Read(strings.NewReader(content), "history.edn", histories.ReadOptions{})
		if err != nil || info.Format != "text" {
			t.Fatalf("%s: format %q, error %v", form, info.Format, err)
		}
		got := ""
		for _, op := range h.All() {
			got += fmt.Sprintf("%s %s %s\n", op.Process, op.Type, op.Value)
		}
		if got != want {
			t.Errorf("%s: got\n%swant\n%s", form, got, want)
		}
	}
}

func TestErrorsInTextOfPlume(t *testing.T) {
	for line, want := range map[string]string{
		"w(1,2,3":                       `h.txt:3: got "w(1,2,3", want r(key,value,session,txn) or w(`,
		"w(1,2,3,4,5)":                  `h.txt:3: got "w(1,2,3,4,5)", want r(`,
		"x(1,2,3,4)":                    `h.txt:3: got "x(1,2,3,4)", want r(`,
		"r(1,a,3,4)":                    `h.txt:3: field value: got "a", want a whole number`,
		"r(99999999999999999999,1,3,4)": "h.txt:3: field key: ",
		"w(1,0,3,4)":                    "h.txt:3: it writes 0 to key 1, but 0 is the initial value",
		"w(2,0,3,4)\nr(1,1,3,4)":        "h.txt:4: transaction 4 has written 0",
		"w(2,0,1,4)":                    "h.txt:3: it writes 0 to key 2, but 0 is the initial value",
		"w(1,1,3,4)":                    "h.txt:3: it writes 1 to key 1 again",
		"w(1,2,\x00\x00":                "h.txt:3: the line ends in a NUL byte",
	} {
		_, _, err := Read(strings.NewReader("w(1,1,1,1)\n\n"+line), "h.txt", histories.ReadOptions{})
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", line, err, want)
		}
	}
}
