package jobfiles

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
)

// The beginnings of the files in which torture reports a result.
var (
	junitHead    = regexp.MustCompile(`^<\?xml .*\n<testsuites name="torture `)
	summaryHead  = regexp.MustCompile(`^### [A-Z]+: torture `)
	resultHead   = regexp.MustCompile(`^\{\n  "checker": .*\n  "verdict": |^\{\n  "verdict": `)
	pageHead     = regexp.MustCompile(`(?is)^<!doctype html>.*"Content-Security-Policy" content="default-src &#39;none&#39;; [a-z]+-src &#39;sha256-`)
	measuredHead = regexp.MustCompile(`^# What the patterns cost\n`)
)

// outputs are the files that get a command's result. name is that of a file in the flag's folder,
// or "" if the flag names the file itself.
var outputs = []struct {
	flag, name string
	head       *regexp.Regexp
}{
	{"--junit", "", junitHead}, {"--summary", "", summaryHead}, {"--html", "", pageHead}, {"--markdown", "", measuredHead},
	{"--report", store.ResultName, resultHead}, {"--report", store.ReportName, pageHead},
}

// RemoveOlder removes the results of earlier commands from the files that the command line args
// names. A command that is killed, fails or is mistyped then leaves no older result in place of its own.
//
// The command line may be wrong: a flag without its value takes the next word, which may name a
// history. So a file is removed only if it begins like torture's own results.
func RemoveOlder(args []string) {
	if end := slices.Index(args, "--"); end >= 0 {
		args = args[:end]
	}
	for i, arg := range args {
		flag, value, joined := strings.Cut(arg, "=")
		if !joined && i+1 < len(args) {
			value = args[i+1]
		}
		for _, o := range outputs {
			if flag != o.flag || value == "" || o.name != "" && isRun(value) {
				continue
			}
			if path := filepath.Join(value, o.name); !shared(path) && begins(path, o.head) {
				remove(path)
			}
		}
	}
}

// isRun reports whether dir is the directory of a run, whose result.json records how it ended.
func isRun(dir string) bool {
	_, err := os.Lstat(store.Dir(dir).Path(store.ManifestName))
	return err == nil
}

// begins reports whether path is a regular file whose first bytes match head.
func begins(path string, head *regexp.Regexp) bool {
	if !replaceable(path) {
		return false
	}
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	text, _ := io.ReadAll(io.LimitReader(f, 1024))
	return head.Match(text)
}

// remove removes the regular file at path, which needs no room on the disk. It empties the file
// instead if path is a symbolic link or cannot be removed. If that fails too, so will the
// command's attempt to write the file.
func remove(path string) {
	if info, err := os.Lstat(path); err == nil && (!info.Mode().IsRegular() || os.Remove(path) != nil) {
		_ = os.Truncate(path, 0)
	}
}
