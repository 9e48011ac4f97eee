package images

import (
	"archive/tar"
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"github.com/torture-harness/torture/docker/internal/debian"
)

// basePackages are in every image. Debian's packages use them without declaring a dependency. These are
// its essential packages, except for those that only install packages or log users in.
var basePackages = []string{
	"base-files", "bash", "bsdutils", "coreutils", "dash", "debianutils", "diffutils", "findutils", "grep", "gzip", "hostname", "libc-bin",
	"mawk", "ncurses-base", "ncurses-bin", "netbase", "perl-base", "sed", "sysvinit-utils", "tar", "util-linux",
}

// mergedDirs are links to the directories of the same name in /usr.
var mergedDirs = []string{"bin", "sbin", "lib", "lib64"}

// omittedDirs have manuals and translations.
var omittedDirs = []string{"usr/share/doc/", "usr/share/info/", "usr/share/lintian/", "usr/share/locale/", "usr/share/man/"}

// alternatives are commands that maintainer scripts would link, with a pattern of their targets.
var alternatives = []struct{ command, pattern string }{
	{"sh", "usr/bin/dash"},
	{"awk", "usr/bin/[gm]awk"},
	{"which", "usr/bin/which.debianutils"},
	{"nc", "usr/bin/nc.*"},
	{"java", "usr/lib/jvm/*/bin/java"},
}

// addDebian adds the files of the recipe's packages to root. It uses a container unless the host has
// Debian's tools, keys and mirror.
func (b *build) addDebian(ctx context.Context, host builder, root *rootFS) error {
	add := func(on builder) error { return b.addPackages(ctx, on, root) }
	if reason := checkApt(ctx, host); reason != nil {
		return b.inContainer(ctx, "debian:"+b.recipe.Suite+"-slim", reason, add)
	}
	return add(host)
}

// addPackages downloads the packages, and adds their files to root. No maintainer script runs.
func (b *build) addPackages(ctx context.Context, on builder, root *rootFS) error {
	packages := slices.Concat(basePackages, b.recipe.Packages)
	if b.recipe.Suite == "bookworm" {
		packages = append(packages, "usr-is-merged") // otherwise apt chooses usrmerge, which needs Perl
	}
	if err := b.download(ctx, on, packages); err != nil {
		return err
	}
	files, err := on.run(ctx, nil, "ls", "archives")
	if err != nil {
		return err
	}
	b.labels = debian.Labels(b.recipe.Packages, strings.Fields(files))
	defer b.step("unpacking the packages")()
	for _, dir := range mergedDirs {
		root.dir("usr/"+dir, 0o755, 0)
		root.symlink(dir, "usr/"+dir)
	}
	root.symlink("var/run", "../run")
	unpacked := 0
	err = on.unpack(ctx, "archives", func(archive io.Reader) error {
		unpacked++
		return copyEntries(root, archive)
	})
	if err != nil {
		return err
	}
	if unpacked == 0 {
		return fmt.Errorf("apt-get downloaded no package. Set %s to an http or https URL", mirrorEnv)
	}
	for _, a := range alternatives {
		if targets := root.glob(a.pattern); len(targets) > 0 {
			root.symlink("usr/bin/"+a.command, targets[0])
		}
	}
	return nil
}

// copyEntries adds the entries of a package's tar archive to root.
func copyEntries(root *rootFS, archive io.Reader) error {
	for r := tar.NewReader(archive); root.err == nil; {
		h, err := r.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		from := path.Dir("/" + h.Name)
		h.Name, h.Format = merged(h.Name), tar.FormatUnknown
		switch h.Typeflag {
		case tar.TypeLink:
			h.Linkname = merged(h.Linkname)
		case tar.TypeSymlink:
			if path.IsAbs(h.Linkname) {
				from = "/"
			}
			if merged(path.Join(from, h.Linkname)) == h.Name {
				continue // such as /usr/bin/x to /bin/x, which are one file here
			}
		}
		if !slices.ContainsFunc(omittedDirs, func(dir string) bool { return strings.HasPrefix(h.Name, dir) }) {
			root.add(h, r)
		}
	}
	return root.err
}

// merged returns the name in the image of a package's file.
func merged(name string) string {
	name = cmp.Or(path.Clean("/" + name)[1:], ".")
	if top, _, _ := strings.Cut(name, "/"); slices.Contains(mergedDirs, top) {
		return "usr/" + name
	}
	return name
}
