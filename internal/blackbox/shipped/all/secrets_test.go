package all

import (
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/internal/histories/corruption"
	"github.com/torture-harness/torture/internal/histories/idempotent"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/nemesis"
	"github.com/torture-harness/torture/system"
)

// A password that equals a word which checkers read must not change that word.
func TestWordsOfCheckersStay(t *testing.T) {
	words := []string{
		string(system.Mismatch), string(system.NotLeader), string(system.Gone), histories.NotReceived, histories.NotSent, corruption.StaysDown, idempotent.KeyInUse,
		histories.CrashExternal, histories.CrashSupervised, histories.CrashRemoved, "timeout", "compacted", "absent", "leader",
		histories.ClientSilent, system.ErrBroken.Error(), "aborted",
	}
	for _, target := range Systems() {
		words = append(words, target.Answers...)
	}
	for _, kind := range slices.Concat(nemesis.Kinds, nemesis.RealKinds) {
		words = append(words, string(kind))
	}
	for _, word := range words {
		passwords := append(strings.Fields(strings.ReplaceAll(word, ":", "")), word[1:])
		if got := secret.New(secret.Sources{Values: passwords}).Text(word); got != word {
			t.Errorf("%s becomes %s", word, got)
		}
	}
}
