package compose

import (
	"path"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/torture-harness/torture/internal/blackbox/treat"
)

// This file recognizes the services that have a product's image or name, but cannot serve its clients.

const (
	witnessWords = "witness arbiter arbitrator tiebreaker"
	// witnessSetting matches a variable or an option that makes a witness.
	witnessSetting = `(?i)^[\w-]*(type|role|mode)=(witness|arbiter|arbitrator)$|^(--|\w+_)?(witness|arbiter)=(true|yes|on|1)$|^--(witness|arbiter)$`
	// launcherWords are in the names of programs, and in the arguments of entrypoints, that may start a server.
	launcherWords = memberWords + " start run launch entrypoint init server agent supervisord tini su gosu runuser quotation " + shells
)

// findWitnesses makes a member internal if it only votes, while another member of its product has the data.
// A member to which the user sends clients is no witness.
func findWitnesses(members []*service) {
	for _, s := range filter(members, func(s *service) bool { return s.seemsWitness() && !s.isStatedEntry() }) {
		s.isWitness = slices.ContainsFunc(members, func(other *service) bool { return other.product == s.product && !other.seemsWitness() })
		if s.isWitness && !s.stated {
			s.kind, s.why = treat.Internal, reason{onLookalike, "a witness, which votes but has no data"}
		}
	}
}

func (s *service) seemsWitness() bool {
	if s.product == nil || s.product.of != "" { // the tiers of a product have their own signs
		return false
	}
	names := strings.Join(append([]string{s.Name, s.imageName()}, s.script.programs...), " ")
	return hasWord(witnessWords, names) || matches(witnessSetting, strings.Join(slices.Concat(s.env, s.Command), "\n"))
}

// startsOtherProgram reports whether s has a database's image or name, but its command is one program that cannot start the server.
// A script may start anything.
func (s *service) startsOtherProgram() bool {
	if len(s.script.programs) != 1 || s.protocol() == "" || s.product.servers == "" {
		return false
	}
	name := s.script.programs[0]
	namesServer := slices.ContainsFunc(s.script.last, func(word string) bool { return serverOf(path.Base(word)) != nil })
	return subcommand.MatchString(name) && !namesServer && !hasWord(launcherWords+" "+witnessWords+" "+s.product.words, name)
}

// runsBesideServer reports whether s starts another program than a server of its product, as a failover manager does.
func (s *service) runsBesideServer(others []*service) bool {
	return s.startsOtherProgram() && slices.ContainsFunc(others, func(server *service) bool { return s.isUnlike(server) && !server.startsOtherProgram() })
}

// isUnlike reports whether s shows no sign of its product's server, and is started otherwise than server, a service of that product.
func (s *service) isUnlike(server *service) bool {
	if s.product == nil || s.product != server.product || s.surelyRunsProduct() || s.sameStem(server) {
		return false
	}
	hasPort := len(common(append([]uint16{s.configured()}, s.product.ports...), s.declaredPorts())) > 0
	isNamedMember := endsIn(memberWords, s.Name) && s.script.programs == nil || hasWord(memberWords, strings.Join(s.script.programs, " "))
	return !hasPort && !isNamedMember && (s.imageName() != server.imageName() || !s.sameTask(server))
}

// mayLackServer reports whether s is unlike a member that surely runs its product, and no member names or follows it.
func (s *service) mayLackServer(members []*service) bool {
	needs := func(other *service) bool {
		return other != s && (other.mentions(s) || other.seemsReplica() && other.dependsOn(s))
	}
	return !slices.ContainsFunc(members, needs) && slices.ContainsFunc(members, func(other *service) bool { return s.isUnlike(other) && other.surelyRunsProduct() })
}

// onlyFillsVolumes reports whether s is unlike a server that waits for it, and writes only to volumes which that server mounts.
// A primary that archives for its standby has a volume of its own too, or the standby names it.
func (s *service) onlyFillsVolumes(others []*service) bool {
	written := slices.DeleteFunc(slices.Clone(s.Volumes), func(v types.ServiceVolumeConfig) bool { return v.ReadOnly })
	return len(written) > 0 && slices.ContainsFunc(others, func(server *service) bool {
		isOwn := func(v types.ServiceVolumeConfig) bool {
			return v.Source == "" || !slices.ContainsFunc(server.Volumes, func(w types.ServiceVolumeConfig) bool { return w.Source == v.Source })
		}
		isServer := server.surelyRunsProduct() || server.imageName() != s.imageName()
		return isServer && server.dependsOn(s) && s.isUnlike(server) && !server.seemsReplica() && !slices.ContainsFunc(written, isOwn)
	})
}

// standsApart reports whether s is a guessed server whose settings show no replication, and which no other server and no job names.
func (s *service) standsApart(servers, all []*service) bool {
	isTied := func(other *service) bool {
		isPeer := slices.Contains(servers, other)
		isNamed := slices.ContainsFunc(s.hosts(), func(host string) bool { return strings.Contains(other.settings, host) }) || other.uses(s) || other.mentions(s)
		return other != s && (isPeer && (s.sameStem(other) || s.uses(other)) || isNamed && (isPeer || other.kind == treat.Job))
	}
	return !s.stated && !matches(replicates+"|"+mayReplicate, noSign.ReplaceAllString(s.settings, " ")) && !slices.ContainsFunc(all, isTied)
}
