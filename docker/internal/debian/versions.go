// Package debian records the versions of Debian packages in the labels of an image, and reads them back.
package debian

import (
	"maps"
	"regexp"
	"slices"
	"strings"
)

// packageLabel precedes the name of a Debian package in a label of a built image. The label's value is the package's version.
const packageLabel = "torture.package."

// debianFile matches the name that apt gives the file of a package: NAME_VERSION_ARCHITECTURE.deb, with %3a for the colon of an epoch.
var debianFile = regexp.MustCompile(`^([^_]+)_((?:\d+%3a)?[A-Za-z0-9.+~-]+)_[a-z0-9]+\.deb$`)

// Labels returns a label NAME=VALUE for each of the packages that is among the downloaded files. A virtual package has none.
func Labels(packages, files []string) (labels []string) {
	for _, file := range files {
		if m := debianFile.FindStringSubmatch(file); m != nil && slices.Contains(packages, m[1]) {
			labels = append(labels, packageLabel+m[1]+"="+strings.Replace(m[2], "%3a", ":", 1))
		}
	}
	return labels
}

// Packages returns the value of system.Image.Packages for an image with these labels.
func Packages(labels map[string]string) string {
	var versions []string
	for _, label := range slices.Sorted(maps.Keys(labels)) {
		if name, ok := strings.CutPrefix(label, packageLabel); ok {
			versions = append(versions, name+" "+labels[label])
		}
	}
	return strings.Join(versions, ", ")
}
