// Package external is the world of a system that already runs. torture sends it operations, but
// neither starts nor observes its nodes. Only the user's commands disturb them, in a drill.
package external

import (
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/histories/worldkind"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/internal/targets/workload"
	"github.com/torture-harness/torture/system"
)

// Place returns the world of systems whose nodes have addresses.
func Place() run.Place {
	w := worldkind.Running
	return run.Place{
		Name: w.Name, Title: w.Title, External: w.External, Launch: launch,
		Timeout: 5 * time.Second, Interval: 3 * time.Second, TimeLimit: func([]string) time.Duration { return time.Minute },
	}
}

// hostName matches the names and addresses of hosts, those of IPv6 without brackets.
var hostName = regexp.MustCompile(`^[\w:][\w.:%-]*$`)

// System returns the declaration of the nodes at these addresses, each of the form host:port. It is
// named after the first host.
func System(addresses []string) (system.System, error) {
	var s system.System
	var errs []error
	for i, address := range addresses {
		host, port, err := net.SplitHostPort(address)
		if number, _ := strconv.ParseUint(port, 10, 32); err != nil || number == 0 || number > 65535 || !hostName.MatchString(host) {
			errs = append(errs, fmt.Errorf("address %q: want HOST:PORT, such as localhost:5432. A client program adds the login, and a built-in client needs a URL such as postgres://USER@HOST/DATABASE", withoutLogin(addresses, i)))
		} else if slices.Contains(addresses[:i], address) {
			errs = append(errs, fmt.Errorf("address %s is named twice: name each node once, and raise --clients for more load", address))
		}
		if i == 0 {
			s.Name = fmt.Sprintf("%.100s", strings.Trim(strings.NewReplacer(":", "-", "%", "-").Replace(host), "-_"))
		}
		s.Nodes = append(s.Nodes, system.Node{Name: fmt.Sprintf("n%d", i+1), Role: "node", Address: address, Boot: histories.Duration(patience)})
	}
	return s, errors.Join(errs...)
}

// Recovery returns the default pause before the final operations of a workload. Without faults,
// only a system that may lag needs one. The result 0 stands for the usual pause.
func Recovery(t workload.Traits) time.Duration {
	if t.Immediate {
		return 100 * time.Millisecond
	}
	return 0
}

// withoutLogin returns the mistaken address i without a user, a password or the value of a setting. A comma may have
// split any of these, so the other addresses count too.
func withoutLogin(addresses []string, i int) string {
	address := addresses[i]
	anyHas := func(pieces []string, mark string) bool { return strings.Contains(strings.Join(pieces, ","), mark) }
	if anyHas(addresses[:i], "=") || anyHas(addresses[i+1:], "@") {
		return secret.Mask
	}
	if name, _, assigns := strings.Cut(address, "="); assigns {
		address = name + "=" + secret.Mask
		if anyHas(addresses[i:i+1], "@") && !strings.Contains(name, "@") { // the = is part of a password
			return secret.Mask
		}
	}
	if at := strings.LastIndex(address, "@"); at >= 0 {
		return secret.Mask + address[at:]
	}
	return address
}
