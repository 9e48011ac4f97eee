package database

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"os"

	"github.com/torture-harness/torture/system"
)

// TLSFiles has the paths of PEM files. Each may be "".
type TLSFiles struct {
	Authority        string // replaces the system's authorities
	Certificate, Key string // of the client; without a Key, the file Certificate must have it
}

// Load returns the settings of TLS for these files. The caller must set the name of the server.
func (f TLSFiles) Load() (*tls.Config, error) {
	config := &tls.Config{}
	if f.Authority != "" {
		text, err := os.ReadFile(f.Authority)
		if err != nil {
			return nil, fmt.Errorf("read the authority's certificate: %w", err)
		}
		if config.RootCAs = x509.NewCertPool(); !config.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s has no certificate: want a PEM file of the authority", f.Authority)
		}
	}
	if f.Certificate+f.Key != "" {
		pair, err := tls.LoadX509KeyPair(f.Certificate, cmp.Or(f.Key, f.Certificate))
		if err != nil {
			return nil, fmt.Errorf("read the client's certificate %q and its key %q: %w", f.Certificate, f.Key, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// HostName returns the name that the certificate of the node at e must have.
func (c Config) HostName(e system.Endpoint) string {
	host, _, _ := net.SplitHostPort(e.Address)
	return cmp.Or(c.HostNames[e.Node], host)
}

// AcceptAnyName makes config accept each certificate that one of its authorities has signed, for any host. Package tls
// cannot verify a chain without a name.
func AcceptAnyName(config *tls.Config) {
	config.InsecureSkipVerify = true
	config.VerifyConnection = func(state tls.ConnectionState) error {
		_, err := VerifyChain(state, config.RootCAs)
		return err
	}
}

// VerifyChain returns the certificates from that of the server to one of roots. It accepts any name.
func VerifyChain(state tls.ConnectionState, roots *x509.CertPool) ([]*x509.Certificate, error) {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, certificate := range state.PeerCertificates[1:] {
		options.Intermediates.AddCert(certificate)
	}
	chains, err := state.PeerCertificates[0].Verify(options)
	if err != nil {
		return nil, &tls.CertificateVerificationError{Err: err}
	}
	return chains[0], nil
}
