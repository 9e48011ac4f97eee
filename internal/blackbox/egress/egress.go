// Package egress reads the addresses outside a run to which a system's containers may connect.
package egress

import (
	"errors"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// The keys of x-torture that list such addresses.
const (
	AllowKey = "allow-egress"
	DenyKey  = "deny-egress"
)

// Host is the engines' keyword for the machine on which they run, and HostName is the usual name of that machine.
const (
	Host     = "host-gateway"
	HostName = "host.docker.internal"
)

// Everywhere is the address that stands for all others.
const Everywhere = "0.0.0.0/0"

// Forms describes the texts that Parse accepts, for errors.
const Forms = "a host name, an IPv4 address or a range such as 10.1.0.0/16, with an optional :PORT"

var (
	hostAlias = regexp.MustCompile(`^(?:host-gateway|(?:host|gateway|vm)\.(?:docker|containers|lima|orb|rancher-desktop|minikube|k3d)\.internal|docker\.for\.(?:mac|win)\.(?:localhost|host\.internal))$`)
	// hostName matches no malformed IP address, since its last label has a letter.
	hostName = regexp.MustCompile(`^(?:[\w-]+\.)*[\w-]*[a-z][\w-]*$`)
)

// NamesHost reports whether name, in lower case, is one that engines and their virtual machines give to the host.
func NamesHost(name string) bool { return hostAlias.MatchString(name) }

// An Address is a destination of TCP and UDP packets. It has either a Name or a Range.
type Address struct {
	Name  string       `json:"name,omitempty"` // in lower case
	Range netip.Prefix `json:"range,omitzero"`
	Port  uint16       `json:"port,omitempty"` // 0: all ports, and all other protocols
}

// Only returns the range that has only addr.
func Only(addr netip.Addr) netip.Prefix { return netip.PrefixFrom(addr, addr.BitLen()) }

// Parse returns the address in text. Its error says what is wanted instead, and does not quote text.
func Parse(text string) (Address, error) {
	var a Address
	host, port, hasPort := strings.Cut(strings.ToLower(text), ":")
	if hasPort {
		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil || number == 0 {
			return Address{}, errors.New(Forms)
		}
		a.Port = uint16(number)
	}
	if hostName.MatchString(host) {
		a.Name = host
	} else {
		if !strings.Contains(host, "/") {
			host += "/32"
		}
		prefix, err := netip.ParsePrefix(host)
		if err != nil {
			return Address{}, errors.New(Forms)
		}
		a.Range = prefix.Masked()
	}
	if a.Name == "localhost" || a.Range.Addr().IsLoopback() {
		return Address{}, errors.New(HostName + " for the host, since each container has a loopback address of its own")
	}
	return a, nil
}

// IsEverywhere reports whether a stands for all addresses and ports.
func (a Address) IsEverywhere() bool { return a.Range.Bits() == 0 && a.Port == 0 }

// Covers reports whether a includes the host of b, at the port of b if both have one. It resolves no name, but
// takes all names of the host for the same.
func (a Address) Covers(b Address) bool {
	switch {
	case a.Port != 0 && b.Port != 0 && a.Port != b.Port:
		return false
	case a.Name != "":
		return a.Name == b.Name || NamesHost(a.Name) && NamesHost(b.Name)
	}
	return a.Range.Bits() == 0 || a.Range.Overlaps(b.Range)
}

// Setting returns a member of x-torture in YAML, with a list of addresses.
func Setting(key string, addresses []string) string {
	return key + `: ["` + strings.Join(addresses, `", "`) + `"]`
}
