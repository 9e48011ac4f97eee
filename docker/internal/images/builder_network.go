package images

import (
	"os"
	"regexp"
	"slices"

	"github.com/docker/docker/api/types/container"
	"github.com/docker/docker/api/types/network"
)

// A build's container inherits these variables, so that it downloads as this machine would.
var (
	serverVariables    = []string{"http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY", "GOPROXY", "GOSUMDB", mirrorEnv}
	exceptionVariables = []string{"no_proxy", "NO_PROXY", "GOPRIVATE", "GONOPROXY", "GONOSUMDB", "GOINSECURE"}
)

// certificatesFile has the authorities that this machine trusts, in a build's container. Debian's
// image has none, and no image has those of a company's proxy.
const certificatesFile = "/etc/ssl/certs/ca-certificates.crt"

// builderEnv returns the environment of a build's container.
func builderEnv() []string {
	env := []string{
		"LC_ALL=C", "SSL_CERT_FILE=" + certificatesFile,
		"GOTOOLCHAIN=auto", // Go's image forbids the download of a newer Go, which a module may need
	}
	for _, name := range slices.Concat(serverVariables, exceptionVariables) {
		if value := os.Getenv(name); value != "" {
			env = append(env, name+"="+value)
		}
	}
	return env
}

var loopbackServer = regexp.MustCompile(`(^|//|@)(localhost|127(\.\d+){3}|\[::1\])([:/,|]|$)`)

// builderNetwork returns the network of a build's container. It is the engine's default, unless a
// proxy or a mirror is on loopback.
func builderNetwork() container.NetworkMode {
	for _, name := range serverVariables {
		if loopbackServer.MatchString(os.Getenv(name)) {
			return network.NetworkHost
		}
	}
	return ""
}

// hostCertificates returns this machine's bundle of certificate authorities, or nil if it has none.
func hostCertificates() []byte {
	for _, file := range []string{
		os.Getenv("SSL_CERT_FILE"),
		"/etc/ssl/certs/ca-certificates.crt",                // Debian, Ubuntu, Arch
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // Fedora
		"/etc/ssl/ca-bundle.pem",                            // SUSE
		"/etc/ssl/cert.pem",                                 // macOS, Alpine
	} {
		if bundle, err := os.ReadFile(file); err == nil {
			return bundle
		}
	}
	return nil
}
