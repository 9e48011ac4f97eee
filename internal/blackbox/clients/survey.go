package clients

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/blackbox/database"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/histories/replica"
	"github.com/torture-harness/torture/system"
)

const (
	// surveyEvery is the pause between two surveys. It also limits the wait for each answer, except in a final survey.
	surveyEvery = time.Second
	// finalPauseMin is the first pause between final surveys. It doubles up to surveyEvery.
	finalPauseMin = 25 * time.Millisecond
	// finalTimeout limits the reading of a server's data, and silentTimeout does so if it did not answer the survey before.
	finalTimeout, silentTimeout = time.Minute, 10 * time.Second
)

// A Surveyor records the state of a system's servers throughout a run. It has one connection to each of them.
type Surveyor struct {
	group   *Group
	now     func() histories.Time
	record  func(histories.Op)
	builtin bool // the clients are those of a database

	posts []*post
	goals map[string]uint64 // by shard: the latest position of its primary

	final      chan struct{} // closed by BeginFinal
	beginFinal func()
}

// A post is a place at which a Surveyor asks.
type post struct {
	node       system.Node
	advertised string // "": the node itself; else a server to which the node has led
	client     system.Client
	duplicate  bool // another post has the same server
	answered   bool // in the latest survey
}

// Surveyor returns the surveyor of the nodes that realsystem.Surveyed names, or nil if there are none.
// now returns the time of the history. Start must have succeeded.
func (g *Group) Surveyor(now func() histories.Time, record func(histories.Op)) *Surveyor {
	s := &Surveyor{group: g, now: now, record: record, goals: map[string]uint64{}, final: make(chan struct{})}
	_, s.builtin = realsystem.DatabaseOf(&g.cfg.System)
	s.beginFinal = sync.OnceFunc(func() { close(s.final) })
	for _, n := range realsystem.Surveyed(g.cfg.System) {
		s.posts = append(s.posts, &post{node: n})
	}
	if s.posts == nil {
		return nil
	}
	return s
}

// BeginFinal makes all further surveys final. It does nothing for a nil Surveyor.
func (s *Surveyor) BeginFinal() {
	if s != nil {
		s.beginFinal()
	}
}

// Run takes surveys until ctx ends. Before the final ones, it records only those that show a change. Without a built-in
// client, it records a single survey, for its clock and its addresses.
func (s *Surveyor) Run(ctx context.Context) {
	defer func() {
		for _, p := range s.posts {
			if p.client != nil {
				_ = p.client.Close() // it has changed nothing
			}
		}
	}()
	var recorded []replica.Server
	for pause, final, begins := surveyEvery, false, s.final; ; {
		survey := replica.Survey{Began: s.now(), Clock: time.Now().UTC(), Final: final}
		survey.Servers = s.take(ctx, final)
		if ctx.Err() != nil {
			return
		}
		if final || recorded == nil || !slices.EqualFunc(recorded, survey.Servers, standsAlike) {
			s.record(survey.Op())
			recorded = survey.Servers
		}
		if !s.builtin {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-begins:
			pause, final, begins = finalPauseMin, true, nil
		case <-time.After(max(pause, (s.now() - survey.Began).Duration())): // reading much data must leave the servers time
			pause = min(2*pause, surveyEvery)
		}
	}
}

// standsAlike reports whether a and b differ only in what changes all the time.
func standsAlike(a, b replica.Server) bool {
	a.Position, b.Position, a.Error, b.Error = min(a.Position, 1), min(b.Position, 1), "", ""
	return a == b
}

// take asks at all posts, and at the servers to which these lead.
func (s *Surveyor) take(ctx context.Context, final bool) (servers []replica.Server) {
	ids := map[string]bool{}
	for asked := 0; asked < len(s.posts); {
		round := s.posts[asked:]
		asked = len(s.posts)
		for i, seen := range database.Each(round, func(p *post) database.Sighting { return s.ask(ctx, p, final) }) {
			p := round[i]
			p.duplicate = p.duplicate || p.advertised != "" && seen.ID != "" && ids[seen.ID]
			ids[seen.ID] = true
			s.addPosts(p.node, seen.Neighbours)
			if !p.duplicate && !seen.Guide {
				servers = append(servers, seen.Server)
			}
		}
	}
	for i, server := range servers {
		servers[i].Behind = server.Role == replica.Replica && server.Position < s.goals[server.Shard]
	}
	for _, server := range servers {
		if server.Role == replica.Primary {
			s.goals[server.Shard] = server.Position
		}
	}
	return servers
}

// addPosts adds a post for each new one of the addresses that a node has advertised.
func (s *Surveyor) addPosts(guide system.Node, addresses []string) {
	for _, address := range addresses {
		known := slices.ContainsFunc(s.posts, func(p *post) bool { return p.advertised == address || p.node.Address == address })
		if !known {
			s.posts = append(s.posts, &post{node: guide, advertised: address})
		}
	}
}

// ask returns what the server of p tells.
func (s *Surveyor) ask(ctx context.Context, p *post, final bool) (seen database.Sighting) {
	limit := surveyEvery
	if final && p.answered {
		limit = finalTimeout
	} else if final {
		limit = silentTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var err error
	if p.client == nil && s.builtin {
		p.client, err = s.group.dial(ctx, p.node.Name)
	}
	if describer, ok := p.client.(database.Describer); ok && !p.duplicate {
		seen, err = describer.Describe(ctx, p.advertised, final)
	}
	if err != nil {
		seen.Error = err.Error()
	}
	p.answered, seen.Address = seen.Role != "", p.advertised
	if p.advertised == "" {
		seen.Node, seen.Address = p.node.Name, p.node.Address
	}
	return seen
}
