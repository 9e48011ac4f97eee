package postgres

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/torture-harness/torture/internal/blackbox/database"
)

// This file adds the rules of libpq for TLS that pgconn lacks.

// tlsVersions has the values of ssl_min_protocol_version and ssl_max_protocol_version, in lower case.
var tlsVersions = map[string]uint16{"": 0, "tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13}

// A strictness has the settings that pgconn does not know.
type strictness struct {
	minVersion, maxVersion uint16
	revocations            []*x509.RevocationList // nil: no certificate needs one
}

// takeStrictness removes from settings what pgconn would send to the server as its variables. It returns an error if
// libpq would not connect with these settings, or would do so with a protection that torture lacks.
func takeStrictness(settings map[string]string) (s strictness, err error) {
	take := func(name string) string {
		defer delete(settings, name)
		return settings[name]
	}
	mode, list, folder := settings["sslmode"], take("sslcrl"), take("sslcrldir")
	verifies := mode != "disable" && settings["sslrootcert"] != ""
	var knowsMin, knowsMax bool
	s.minVersion, knowsMin = tlsVersions[strings.ToLower(take("ssl_min_protocol_version"))]
	s.maxVersion, knowsMax = tlsVersions[strings.ToLower(take("ssl_max_protocol_version"))]
	gss := take("gssencmode")
	switch {
	case !slices.Contains([]string{"", "disable", "prefer"}, gss):
		return s, errors.New("gssencmode or PGGSSENCMODE demands GSSAPI, which torture lacks. Use TLS instead: gssencmode=disable&sslmode=verify-full")
	case !knowsMin || !knowsMax:
		return s, errors.New("ssl_min_protocol_version and ssl_max_protocol_version must be TLSv1, TLSv1.1, TLSv1.2 or TLSv1.3")
	case strings.HasPrefix(mode, "verify-") && !verifies:
		return s, fmt.Errorf("sslmode=%s needs an authority's certificate, as in psql. Name its file in the parameter sslrootcert, or pass sslmode=verify-full&sslrootcert=system for a public one", mode)
	case verifies && folder != "":
		return s, errors.New("torture does not read sslcrldir or PGSSLCRLDIR. Join the revocation lists in one file, and name that in the parameter sslcrl")
	case verifies && list != "":
		s.revocations, err = readRevocations(list)
	}
	return s, err
}

// readRevocations returns the lists in a PEM file. There is at least one.
func readRevocations(path string) (lists []*x509.RevocationList, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the revocation list of sslcrl: %w", err)
	}
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		list, err := x509.ParseRevocationList(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: %w: want revocation lists of version 2", path, err)
		}
		lists = append(lists, list)
	}
	if lists == nil {
		return nil, fmt.Errorf("%s has no revocation list: want a PEM file for sslcrl", path)
	}
	return lists, nil
}

// apply changes each way of config to connect with TLS. As in libpq, an authority counts in each mode.
func (s strictness) apply(config *pgconn.Config) {
	all := []*tls.Config{config.TLSConfig}
	for _, fallback := range config.Fallbacks {
		all = append(all, fallback.TLSConfig)
	}
	for _, c := range all {
		if c == nil {
			continue
		}
		c.MinVersion, c.MaxVersion = max(s.minVersion, tls.VersionTLS12), s.maxVersion
		if c.RootCAs == nil {
			continue
		}
		c.VerifyConnection = func(state tls.ConnectionState) error {
			chain, err := database.VerifyChain(state, c.RootCAs)
			if err != nil || s.revocations == nil {
				return err
			}
			return s.mustBeUnrevoked(chain)
		}
	}
}

// errRevocation is part of the error for a certificate that the lists of sslcrl do not admit.
var errRevocation = errors.New("the revocation lists do not admit the certificate")

// mustBeUnrevoked returns an error unless each issuer in chain has a current list, and no list has a certificate of the chain.
func (s strictness) mustBeUnrevoked(chain []*x509.Certificate) error {
	for i, issuer := range chain[1:] {
		certificate, current := chain[i], false
		isCertificate := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(certificate.SerialNumber) == 0 }
		for _, list := range s.revocations {
			if list.CheckSignatureFrom(issuer) != nil {
				continue
			}
			if slices.ContainsFunc(list.RevokedCertificateEntries, isCertificate) {
				return fmt.Errorf("%w %q: it is revoked", errRevocation, certificate.Subject)
			}
			current = current || list.NextUpdate.IsZero() || time.Now().Before(list.NextUpdate)
		}
		if !current {
			return fmt.Errorf("%w %q: its issuer has no current list", errRevocation, certificate.Subject)
		}
	}
	return nil
}
