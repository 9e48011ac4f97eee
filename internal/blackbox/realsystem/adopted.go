package realsystem

import (
	"fmt"
	"strings"

	"github.com/torture-harness/torture/system"
)

// Adopted returns a line with the ports and data directories of those nodes for which the images have
// decided them, or "". declared is the system before its images were known.
func Adopted(declared, resolved system.System) string {
	var texts []string
	names := map[string][]string{}
	for i, n := range resolved.Nodes {
		if before := declared.Nodes[i]; before.Port == n.Port && len(before.Data) == len(n.Data) && len(n.Data) > 0 {
			continue
		}
		port := "no port"
		if n.Port != 0 {
			port = fmt.Sprintf("port %d", n.Port)
		}
		text := port + " and no data volume"
		if len(n.Data) > 0 {
			text = port + " and data in " + strings.Join(n.Data, ", ")
		}
		if names[text] == nil {
			texts = append(texts, text)
		}
		names[text] = append(names[text], n.Name)
	}
	for i, text := range texts {
		verb := " has "
		if len(names[text]) > 1 {
			verb = " have "
		}
		texts[i] = strings.Join(names[text], ", ") + verb + text
	}
	if texts == nil {
		return ""
	}
	return "according to the container images, " + strings.Join(texts, "; ")
}
