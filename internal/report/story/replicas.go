package story

import (
	"fmt"
	"slices"

	"github.com/torture-harness/torture/internal/checker/fact"
)

// replicasDiffer tells what two nodes answered to the probe for their position and digest.
func replicasDiffer(s *scene) []string {
	samples, _ := fact.Samples.In(s.Facts)
	if len(samples) != 2 || !slices.Contains(s.ops, samples[0].Op) || !slices.Contains(s.ops, samples[1].Op) {
		return nil
	}
	own, other := samples[0], samples[1]
	if own.Position != other.Position {
		return []string{fmt.Sprintf("%s was still at %s %s, although %s had reached position %d %s",
			s.actor(own.Op), own.Place(), s.at(own.Op), s.actor(other.Op), other.Position, s.at(other.Op))}
	}
	told := []string{fmt.Sprintf("For %s, %s reported the digest “%s” %s, but %s reported “%s” %s", own.Place(),
		s.actor(other.Op), clip(other.Digest, 80), s.at(other.Op), s.actor(own.Op), clip(own.Digest, 80), s.at(own.Op))}
	if agreed := s.ops[0]; agreed != own.Op && agreed != other.Op {
		told = append(told, "Their digests had last agreed "+s.at(agreed))
	}
	return told
}
