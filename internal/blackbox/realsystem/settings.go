package realsystem

import (
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/plural"
	"github.com/torture-harness/torture/internal/base/shell"
	"github.com/torture-harness/torture/internal/histories/targetkind"
	"github.com/torture-harness/torture/internal/system/upgrade"
	"github.com/torture-harness/torture/system"
)

// combinationsMax is the largest number of combinations of a compose file's settings among which hunts draw.
// With a finite number, a hunt can verify all of them in advance, and send them to pods that lack the file.
const combinationsMax = 64

// A Declaration is a user's system with the settings that hunts draw for it.
type Declaration struct {
	System system.System       // without any drawn value
	Open   map[string][]string // the possible values of each variable that hunts draw
	Given  map[string]string   // the value of each declared variable that the user has set

	load   func(values map[string]string) (system.System, error)
	loaded map[string]system.System // by keyOf
}

// NewDeclaration returns the declaration of s. load returns the system for other values of the variables.
// The result is not safe for concurrent use.
func NewDeclaration(s system.System, open map[string][]string, given map[string]string, load func(map[string]string) (system.System, error)) Declaration {
	return Declaration{s, open, given, load, map[string]system.System{}}
}

// Combinations returns the combinations of values among which hunts draw, or nil if no variable is open. Each
// includes d.Given. All values of a variable are about equally frequent, and their order depends only on its name.
func (d Declaration) Combinations() (all []map[string]string) {
	if len(d.Open) == 0 {
		return nil
	}
	for i := range combinationsMax {
		all = append(all, map[string]string{})
		maps.Copy(all[i], d.Given)
	}
	for name, values := range d.Open {
		h := fnv.New64a()
		h.Write([]byte(name))
		for i, n := range rand.New(rand.NewPCG(h.Sum64(), 0)).Perm(len(all)) {
			all[i][name] = values[n%len(values)]
		}
	}
	return all
}

// With returns the system for one of the Combinations.
func (d Declaration) With(values map[string]string) (system.System, error) {
	key := keyOf(values)
	if s, ok := d.loaded[key]; ok {
		return s, nil
	}
	s, err := d.load(values)
	if err == nil {
		err = errors.Join(s.Validate(), d.checkChange(s))
	}
	if err != nil {
		return s, fmt.Errorf("with %s: %w\nChange the values in x-torture.settings, or set a variable so that the hunt does not vary it", key, err)
	}
	d.loaded[key] = s
	return s, nil
}

func keyOf(values map[string]string) string { return strings.Join(shell.Assignments(values), " ") }

// checkChange returns an error if s differs from d.System in a way that a hunt cannot follow.
func (d Declaration) checkChange(s system.System) error {
	usual := slices.Concat(d.System.Nodes, d.System.Jobs, d.System.Bystanders)
	for _, n := range slices.Concat(s.Nodes, s.Jobs, s.Bystanders) {
		if !slices.ContainsFunc(usual, func(o system.Node) bool {
			return sameImage(o.Image, n.Image) && sameImage(upgrade.Next(o).Image, upgrade.Next(n).Image)
		}) {
			return fmt.Errorf("service %s has another image than by default, but all runs of a hunt test the same images", n.Role)
		}
	}
	if size := len(d.System.Nodes); size < quorumMin && len(s.Nodes) > size {
		return fmt.Errorf("the system has %d nodes, but a hunt has only the faults that suit the default of %d. Make the larger number the default", len(s.Nodes), size)
	}
	return nil
}

// Verify returns an error unless each of the Combinations gives a system. If one value alone causes the
// error, the error names only that value.
func (d Declaration) Verify() error {
	for _, values := range d.Combinations() {
		_, together := d.With(values)
		if together == nil {
			continue
		}
		for _, name := range slices.Sorted(maps.Keys(d.Open)) {
			if _, alone := d.With(map[string]string{name: values[name]}); alone != nil {
				return alone
			}
		}
		return together
	}
	return nil
}

// Describe returns phrases about the system of the run m, such as "3 nodes" and "SNAPSHOT_EVERY=10". It returns
// nil unless m has settings, or is a real system's run whose syncs take time. Secrets are masked.
func Describe(m store.Manifest) (phrases []string) {
	slowSyncs := m.SyncTime > 0 && (m.System || targetkind.Of(m).UserDeclared)
	if len(m.Settings) == 0 && !slowSyncs {
		return nil
	}
	if m.Nodes > 0 {
		phrases = append(phrases, plural.Count(m.Nodes, "node"))
	}
	if m.Clients > 0 {
		phrases = append(phrases, plural.Count(m.Clients, "client"))
	}
	if m.SyncTime > 0 {
		phrases = append(phrases, fmt.Sprint("fsync latency ", m.SyncTime))
	}
	return append(phrases, shell.Assignments(Secrets(nil, nil).Variables(m.Settings))...)
}

// settingsName is the file beside system.json that has a storedSettings.
const settingsName = "settings.json"

type storedSettings struct {
	Open    map[string][]string     `json:"open"`
	Given   map[string]string       `json:"given"`
	Systems map[string]storedSystem `json:"systems"` // of each combination, by keyOf
}

// Export writes d to dir, for a machine that lacks the compose file. It applies adapt to each system.
func (d Declaration) Export(dir store.Dir, adapt func(system.System) (system.System, error)) error {
	saved := map[system.Bytes]string{}
	export := func(s system.System) (storedSystem, error) {
		s, err := adapt(s)
		if err != nil {
			return storedSystem{}, err
		}
		return storeFiles(dir, s, saved)
	}
	usual, err := export(d.System)
	if err != nil {
		return err
	}
	settings := storedSettings{d.Open, d.Given, map[string]storedSystem{}}
	for _, values := range d.Combinations() {
		s, err := d.With(values)
		if err != nil {
			return err
		}
		if settings.Systems[keyOf(values)], err = export(s); err != nil {
			return err
		}
	}
	return errors.Join(dir.Save(store.SystemName, usual), dir.Save(settingsName, settings))
}

// Import returns the declaration that Export has written to dir.
func Import(dir store.Dir) (Declaration, error) {
	s, err := loadDeclaration(dir)
	if err != nil {
		return Declaration{}, err
	}
	var settings storedSettings
	if err := dir.Load(settingsName, &settings); err != nil && !errors.Is(err, fs.ErrNotExist) { // the file is optional
		return Declaration{}, err
	}
	loaded := map[string]system.Bytes{}
	return NewDeclaration(s, settings.Open, settings.Given, func(values map[string]string) (system.System, error) {
		stored, ok := settings.Systems[keyOf(values)]
		if !ok {
			return system.System{}, fmt.Errorf("%s lacks this combination", dir.Path(settingsName))
		}
		return restoreFiles(dir, stored, loaded)
	}), nil
}
