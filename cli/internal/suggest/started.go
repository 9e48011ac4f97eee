package suggest

import (
	"bufio"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/results/conduct"
)

// byGoRun matches the path of a program that go run started, from a temporary directory or
// from Go's cache.
var byGoRun = regexp.MustCompile(`[/\\](go-build[0-9]+[/\\]b[0-9]+[/\\]exe|[0-9a-f]{2}[/\\][0-9a-f]{64}-d)[/\\][^/\\]+$`)

// StartedBy returns the words with which a shell starts this program again from the working
// directory. name is os.Args[0], and source the file with the function main.
//
// If name has no slash, the program was found on the PATH, and the result is "torture".
// Programs with other targets are also installed under this name, and scripts rely on it
// in the output.
func StartedBy(name, source string) string {
	if !strings.ContainsAny(name, `/\`) {
		return "torture"
	}
	if !byGoRun.MatchString(name) {
		return conduct.Quoted(name)
	}
	info, ok := debug.ReadBuildInfo()
	dir, err := os.Getwd()
	if !ok || err != nil {
		return conduct.Quoted(name)
	}
	return "go run " + conduct.Quoted(goRunArgument(info, source, dir))
}

// goRunArgument returns the argument with which go run starts the program of info from
// dir. It is a directory if dir is in the program's module, else an import path.
func goRunArgument(info *debug.BuildInfo, source, dir string) string {
	if info.Main.Path == "" { // go run was given files
		return packageDir(dir, filepath.Dir(source))
	}
	root, module, requires := moduleOf(dir)
	switch {
	case module == info.Main.Path:
		return packageDir(dir, filepath.Join(root, strings.TrimPrefix(info.Path, module)))
	case info.Main.Sum != "" && !slices.Contains(requires, info.Main.Path): // no module here names its version
		return info.Path + "@" + info.Main.Version
	}
	return info.Path
}

// packageDir returns the path of the directory pkg from dir, in the form that go run
// accepts, such as "./cmd/torture" or "../torture".
func packageDir(dir, pkg string) string {
	if path, err := filepath.Rel(dir, pkg); err == nil {
		pkg = path
	}
	if pkg = filepath.ToSlash(pkg); filepath.IsAbs(pkg) || pkg == "." || pkg == ".." || strings.HasPrefix(pkg, "../") {
		return pkg
	}
	return "./" + pkg // without ./ it would be an import path
}

// moduleOf returns the root directory and the path of the module that contains dir. words
// are all words of its go.mod, which include the required modules. Outside of a module all
// results are empty.
func moduleOf(dir string) (root, module string, words []string) {
	for root = dir; ; root = filepath.Dir(root) {
		f, err := os.Open(filepath.Join(root, "go.mod"))
		if err != nil {
			if root == filepath.Dir(root) {
				return "", "", nil
			}
			continue
		}
		defer f.Close()
		for lines := bufio.NewScanner(f); lines.Scan(); {
			fields := strings.Fields(lines.Text())
			if len(fields) > 1 && fields[0] == "module" {
				module = strings.Trim(fields[1], "\"`")
			}
			words = append(words, fields...)
		}
		return root, module, words
	}
}
