package output

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/torture-harness/torture/histories/store"
)

// A Flag is the name of a flag whose value is the path of an output.
type Flag string

// The flags of outputs.
const (
	JUnitFlag    Flag = "junit"
	SummaryFlag  Flag = "summary"
	HTMLFlag     Flag = "html"
	MarkdownFlag Flag = "markdown"
	ReportFlag   Flag = "report"
	OutFlag      Flag = "out"
)

var kinds = map[Flag]*Kind{JUnitFlag: JUnit, SummaryFlag: Summary, HTMLFlag: Page, MarkdownFlag: Tables, ReportFlag: Report, OutFlag: Generated}

var shorthands = map[Flag]string{OutFlag: "o"}

// File returns the output of f at path.
func (f Flag) File(path string) File { return File{"--" + string(f), path, kinds[f]} }

// files returns the outputs that the value of f names.
func (f Flag) files(value string) []File {
	switch {
	case value == "", f == OutFlag && value == "-":
		return nil
	case f == ReportFlag:
		result := f.File(filepath.Join(value, store.ResultName))
		result.Kind = Result
		return []File{result, f.File(filepath.Join(value, store.ReportName))}
	}
	return []File{f.File(value)}
}

// annotation marks the flags that Define has defined. A user's target may have another flag of the same name.
const annotation = "output"

// Define adds f to flags, so that CheckFlags guards its path. The flag sets *path, whose present value is its default.
func (f Flag) Define(flags *pflag.FlagSet, path *string, usage string) {
	flags.StringVarP(path, string(f), shorthands[f], *path, usage)
	flags.Lookup(string(f)).Annotations = map[string][]string{annotation: nil}
}

// Defined reports whether Flag.Define has defined f.
func Defined(f *pflag.Flag) bool {
	_, ok := f.Annotations[annotation]
	return ok
}

// CheckFlags is Check for the outputs among the parsed flags. The other arguments and flags count as inputs.
func CheckFlags(flags *pflag.FlagSet) error {
	var outputs []File
	inputs := slices.Clone(flags.Args())
	flags.Visit(func(f *pflag.Flag) {
		list, isList := f.Value.(pflag.SliceValue)
		switch {
		case Defined(f):
			outputs = append(outputs, Flag(f.Name).files(f.Value.String())...)
		case isList:
			inputs = append(inputs, list.GetSlice()...)
		default:
			inputs = append(inputs, f.Value.String())
		}
	})
	return Check(outputs, inputs)
}

// RemoveOlder removes the results of earlier commands from the files that the command line args names, as far as
// Check allows. A command that is killed, fails or is mistyped then leaves no older result in place of its own.
// A history is no result, and stays until its successor is complete.
func RemoveOlder(args []string) {
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	var outputs []File
	var inputs []string
	for i := 0; i < len(args); i++ {
		name, value, joined := strings.Cut(args[i], "=")
		name, isFlag := strings.CutPrefix(name, "--")
		if !isFlag || Flag(name) == OutFlag || kinds[Flag(name)] == nil {
			inputs = append(inputs, args[i], value)
			continue
		}
		if !joined && i+1 < len(args) {
			i++
			value = args[i]
		}
		outputs = append(outputs, Flag(name).files(value)...)
	}
	for _, f := range outputs {
		info, err := os.Stat(f.Path)
		if err == nil && info.Size() > 0 && f.Replaces() && !isShared(f.Path) && f.harm(inputs) == "" {
			remove(f.Path)
		}
	}
}

// remove removes the regular file at path, which needs no room on the disk. It empties the file
// instead if path is a symbolic link or cannot be removed. If that fails too, so will the
// command's attempt to write the file.
func remove(path string) {
	if info, err := os.Lstat(path); err == nil && (!info.Mode().IsRegular() || os.Remove(path) != nil) {
		_ = os.Truncate(path, 0)
	}
}
