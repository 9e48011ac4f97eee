package help

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestPage(t *testing.T) {
	root := &cobra.Command{Use: "tool"}
	root.PersistentFlags().BoolP("verbose", "v", false, "write a log")
	Group(root, "Flags of all commands", "verbose")
	cmd := &cobra.Command{
		Use:     "brew KIND",
		Long:    "The tool brews\ntea, as tool brew --help says.\n  kept   as it is\n\nSee also: tool brew.",
		Example: "  tool brew green  # for one\n  tool brew black --cups 2  # for two",
	}
	root.AddCommand(cmd)
	cmd.Flags().Int("cups", 1, "number of cups")
	cmd.Flags().Bool("milk", true, "add milk")
	cmd.Flags().String("log", "", strings.Repeat("word ", 20))
	Group(cmd, "Main flags", "log=FILE missing cups")
	want := `The tool brews tea, as ./t brew --help says.
  kept   as it is

Usage:
  ./t brew KIND [flags]

Examples:
  ./t brew green           # for one
  ./t brew black --cups 2  # for two

Main flags:
  --log FILE      word word word word word word word word word word word word word word word word
                  word word word word
  --cups N        number of cups (default 1)

Flags:
  --milk[=false]  add milk (default true)

Flags of all commands:
  -v, --verbose   write a log

See also: ./t brew.
`
	if got := Page(cmd, "./t"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// A long example continues in the next line, as a shell reads it.
func TestLongExample(t *testing.T) {
	first := "  tool brew --kind " + strings.Repeat("x", 70)
	want := "  # strong\n" + first + " \\\n      --minutes 1000000"
	if got := limit(Width).examples(first + " --minutes 1000000  # strong"); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// So does a long command in a description.
func TestLongCommand(t *testing.T) {
	first := "  tool brew --kind " + strings.Repeat("x", 70)
	if got, want := limit(Width).reflow(first+" --minutes 1000000"), first+" \\\n      --minutes 1000000"; got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// Tables and lists in a description were wrapped at Width. A narrow page wraps them anew.
func TestNarrowPage(t *testing.T) {
	cmd := &cobra.Command{Use: "tool", Long: Table(Row{"green", strings.Repeat("leaf ", 20)}, Row{"black", "strong"}) + "\n\n" + List(slices.Repeat([]string{"oolong"}, 14))}
	want := `  green  leaf leaf leaf leaf leaf leaf leaf leaf leaf leaf
         leaf leaf leaf leaf leaf leaf leaf leaf leaf leaf
  black  strong

  oolong, oolong, oolong, oolong, oolong, oolong, oolong,
  oolong, oolong, oolong, oolong, oolong, oolong, oolong

`
	if got := PageWithin(60, cmd, "tool"); !strings.HasPrefix(got, want) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}
