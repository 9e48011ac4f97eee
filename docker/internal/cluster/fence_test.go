package cluster

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestAddressesOfTheHostInASubnet(t *testing.T) {
	addr := netip.MustParseAddr
	for name, c := range map[string]struct {
		gateway netip.Addr
		own     []netip.Addr
		want    string
	}{
		"the subnet overlaps with the host's LAN":        {addr("10.1.0.9"), []netip.Addr{addr("10.1.0.9"), addr("10.1.0.20"), addr("10.2.0.1")}, "[10.1.0.9 10.1.0.20]"},
		"torture's machine has the address of a node":    {addr("10.1.0.9"), []netip.Addr{addr("10.1.0.2")}, "[10.1.0.9]"},
		"the engine does not tell its choice of gateway": {netip.Addr{}, nil, "[10.1.0.1]"},
	} {
		var fs fences
		fs.addNetwork(netip.MustParsePrefix("10.1.0.0/24"), c.gateway, c.own)
		if got := fmt.Sprint(fs.host); got != c.want {
			t.Errorf("%s: the host has %s, want %s", name, got, c.want)
		}
	}
}
