package cli

import (
	_ "embed"
	"strings"

	"github.com/spf13/cobra"

	"github.com/torture-harness/torture/cli/internal/help"
)

// limitsText has a paragraph for each area: its name, and lines with a value, a tab and the limit.
// go test ./docs -rewrite generates it.
//
//go:embed limits.txt
var limitsText string

func limitsTopic() *cobra.Command {
	long := "Input beyond a limit is refused, unless its line says otherwise."
	for area := range strings.SplitSeq(strings.TrimSpace(limitsText), "\n\n") {
		lines := strings.Split(area, "\n")
		var rows []help.Row
		for _, line := range lines[1:] {
			value, limit, _ := strings.Cut(line, "\t")
			rows = append(rows, help.Row{value, limit})
		}
		long += "\n\n" + strings.ToUpper(lines[0]) + "\n" + help.Table(rows...)
	}
	return topic("limits", "Limits on files, flags, compose files, logs and results", long)
}
