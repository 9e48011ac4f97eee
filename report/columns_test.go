package report

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
)

func TestKeysOfTransactionsAreLimited(t *testing.T) {
	c, long := newColumns(pageValue), strings.Repeat("k", keysSize/10)
	for i := range 13 {
		c.add(event{keys: fmt.Sprint(long, i)})
	}
	if c.keysCut != 3 || len(c.keys.numbers) != 10 {
		t.Errorf("%d transactions have their keys, and %d lack them", len(c.keys.numbers), c.keysCut)
	}
}

func TestValuesSurviveAForgetfulDictionary(t *testing.T) {
	c := newColumns(pageValue).value
	var want []string
	for i := range rememberedMax + 10 {
		want = append(want, fmt.Sprint(i), fmt.Sprint(i/2))
	}
	for _, text := range want {
		c.add(text, Plain)
	}
	if len(c.numbers) >= rememberedMax {
		t.Errorf("the dictionary remembers %d texts", len(c.numbers))
	}
	texts, codes, newest := strings.Split(string(c.lines), "\n"), c.codes, -1
	for i, text := range want { // as readTexts in ui/data.js
		code, size := binary.Uvarint(codes)
		codes = codes[size:]
		if code == codeNew {
			newest, code = newest+1, codeOld
		}
		if got := texts[newest-int(code-codeOld)]; got != text {
			t.Fatalf("text %d is %s, want %s", i, got, text)
		}
	}
}
