package images

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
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

// download fetches packages with all their dependencies into the builder's directory archives.
func (b *build) download(ctx context.Context, on builder, packages []string) error {
	url, err := mirror(ctx, on)
	if err != nil {
		return fmt.Errorf("%w. Set %s to the URL of a mirror", err, mirrorEnv)
	}
	if err := on.write(ctx, map[string]string{
		"lists/partial/": "", "archives/partial/": "", "empty/": "",
		"status":       "", // no package is installed, so apt fetches every dependency
		"sources.list": fmt.Sprintf("deb [signed-by=%s target=Packages] %s %s main\n", keyring, url, b.recipe.Suite),
		"apt.conf":     fmt.Sprintf(aptConfig, on.workDir(), cmp.Or(debianArchs[b.arch], b.arch)),
	}); err != nil {
		return err
	}
	defer b.step("downloading packages of Debian " + b.recipe.Suite)()
	if _, err := on.run(ctx, nil, "apt-get", "update", "-qq", "-c", "apt.conf"); err != nil {
		return fmt.Errorf("%w\nCheck the suite %s, the network and the mirror (see %s)", err, b.recipe.Suite, mirrorEnv)
	}
	install := append([]string{"apt-get", "install", "-qq", "-c", "apt.conf", "--download-only", "--"}, packages...)
	if _, err := on.run(ctx, nil, install...); err != nil {
		return fmt.Errorf("%w\nCheck that %s has the recipe's packages in its component main", err, b.recipe.Suite)
	}
	return nil
}

// checkApt returns an error unless this machine can fetch and verify Debian packages.
func checkApt(ctx context.Context, host builder) error {
	if err := checkTools("apt-get", "dpkg-deb"); err != nil {
		return err
	}
	if _, err := os.Stat(keyring); err != nil {
		return errors.New("the package debian-archive-keyring is not installed")
	}
	_, err := mirror(ctx, host)
	return err
}

// mirror returns the URL of the Debian mirror that the user has chosen, or else of the builder's own.
func mirror(ctx context.Context, on builder) (string, error) {
	if url := os.Getenv(mirrorEnv); url != "" {
		return url, nil
	}
	// The label is known only after an apt-get update. Until then, the URL must tell.
	for _, by := range []struct{ filter, suffix string }{{"Label: Debian", ""}, {"--no-release-info", "/debian/"}} {
		out, err := on.run(ctx, nil, "apt-get", "indextargets", "-o", "Dir::Cache::pkgcache=", "-o", "Dir::Cache::srcpkgcache=", "--format", "$(REPO_URI)", "Component: main", by.filter)
		if err != nil {
			return "", err
		}
		for url := range strings.FieldsSeq(out) {
			if strings.HasSuffix(url, by.suffix) && !strings.HasPrefix(url, "cdrom:") {
				return url, nil
			}
		}
	}
	return "", errors.New("apt has no Debian mirror among its sources")
}
