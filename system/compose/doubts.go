package compose

import (
	"fmt"
	"slices"
	"strings"
)

// doubts returns a line for each sign that a guess may be wrong, with the flag that corrects it.
func (r *reader) doubts(services []*service) (lines []string) {
	serving := filter(services, func(s *service) bool { return s.kind.Serves() })
	var tiers []*service
	for _, s := range serving {
		if !slices.ContainsFunc(tiers, s.mayShareRole) {
			tiers = append(tiers, s)
		}
	}
	if len(tiers) > 1 && slices.ContainsFunc(tiers, func(s *service) bool { return !s.stated }) {
		lines = append(lines, fmt.Sprintf("These services seem to run different programs, but all take clients: %s. Check that each is a member.%s", joinNames(tiers, "", ", "), r.entryAdvice(services)))
	}
	if r.application && r.entryDoubt != "" {
		lines = append(lines, r.entryDoubt)
	}
	guessed := filter(serving, func(s *service) bool { return !s.stated })
	if steps := filter(guessed, func(s *service) bool { return s.runsAfterMembers(services) }); len(steps) > 0 {
		lines = append(lines, "A service runs its own program after the members. If it only sets them up, pass --treat "+joinNames(steps, "=job", ","))
	}
	if replicas := filter(guessed, (*service).seemsReplica); len(replicas) > 0 && len(replicas) < len(serving) {
		lines = append(lines, "Some services seem to be replicas. If they never take writes, pass --treat "+joinNames(replicas, "=read-only", ","))
	}
	for _, s := range serving {
		if s.port.usual != 0 && r.settings.Port == nil {
			return append(lines, fmt.Sprintf("Clients of %s usually use port %d. If %d is that of a web page, pass --port %[2]d", s.product.name, s.port.usual, s.port.port))
		}
	}
	return lines
}

// entryAdvice returns a sentence with the flag that would give all clients to one service, or "" if none would.
func (r *reader) entryAdvice(services []*service) string {
	if slices.ContainsFunc(services, (*service).isStatedEntry) {
		return ""
	}
	entry, _ := r.bestEntry(filter(withPart(services, partServer, partWorker), func(s *service) bool { return s.kind.Serves() }), services)
	if entry == nil {
		return ""
	}
	return fmt.Sprintf(" If clients use only one, name it, as in --treat %s=node", entry.Name)
}

// seemsReplica reports whether the name or the command of s is that of a follower which refuses writes.
func (s *service) seemsReplica() bool {
	if s.product == nil || !listedIn("PostgreSQL MySQL Redis", s.product.name) {
		return false
	}
	named := slices.ContainsFunc(tokens(s.Name), func(word string) bool { return listedIn("replica standby slave secondary follower", word) })
	return named || s.words["--replicaof"] || s.words["--slaveof"]
}

func joinNames(services []*service, suffix, separator string) string {
	var names []string
	for _, s := range services {
		names = append(names, s.Name+suffix)
	}
	return strings.Join(names, separator)
}
