package compose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/torture-harness/torture/internal/real/treat"
	"github.com/torture-harness/torture/internal/shell"
)

// Earlier releases took every file for a cluster. Each service has a copy with the guesses of those
// releases, so that the summary can name the flags that restore them.

// silent returns a copy of r whose mistakes and notes are dropped.
func (r *reader) silent() *reader {
	copied := *r
	copied.mistakes, copied.notes = nil, nil
	return &copied
}

// guessFormerKinds sets the copy former of each service, with its kind. It must precede all guesses.
func (r *reader) guessFormerKinds(services []*service) {
	var copies []*service
	for _, s := range services {
		copied := *s
		s.former, copies = &copied, append(copies, &copied)
	}
	r.followPorts(r.silent().guessCluster(copies), (*service).sameTier)
}

// guessFormerPorts sets the ports of the copies. It must precede choosePorts.
func (r *reader) guessFormerPorts(services []*service) {
	var members []*service
	for _, s := range filter(services, func(s *service) bool { return s.former.kind.IsNode() }) {
		s.former.node = s.node
		members = append(members, s.former)
	}
	r.silent().choosePorts(members)
}

// corrections returns a line with the flags that restore the guesses of earlier releases, if any differ.
func (r *reader) corrections(services []*service) []string {
	kindChanged := slices.ContainsFunc(services, func(s *service) bool { return s.kind != s.former.kind })
	var kinds, ports []string
	for _, s := range services {
		// A flag that names only some of the services with clients would choose them as the entry.
		if s.kind != s.former.kind || kindChanged && !s.stated && s.kind.Serves() {
			kinds = append(kinds, s.Name+"="+string(s.former.kind))
		}
		if port := r.formerPort(s); port != "" {
			ports = append(ports, s.Name+"="+port)
		}
	}
	var flags []string
	if kinds != nil {
		flags = append(flags, "--treat", shell.Word(strings.Join(kinds, ",")))
	}
	if ports != nil {
		flags = append(flags, "--port", shell.Word(strings.Join(ports, ",")))
	}
	for _, u := range r.guessedShares {
		flags = append(flags, "--data", shell.Word(u.by.Name+"="+u.Target))
	}
	if flags == nil {
		return nil
	}
	return []string{"Earlier releases guessed otherwise. To restore their guesses, add " + strings.Join(flags, " ")}
}

// formerPort returns the value for --port that gives s the port of earlier releases, or "" if it needs none.
func (r *reader) formerPort(s *service) string {
	now, then := s.port, s.former.port
	switch {
	case !s.former.kind.IsNode() || then.why == byPortFlag || s.statesNoPort() || r.settings.Port.Named("", s.handles()...) != "":
		return ""
	case !s.kind.IsNode() && slices.Equal(then.all, []uint16{then.port}): // as a node, it has this port again
		return ""
	case then.port != 0 && then.port != now.port:
		return fmt.Sprint(then.port)
	case then.port == 0 && then.all == nil && (now.port != 0 || now.none && s.former.kind == treat.Internal):
		return treat.ImagePort
	}
	return ""
}
