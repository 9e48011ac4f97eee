package site

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func TestOnlyTheOwnerIsServed(t *testing.T) {
	server := httptest.NewServer(OwnerOnly(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	defer server.Close()
	port := server.Listener.Addr().(*net.TCPAddr).Port
	statusFor := func(user int, dualStack bool) int {
		runtime.LockOSThread() // a socket belongs to the file-system user of the thread that makes it
		defer runtime.UnlockOSThread()
		family, address := unix.AF_INET, unix.Sockaddr(&unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
		if dualStack {
			family, address = unix.AF_INET6, &unix.SockaddrInet6{Port: port, Addr: [16]byte(net.IPv4(127, 0, 0, 1))}
		}
		check(t, unix.Setfsuid(user))
		fd, err := unix.Socket(family, unix.SOCK_STREAM, 0)
		check(t, unix.Setfsuid(os.Geteuid()))
		check(t, err)
		socket := os.NewFile(uintptr(fd), "socket")
		defer socket.Close()
		check(t, unix.Connect(fd, address))
		fmt.Fprint(socket, "GET / HTTP/1.0\r\n\r\n")
		response, err := http.ReadResponse(bufio.NewReader(socket), nil)
		check(t, err)
		return response.StatusCode
	}
	_, noIPv6 := os.Stat("/proc/net/tcp6")
	for _, dualStack := range []bool{false, noIPv6 == nil} {
		if got := statusFor(os.Geteuid(), dualStack); got != http.StatusOK {
			t.Errorf("the owner, dual stack %t: status %d", dualStack, got)
		}
		if os.Geteuid() != 0 {
			continue // only root can act as another user
		}
		const nobody = 65534
		if got := statusFor(nobody, dualStack); got != http.StatusForbidden {
			t.Errorf("another user, dual stack %t: status %d", dualStack, got)
		}
	}
}
