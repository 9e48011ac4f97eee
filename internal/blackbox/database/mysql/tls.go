package mysql

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/database"
)

// This file has the rules of the tool mysql for TLS.

// The values of ssl-mode.
const disabled, preferred, required, verifyCA, verifyIdentity = "DISABLED", "PREFERRED", "REQUIRED", "VERIFY_CA", "VERIFY_IDENTITY"

// driverModes has the ssl-mode for each value of the Go driver's parameter tls.
var driverModes = map[string]string{"false": disabled, "preferred": preferred, "skip-verify": required, "true": verifyIdentity}

// tlsOf returns the ssl-mode, which is "" if params say nothing of it, and the settings of TLS without the server's name.
func tlsOf(params map[string]string) (mode string, config *tls.Config, err error) {
	spelled := func(mode string) string { return strings.ToUpper(strings.ReplaceAll(mode, "-", "_")) }
	own, drivers := params["ssl-mode"], spelled(cmp.Or(driverModes[params["tls"]], params["tls"]))
	mode = cmp.Or(own, drivers)
	if params["ssl-ca"] != "" && (mode == "" || mode == required) {
		mode = verifyCA
	}
	switch {
	case !slices.Contains([]string{"", disabled, preferred, required, verifyCA, verifyIdentity}, mode):
		return "", nil, errors.New("the parameter tls must be false, preferred, skip-verify or true")
	case own != "" && drivers != "" && own != drivers:
		return "", nil, errors.New("the parameters ssl-mode and tls disagree. Pass only one of them")
	case params["ssl-ca"] == "" && (mode == verifyCA || mode == verifyIdentity && params["tls"] != "true"):
		return "", nil, fmt.Errorf("ssl-mode=%s needs an authority's certificate, as in the tool mysql. Name its file in the parameter ssl-ca, or pass tls=true for a public one", mode)
	case strings.EqualFold(params["allowPublicKeyRetrieval"], "false") && slices.Contains([]string{"", disabled, preferred}, mode):
		return "", nil, errors.New("without TLS, torture cannot obey allowPublicKeyRetrieval=false. Pass ssl-mode=REQUIRED, or leave that parameter out")
	}
	config, err = (database.TLSFiles{Authority: params["ssl-ca"], Certificate: params["ssl-cert"], Key: params["ssl-key"]}).Load()
	if err != nil {
		return "", nil, err
	}
	config.InsecureSkipVerify = mode != verifyIdentity
	if mode == verifyCA {
		database.AcceptAnyName(config)
	}
	return mode, config, nil
}

var (
	// clientGroup matches a group of an option file that the tools mysql and mariadb read.
	clientGroup = regexp.MustCompile(`(?im)^\s*\[(client|mysql|client-server|client-mariadb|mariadb-client)\][^\n]*(\n\s*[^\[\s].*)*`)
	// demandsTLS matches an option by which these tools refuse some servers.
	demandsTLS = regexp.MustCompile(`(?im)^\s*(?:loose[-_])?(ssl[-_]mode\W+(?:REQUIRED|VERIFY.\w+)|ssl[-_](?:ca|crl)(?:path)?\b|ssl[-_]verify[-_]server[-_]cert\s*(?:$|=\W*(?:1|on|true)))`)
)

// mustNotIgnoreOptions returns an error if an option file makes the tool mysql demand TLS. It serves a URL that says nothing of TLS.
func mustNotIgnoreOptions(home string) error {
	for _, pattern := range []string{"/etc/my.cnf", "/etc/my.cnf.d/*.cnf", "/etc/mysql/my.cnf", "/etc/mysql/*conf.d/*.cnf", filepath.Join(home, ".my.cnf")} {
		paths, _ := filepath.Glob(pattern) // only the name of the home can make it malformed
		for _, path := range paths {
			text, _ := os.ReadFile(path) // the tools skip an unreadable file too
			option := demandsTLS.FindString(strings.Join(clientGroup.FindAllString(string(text), -1), "\n"))
			if option != "" {
				return fmt.Errorf("%s has the option %s, but torture takes no settings from that file. State ssl-mode in the URL, and ssl-ca if it verifies the server", path, strings.TrimSpace(option))
			}
		}
	}
	return nil
}
