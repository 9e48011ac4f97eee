//go:build unix

package externaltest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/torture-harness/torture/cli/internal/clitest"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/testaid/short"
	"github.com/torture-harness/torture/internal/testaid/stranger/strangertest"
)

func TestVariants(t *testing.T) {
	short.Skip(t, "runs in real time")
	depot := strangertest.DepotExecutable(t)
	d := clitest.DepotAt(t, depot, "")
	// greeting returns the depot with a client that has another answer to hello.
	greeting := func(answer string) clitest.Depot {
		return clitest.Depot{Address: d.Address, Client: d.Client + " | { read -r hello; echo '" + answer + "'; cat; }"}
	}
	t.Run("supported", func(t *testing.T) {
		// With one client, the seed decides which operations succeed.
		got := d.Run(t, "--clients", "1", "--seed", "1", "--workload", "cas", "--variants", "deletes,large-values", "--json")
		got.Want(t, clitest.ExitValid)
		history := filepath.Join(clitest.Decode[conduct.Outcome](t, got).Run, store.HistoryName)
		if text := clitest.Read(t, history); !strings.Contains(text, `"delete"`) || !strings.Contains(text, `"sizes"`) {
			t.Error("the history lacks deletes or sizes")
		}
		bare := filepath.Join(t.TempDir(), store.HistoryName)
		if err := os.Rename(history, bare); err != nil {
			t.Fatal(err)
		}
		clitest.Run(t, "check", bare).Want(t, clitest.ExitValid)
	})
	t.Run("damaged", func(t *testing.T) {
		clitest.DepotAt(t, depot, "cut-values").Run(t, "--clients", "1", "--seed", "1", "--variants", "large-values").Want(t, clitest.ExitInvalid, "damaged value")
	})
	t.Run("refused", func(t *testing.T) {
		greeting(`{}`).Run(t, "--variants", "deletes").Want(t, clitest.ExitFailed, `{"supports":["deletes"]}`)
		greeting(`{"supports":"deletes"}`).Run(t, "--variants", "deletes").Want(t, clitest.ExitFailed, `{"supports":["deletes"]}`)
		d.Run(t, "--variants", "several-sets").Want(t, clitest.ExitUsage, "it has write-once, many-keys, large-values, deletes")
		d.Run(t, "--variants", "write-once", "--keys", "uniform:9").Want(t, clitest.ExitUsage, "its own keys")
		d.Run(t, "--variants", "deletes", "--model", "causal").Want(t, clitest.ExitUsage, "linearizable registers")
	})
	t.Run("drawn", func(t *testing.T) {
		first := clitest.Decode[conduct.Outcome](t, greeting(`{"supports":["large-values","unheard-of"]}`).Run(t, "--variants", "none", "--json"))
		m := first.Manifest
		m.Variants, m.VariantsDrawn = []string{"write-once", "several-sets", "large-values", "deletes"}, true
		if err := store.Dir(first.Run).Save(store.ManifestName, m); err != nil {
			t.Fatal(err)
		}
		again := clitest.Run(t, "replay", first.Run, "--json", "--store", t.TempDir())
		again.Want(t, clitest.ExitValid, "the variant deletes")
		dir := store.Dir(clitest.Decode[conduct.Outcome](t, again).Run)
		var stored store.Manifest
		if err := dir.Load(store.ManifestName, &stored); err != nil || stored.VariantsDrawn || !slices.Equal(stored.Variants, []string{"write-once", "large-values"}) {
			t.Errorf("the run has recorded %+v, %v", stored, err)
		}
		if strings.Contains(clitest.Read(t, dir.Path(store.HistoryName)), `"delete"`) {
			t.Error("the client got a delete")
		}
	})
}
