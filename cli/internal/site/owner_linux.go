package site

import (
	"encoding/binary"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
)

// OwnerOnly returns a handler that passes to next only the requests of this process's user and of root. Any user
// can connect to a loopback port, and would otherwise read a store that its permissions keep from that user.
func OwnerOnly(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		client, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address has no socket
		server := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr).AddrPort()
		user, found := socketOwner(client, server)
		if !found || user != "0" && user != strconv.Itoa(os.Geteuid()) {
			http.Error(w, "this server answers only to the user who started it. To pass runs on, use the command share", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// socketOwner returns the user ID of the open TCP socket with these ends. An IPv6 socket can have IPv4 addresses too.
func socketOwner(local, remote netip.AddrPort) (user string, found bool) {
	const localField, remoteField, userField, inodeField = 1, 2, 7, 9
	for file, addressLength := range map[string]int{"/proc/net/tcp": net.IPv4len, "/proc/net/tcp6": net.IPv6len} {
		table, _ := os.ReadFile(file) // a kernel without IPv6 lacks the second file
		from, to := kernelForm(local, addressLength), kernelForm(remote, addressLength)
		for line := range strings.Lines(string(table)) {
			f := strings.Fields(line)
			// A closed socket has no inode, and is listed as root's.
			if len(f) > inodeField && f[localField] == from && f[remoteField] == to && f[inodeField] != "0" {
				return f[userField], true
			}
		}
	}
	return "", false
}

// kernelForm returns an IPv4 address and its port as the kernel's table for addresses of that length prints them.
func kernelForm(end netip.AddrPort, addressLength int) string {
	var text string
	mapped := end.Addr().As16()
	for i := len(mapped) - addressLength; i < len(mapped); i += 4 {
		text += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(mapped[i:]))
	}
	return fmt.Sprintf("%s:%04X", text, end.Port())
}
