package nodename

import (
	"regexp"
	"slices"
)

// nameOrID matches a name, or an id such as n1.2.7, which is not the name of a node.
var nameOrID = regexp.MustCompile(`\w+(?:[./-]\w+)*`)

// Mentioned returns those of the nodes that a text names, as the error "n4 does not answer" does.
func Mentioned(nodes []string, text string) []string {
	words := nameOrID.FindAllString(text, -1)
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !slices.Contains(words, node) })
}
