package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/internal/testaid/short"
)

// TestDocumentedCommands executes a script with the command lines of the documents. Beside the commands of
// TestScripts, that script has one more:
//
//	fields FILE    requires that the JSON on stdout has each field in FILE, such as manifest.seed
//
// $TESTDATA is the folder testdata. $ADDRESS is a port on loopback that accepts connections, for --at.
//
// A failure shows the fields that are there.
func TestDocumentedCommands(t *testing.T) {
	short.Skip(t, "the documented command lines")
	t.Parallel()
	params := scriptParams(t, clitest.Self(t))
	params.Dir = filepath.Join("testdata", "documented")
	params.Cmds["fields"] = fields
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	node := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(node.Close)
	setup := params.Setup
	params.Setup = func(env *testscript.Env) error {
		env.Setenv("TESTDATA", testdata)
		env.Setenv("ADDRESS", node.Listener.Addr().String())
		return setup(env)
	}
	testscript.Run(t, params)
}

func fields(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: fields FILE")
	}
	present := map[string]bool{}
	for d := json.NewDecoder(strings.NewReader(ts.ReadFile("stdout"))); d.More(); {
		var value any
		ts.Check(d.Decode(&value))
		addFields(present, "", value)
	}
	promised := strings.Fields(ts.ReadFile(args[0]))
	missing := slices.DeleteFunc(slices.Clone(promised), func(field string) bool { return present[field] })
	if len(promised) == 0 || len(missing) > 0 {
		ts.Fatalf("%s has %d fields, and the output lacks %q. It has:\n%s", args[0], len(promised), missing, strings.Join(slices.Sorted(maps.Keys(present)), " "))
	}
}

// addFields adds the path of each field within value to paths. Lists add nothing to a path.
func addFields(paths map[string]bool, prefix string, value any) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			addFields(paths, prefix, element)
		}
	case map[string]any:
		for name, member := range value {
			paths[prefix+name] = true
			addFields(paths, prefix+name+".", member)
		}
	}
}

// TestReleasedFlags compares the commands and their flags with a checked-in list, which has a
// line for each command. A flag in the list must still be accepted.
// -rewrite adds to the list, and never removes from it.
func TestReleasedFlags(t *testing.T) {
	path := filepath.Join("testdata", "flags.txt")
	root := newRootCommand(testApp([]string{"help"}))
	listed := map[string][]string{}
	for line := range strings.Lines(clitest.Read(t, path)) {
		words := strings.Split(strings.TrimSpace(line), " --")
		command, flags := words[0], words[1:]
		listed[command] = flags
		cmd, rest, err := root.Find(strings.Fields(command)[1:])
		if err != nil || len(rest) > 0 {
			t.Errorf("the command %s is gone", command)
			continue
		}
		for _, name := range flags {
			if cmd.Flag(name) == nil {
				t.Errorf("%s has lost --%s: keep it, or give CHANGELOG.md the step and delete it from %s", command, name, path)
			}
		}
	}

	var added []string
	var visit func(cmd *cobra.Command, command string)
	visit = func(cmd *cobra.Command, command string) {
		if _, ok := listed[command]; !ok {
			added, listed[command] = append(added, command), nil
		}
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && !slices.Contains(listed[command], f.Name) && !slices.Contains(listed["torture"], f.Name) {
				added, listed[command] = append(added, command+" --"+f.Name), append(listed[command], f.Name)
			}
		})
		for _, sub := range cmd.Commands() {
			if !sub.Hidden && !sub.IsAdditionalHelpTopicCommand() && sub.Name() != "help" {
				visit(sub, command+" "+sub.Name())
			}
		}
	}
	visit(root, "torture")
	if *rewrite {
		var text strings.Builder
		for _, command := range slices.Sorted(maps.Keys(listed)) {
			fmt.Fprintln(&text, strings.Join(append([]string{command}, slices.Sorted(slices.Values(listed[command]))...), " --"))
		}
		if err := os.WriteFile(path, []byte(text.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if len(added) > 0 {
		t.Errorf("these are new:\n%s\nAdd them to %s: go test ./cli -run TestReleasedFlags -rewrite", strings.Join(added, "\n"), path)
	}
}
