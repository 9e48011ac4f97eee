package layout

import (
	"io"
	"strings"
	"testing"
)

func TestWideTableContinuesBelow(t *testing.T) {
	const cells = "target\tpromises\tms\trecovery\nraft\tyes\t12.5\t–\nchain\tno result, since it failed\n"
	for width, want := range map[int]string{
		40: "target  promises  ms    recovery\nraft    yes       12.5  –\nchain   no result, since it failed\n",
		22: "target  promises  ms\nraft    yes       12.5\nchain   no result,\n        since it\n        failed\n\ntarget  recovery\nraft    –\n",
	} {
		var out strings.Builder
		table := NewTable(&Screen{Out: &out, Width: width})
		io.WriteString(table, cells)
		if err := table.Flush(); err != nil || out.String() != want {
			t.Errorf("%d columns: %v\n%s\nwant\n%s", width, err, &out, want)
		}
	}
}
