package dbserver

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// An Authority is a certificate authority of a test. Its fields are the paths of PEM files that any user can read.
type Authority struct {
	Root string // the authority's own certificate
	// Certificate is valid for a server at 127.0.0.1, but not at localhost. It is also valid for a client.
	Certificate, Key string
	// Revoked is a revocation list that has Certificate, and NoneRevoked is an empty one.
	Revoked, NoneRevoked string
}

// NewAuthority returns an authority that no system trusts.
func NewAuthority(t testing.TB) *Authority {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := Dir(t)
	save := func(name, kind string, der []byte) string {
		path := filepath.Join(dir, name)
		must(os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o644))
		return path
	}
	newKey := func() *ecdsa.PrivateKey {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		must(err)
		return key
	}
	rootKey, key := newKey(), newKey()
	from, until := time.Now().Add(-time.Hour), time.Now().Add(24*time.Hour)
	root := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "authority of a test"}, NotBefore: from, NotAfter: until,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
	}
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(2), Subject: pkix.Name{CommonName: "127.0.0.1"}, NotBefore: from, NotAfter: until,
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, KeyUsage: x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	rootDER, err := x509.CreateCertificate(rand.Reader, root, root, rootKey.Public(), rootKey)
	must(err)
	leafDER, err := x509.CreateCertificate(rand.Reader, leaf, root, key.Public(), rootKey)
	must(err)
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	must(err)
	issuer, err := x509.ParseCertificate(rootDER)
	must(err)
	revoke := func(name string, entries ...x509.RevocationListEntry) string {
		list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: from, NextUpdate: until, RevokedCertificateEntries: entries}
		der, err := x509.CreateRevocationList(rand.Reader, list, issuer, rootKey)
		must(err)
		return save(name, "X509 CRL", der)
	}
	return &Authority{
		Root: save("root.pem", "CERTIFICATE", rootDER), Certificate: save("certificate.pem", "CERTIFICATE", leafDER), Key: save("key.pem", "PRIVATE KEY", keyDER),
		Revoked: revoke("revoked.crl", x509.RevocationListEntry{SerialNumber: leaf.SerialNumber, RevocationTime: from}), NoneRevoked: revoke("none.crl"),
	}
}
