package images

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

const (
	keyring   = "/usr/share/keyrings/debian-archive-keyring.gpg"
	mirrorEnv = "TORTURE_DEBIAN_MIRROR"
)

// aptConfig is read after the machine's configuration, whose proxies therefore apply. It
// replaces the machine's state, sources and hooks, and insists on signatures. Its arguments are
// a directory and an architecture.
const aptConfig = `#clear APT::Update;
#clear APT::Install;
#clear APT::Architectures;
#clear APT::Default-Release;
#clear AptCli::Hooks;
#clear DPkg;
Dir::State "%[1]s";
Dir::State::lists "%[1]s/lists";
Dir::State::status "%[1]s/status";
Dir::Cache "%[1]s";
Dir::Cache::archives "%[1]s/archives";
Dir::Cache::pkgcache "%[1]s/pkgcache.bin";
Dir::Cache::srcpkgcache "";
Dir::Log "%[1]s";
Dir::Etc::sourcelist "%[1]s/sources.list";
Dir::Etc::sourceparts "%[1]s/empty";
Dir::Etc::preferences "%[1]s/preferences";
Dir::Etc::preferencesparts "%[1]s/empty";
APT::Architecture "%[2]s";
APT::Architectures { "%[2]s"; };
APT::Install-Recommends "false";
APT::Install-Suggests "false";
APT::Cmd::Pattern-Only "true";
APT::Update::Error-Mode "any";
APT::Get::AllowUnauthenticated "false";
Acquire::AllowInsecureRepositories "false";
Acquire::AllowWeakRepositories "false";
`

// debianArchs has the architectures that Debian and Go spell differently.
var debianArchs = map[string]string{"386": "i386", "arm": "armhf", "ppc64le": "ppc64el", "mips64le": "mips64el"}

// download fetches packages with all their dependencies, and returns the files.
func (b *build) download(ctx context.Context, packages []string) (files []string, err error) {
	if err := checkApt(); err != nil {
		return nil, err
	}
	mirror, err := b.mirror(ctx)
	if err != nil {
		return nil, err
	}
	write := func(name, format string, args ...any) error {
		return os.WriteFile(filepath.Join(b.dir, name), fmt.Appendf(nil, format, args...), 0o644)
	}
	mkdir := func(name string) error { return os.MkdirAll(filepath.Join(b.dir, name), 0o755) }
	if err := errors.Join(
		mkdir("lists/partial"), mkdir("archives/partial"), mkdir("empty"),
		write("status", ""), // no package is installed, so apt fetches every dependency
		write("sources.list", "deb [signed-by=%s target=Packages] %s %s main\n", keyring, mirror, b.recipe.Suite),
		write("apt.conf", aptConfig, b.dir, cmp.Or(debianArchs[b.arch], b.arch)),
	); err != nil {
		return nil, err
	}
	defer b.step("downloading packages of Debian " + b.recipe.Suite)()
	if _, err := output(b.command(ctx, "apt-get", "update", "-qq", "-c", "apt.conf")); err != nil {
		return nil, fmt.Errorf("%w\nCheck the suite %s, the network and the mirror (see %s)", err, b.recipe.Suite, mirrorEnv)
	}
	install := append([]string{"install", "-qq", "-c", "apt.conf", "--download-only", "--"}, packages...)
	if _, err := output(b.command(ctx, "apt-get", install...)); err != nil {
		return nil, fmt.Errorf("%w\nCheck that %s has the recipe's packages in its component main", err, b.recipe.Suite)
	}
	entries, err := os.ReadDir(filepath.Join(b.dir, "archives"))
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".deb" {
			files = append(files, filepath.Join(b.dir, "archives", e.Name()))
		}
	}
	if err == nil && len(files) == 0 {
		err = fmt.Errorf("apt-get downloaded no package. Set %s to an http or https URL", mirrorEnv)
	}
	return files, err
}

// checkApt returns an error unless this machine can fetch and verify Debian packages.
func checkApt() error {
	for _, tool := range []string{"apt-get", "dpkg-deb"} {
		if _, err := exec.LookPath(tool); err != nil {
			return fmt.Errorf("a recipe of Debian packages needs %s, which is not in PATH. Run torture on Debian or Ubuntu, or name an image instead of the recipe", tool)
		}
	}
	if _, err := os.Stat(keyring); err != nil {
		return fmt.Errorf("verify Debian's signatures: %w. Install the package debian-archive-keyring", err)
	}
	return nil
}

// mirror returns the URL of the Debian mirror that this machine uses.
func (b *build) mirror(ctx context.Context) (string, error) {
	if url := os.Getenv(mirrorEnv); url != "" {
		return url, nil
	}
	// The label is known only after an apt-get update. Until then, the URL must tell.
	for _, by := range []struct{ filter, suffix string }{{"Label: Debian", ""}, {"--no-release-info", "/debian/"}} {
		out, err := output(b.command(ctx, "apt-get", "indextargets", "-o", "Dir::Cache::pkgcache=", "-o", "Dir::Cache::srcpkgcache=", "--format", "$(REPO_URI)", "Component: main", by.filter))
		if err != nil {
			return "", err
		}
		for url := range strings.FieldsSeq(out) {
			if strings.HasSuffix(url, by.suffix) && !strings.HasPrefix(url, "cdrom:") {
				return url, nil
			}
		}
	}
	return "", fmt.Errorf("apt has no Debian mirror among its sources. Set %s to the URL of one", mirrorEnv)
}
