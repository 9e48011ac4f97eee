//go:build unix

package externaltest

import (
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// TestServiceAtTheEnd runs a generator of reads and writes against clients in the shell. These change
// their ways with the first final operation, of which later processes learn by the file $END.
func TestServiceAtTheEnd(t *testing.T) {
	short.Skip(t, "runs in real time")
	const (
		final    = `*'"f":"final"'*) echo '[]'`
		writes   = `;; *) echo '{"f":"book"}';;`
		approves = `! grep canary && echo '{"verdict":"valid","checked":["my rule"]}'`
	)
	for name, c := range map[string]struct {
		generator string
		book      string // sets $error for a request book
		exit      int
		says      string
	}{
		"no write succeeds":        {final + writes, `[ -e $END ] && error=read-only`, clitest.ExitUnknown, "book requests (read-only)"},
		"a client stays cut off":   {final + writes, `[ -e $END ] && [ $old ] && error=closed`, clitest.ExitValid, "availability at the end of the run (operations of type book succeeded)"},
		"a usual refusal prevails": {final + writes, `if [ -e $END ] || [ $((n % 4)) = 0 ]; then error=taken; fi`, clitest.ExitValid, "my rule"},
		"the generator has ended":  {final + "; exit" + writes, `:`, clitest.ExitValid, "no request followed the final operations"},
	} {
		t.Run(name, func(t *testing.T) {
			client := "END=" + t.TempDir() + `/end; [ -e $END ] || old=1; n=0
				while read -r line; do
					error= n=$((n + 1))
					case $line in *'"final":true'*) : >$END;; *'"book"'*) ` + c.book + `;; esac
					if [ $error ]; then echo '{"type":"fail","error":"'$error'"}'; else echo '{"type":"ok"}'; fi
				done`
			got := clitest.Depot{Address: loopback(t).Addr().String(), Client: client}.Run(t, "--generator", scripted(c.generator), "--judge", approves,
				"--clients", "8", "--recovery", "100ms", "--timeout", "150ms", "--json")
			got.Want(t, c.exit, c.says)
		})
	}
}
