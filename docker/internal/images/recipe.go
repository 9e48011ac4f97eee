package images

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/module"

	"github.com/torture-harness/torture/system"
)

// A recipe may come from somebody else's run. Its words become arguments of go and apt-get,
// so none may be an option, a pattern or a local path.
var (
	binaryName  = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)
	suiteName   = regexp.MustCompile(`^[a-z]{1,32}$`)
	packageName = regexp.MustCompile(`^[a-z0-9][a-z0-9.+-]*[a-z0-9+]$`)
)

func validateRecipe(r system.Recipe) error {
	isGo, isDebian := r.Module+r.Version+r.Package+r.Binary != "", r.Suite != "" || len(r.Packages) > 0
	switch {
	case isGo == isDebian:
		return errors.New("recipe: want either module, version and binary, or suite and packages")
	case isGo:
		return validateModule(r)
	case !suiteName.MatchString(r.Suite):
		return fmt.Errorf("recipe: suite %q: want a release of Debian, such as bookworm", r.Suite)
	}
	for _, p := range r.Packages {
		if !packageName.MatchString(p) {
			return fmt.Errorf("recipe: package %q: want the name of one Debian package, such as redis-server", p)
		}
	}
	return nil
}

func validateModule(r system.Recipe) error {
	command := cmp.Or(r.Package, r.Module)
	switch {
	case module.CheckPath(r.Module) != nil || strings.Contains(r.Module, "..."):
		return fmt.Errorf("recipe: module %q: want the path of a Go module, such as go.etcd.io/etcd/server/v3", r.Module)
	case r.Version == "" || module.CanonicalVersion(r.Version) != r.Version:
		return fmt.Errorf("recipe: version %q: want an exact version, such as v3.5.5", r.Version)
	case module.CheckImportPath(command) != nil || strings.Contains(command, "...") || !strings.HasPrefix(command+"/", r.Module+"/"):
		return fmt.Errorf("recipe: package %q: want an import path that begins with %s", r.Package, r.Module)
	case !binaryName.MatchString(r.Binary):
		return fmt.Errorf("recipe: binary %q: want a file name without a directory, such as etcd", r.Binary)
	}
	if err := module.Check(r.Module, r.Version); err != nil {
		return fmt.Errorf("recipe: %w", err)
	}
	return nil
}

// layout is part of each hash. Raise it if existing images must be built anew.
const layout = 1

var separators = regexp.MustCompile(`[^a-z0-9]+`)

// recipeName returns the name of a valid recipe's image, such as torture-etcd:v3.5.5-HASH.
// The order of the packages does not matter.
func recipeName(r system.Recipe, arch string) string {
	packages := slices.Compact(slices.Sorted(slices.Values(r.Packages)))
	words := append([]string{arch, r.Module, r.Version, cmp.Or(r.Package, r.Module), r.Binary, r.Suite}, packages...)
	hash := sha256.Sum256(fmt.Appendf(nil, "%d %q", layout, words))
	content := fmt.Sprintf("%.40s", cmp.Or(r.Binary, strings.Join(packages, "-"), "debian"))
	content = strings.Trim(separators.ReplaceAllString(strings.ToLower(content), "-"), "-")
	version := strings.ReplaceAll(cmp.Or(r.Version, r.Suite), "+", "-")
	return fmt.Sprintf("torture-%s:%.40s-%x", content, version, hash[:6])
}
