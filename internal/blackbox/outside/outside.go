// Package outside finds the addresses of the host and of other machines in the settings of a container. A run blocks
// them, so a user should hear of them before it starts. The search may miss addresses, since the blocking does not depend on it.
package outside

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/blackbox/egress"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/system"
)

var (
	// dotted matches a name with dots or an IPv4 address, and its port.
	dotted = regexp.MustCompile(`([\w-]+(?:\.[\w-]+)+)(:\d{1,5}\b)?`)
	// domainName matches a name that ends as those of the DNS do.
	domainName = regexp.MustCompile(`\.[a-z]{2,}$`)
	// beforeHost matches the text before the host of a URL or a login, and before the value of a setting such as DB_HOST or -h.
	beforeHost = regexp.MustCompile(`(?i)(?:://|:[^\s/]*@|://[^\s/]*@|(?:host(?:name)?s?|servers?|addr(?:ess)?|endpoints?|brokers?|(?:^|\s)-h)[= ]['"]?(?:[\w.:-]+,)*)$`)
	// restOfLogin matches the text between the name of a user and the host.
	restOfLogin = regexp.MustCompile(`^(?::[^\s/@,]*)?@`)
	// ownAddress matches the variables that usually have a service's own public address.
	ownAddress = regexp.MustCompile(`(?i)origin|public|virtual`)
	// undialed matches the settings with the addresses that a service admits or advertises, or with a version.
	undialed = regexp.MustCompile(`(?i)allow|cors|trusted|no_proxy|letsencrypt|advertis|announce|(?:^|_)version$`)
	// lastOption matches a text that ends within the value of an option. Its group is the option's name.
	lastOption = regexp.MustCompile(`(?:^|\s)-+([\w.-]+)[= ]\S*$`)
	// ofStore matches the variables that have the address of a store all the same, as ORIGIN_DB_URL or a URL with a login does.
	ofStore = regexp.MustCompile(`(?i)^(?:\w*_)?(?:db|database)[_=]|://[^\s/]*@`)
)

// A Passage is a text of a container that may have addresses.
type Passage struct {
	Where     string // the key, the variable or the file that has it
	text      string
	masked    func() string // returns text without its secrets
	onlyAlias bool          // only the names of the host count
}

// Variable returns the passage of NAME=value. secrets is called only if it has an address.
func Variable(variable string, secrets func() *secret.Set) Passage {
	name, value, _ := strings.Cut(variable, "=")
	isStore := ofStore.MatchString(variable)
	if undialed.MatchString(name) && !isStore {
		return Passage{Where: name}
	}
	masked := func() string { return secrets().Variables(map[string]string{name: value})[name] }
	return Passage{name, variable, masked, ownAddress.MatchString(name) && !isStore}
}

// Command returns the passage of a program's arguments. secrets is called only if they have an address.
func Command(where string, args []string, secrets func() *secret.Set) Passage {
	return Passage{where, strings.Join(args, " "), func() string { return strings.Join(secrets().Args(args), " ") }, false}
}

// File returns the passage of a configuration file without its comments. Only the names of the host count there.
func File(where, text string, comment *regexp.Regexp) Passage {
	if !strings.Contains(text, ".internal") && !strings.Contains(text, "docker.for.") { // such a file needs no slow search
		return Passage{Where: where}
	}
	text = comment.ReplaceAllString(text, "")
	return Passage{where, text, func() string { return text }, true}
}

// Surroundings tell the addresses of a run from other ones.
type Surroundings struct {
	names    map[string]bool // in lower case
	subnets  []netip.Prefix
	gateways []netip.Addr
}

// SurroundingsOf returns the surroundings of a system's containers.
func SurroundingsOf(all system.System) Surroundings {
	u := Surroundings{names: map[string]bool{}}
	for _, n := range slices.Concat(all.Nodes, all.Jobs, all.Bystanders) {
		for _, name := range n.Names() {
			u.names[strings.ToLower(name)] = true
		}
	}
	for _, n := range all.Networks {
		if subnet, err := netip.ParsePrefix(n.Subnet); err == nil {
			gateway, _ := netip.ParseAddr(n.Gateway)
			u.subnets, u.gateways = append(u.subnets, subnet), append(u.gateways, cmp.Or(gateway, subnet.Addr().Next()))
		}
	}
	return u
}

// Excludes reports whether a host name in lower case, or an IPv4 address, lies outside the run.
func (u Surroundings) Excludes(host string) bool {
	ip, err := netip.ParseAddr(host)
	if err != nil {
		isLoopback := strings.HasSuffix(host, ".localhost") || host == "localhost.localdomain"
		return !u.names[host] && (egress.NamesHost(host) || domainName.MatchString(host) && !isLoopback)
	}
	inSubnet := slices.ContainsFunc(u.subnets, func(subnet netip.Prefix) bool { return subnet.Contains(ip) })
	return slices.Contains(u.gateways, ip) || ip.Is4() && !inSubnet && (ip.IsGlobalUnicast() || ip.IsLinkLocalUnicast())
}

// isEvident reports whether host is an address even without a context that shows it. Other texts with dots may be
// versions or the names of files.
func (u Surroundings) isEvident(host string) bool {
	ip, _ := netip.ParseAddr(host)
	return egress.NamesHost(host) || ip.IsPrivate() || slices.Contains(u.gateways, ip)
}

// Find returns the addresses outside the run that p has, as HOST or HOST:PORT. extraHosts has the addresses of
// names that the container resolves by itself. No result is a part of a secret, except for the well-known names of the host.
func (u Surroundings) Find(p Passage, extraHosts map[string][]string) (all []string) {
	found := u.find(p, extraHosts)
	if found == nil {
		return nil
	}
	shown := map[string]bool{}
	for _, m := range dotted.FindAllString(p.masked(), -1) {
		shown[m] = true
	}
	for _, address := range found {
		host, _, _ := strings.Cut(address, ":")
		if shown[address] {
			all = append(all, strings.ToLower(address))
		} else if egress.NamesHost(host) {
			all = append(all, host)
		}
	}
	return all
}

// find is like Find, and disregards secrets.
func (u Surroundings) find(p Passage, extraHosts map[string][]string) (all []string) {
	const contextMax = 200
	text := p.text
	for _, at := range dotted.FindAllStringSubmatchIndex(text, -1) {
		address, host, hasPort := text[at[0]:at[1]], strings.ToLower(text[at[2]:at[3]]), at[4] >= 0
		before, after := text[max(0, at[0]-contextMax):at[0]], text[at[1]:min(len(text), at[1]+contextMax)]
		target := host
		if len(extraHosts[host]) > 0 {
			target = extraHosts[host][0]
		}
		if !u.Excludes(target) || p.onlyAlias && !egress.NamesHost(host) {
			continue
		}
		isKey := strings.HasPrefix(after, "=") // as in kafka.server=INFO,state.change.logger=INFO
		inAddress := hasPort || !isKey && beforeHost.MatchString(before)
		isRange := !inAddress && strings.HasPrefix(after, "/")
		option := lastOption.FindStringSubmatch(before)
		isUndialed := option != nil && undialed.MatchString(option[1])
		_, malformed := egress.Parse(address)
		if (inAddress || target != host || u.isEvident(host)) && !isRange && !isUndialed && !restOfLogin.MatchString(after) && malformed == nil {
			all = append(all, address)
		}
	}
	return all
}
