package cluster

import (
	"github.com/docker/docker/api/types"
)

// Adopt treats the nodes as running their first process, without a request to the engine. A node's container
// has the node's name as its ID, and connect returns the connection to its agent. Tests with a fake engine
// call Adopt instead of Start, and release instead of Close.
func (cl *Cluster) Adopt(connect func(node string) types.HijackedResponse) (release func()) {
	for _, m := range cl.Members {
		m.NodeID, m.AgentID, m.state = m.Name, m.Name+"-agent", Running
		m.beginLife()
		m.Link = m.newLink()
		_ = m.Link.Use(connect(m.Name)) // a new link is not closed
	}
	return func() {
		for _, m := range cl.Members {
			m.Link.Close()
		}
		cl.cancel()
		cl.Working.Wait()
		cl.Engine.Close()
	}
}
