package share

import (
	"bytes"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/base/runfile"
	"github.com/torture-harness/torture/internal/blackbox/realsystem"
	"github.com/torture-harness/torture/internal/blackbox/runlog"
	"github.com/torture-harness/torture/internal/histories/secret"
	"github.com/torture-harness/torture/internal/hunt/hunts"
	"github.com/torture-harness/torture/internal/results/conduct"
	"github.com/torture-harness/torture/internal/run"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/system"
)

// A systemCopy is the copy of a run of a real system, while it is written. A new run has secrets only in its
// declaration and its logs. It trusts no file to be masked already.
type systemCopy struct {
	from, to store.Dir
	trial    *run.Trial
	secrets  *secret.Set
	outline  system.System
}

// copySystemRun copies the run of a real system, and returns its secrets.
func copySystemRun(c *conduct.Conductor, from, to store.Dir) (*secret.Set, error) {
	tr, _, err := c.Open(string(from))
	if err != nil {
		return nil, err
	}
	declared, err := realsystem.Load(from)
	if err != nil {
		return nil, err
	}
	s := &systemCopy{from: from, to: to, trial: tr, secrets: secretsOf(tr)}
	if s.outline, err = realsystem.Outline(declared, s.secrets); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(string(to), 0o777); err != nil {
		return nil, err
	}
	if err := eachFile(from, s.add); err != nil {
		return nil, err
	}
	if err := to.Save(realsystem.OutlineName, s.outline); err != nil {
		return nil, err
	}
	explanation, err := writePage(to, c.Limits)
	if err != nil || tr.Manifest.Drill == nil || explanation == nil {
		return s.secrets, err
	}
	result, err := readFile(to, store.ResultName)
	if err != nil {
		return nil, err
	}
	return s.secrets, to.SaveFile(store.ResultName, withExplanation(result, explanation))
}

// secretsOf returns the secrets of a run. The declaration may not list those of the settings.
func secretsOf(tr *run.Trial) *secret.Set {
	var settings []string
	for name, value := range tr.Manifest.Settings {
		settings = append(settings, name+"="+value)
	}
	declared := *tr.System
	declared.Secrets = slices.Concat(declared.Secrets, secret.New(secret.Sources{Variables: settings}).Values())
	return realsystem.Secrets(&declared, tr.Manifest.Args)
}

// writePage makes the report of a copied run with a verdict anew, from the masked files, and returns its explanation.
// The original has its events in compressed form, where no search would find a secret.
func writePage(copied store.Dir, limits store.Limits) (explanation []string, err error) {
	if head, err := copied.ReadResult(limits); err != nil || head.Verdict == "" {
		return nil, nil
	}
	o, err := hunts.OpenRun(string(copied), "torture", limits)
	if err != nil {
		return nil, err
	}
	var page bytes.Buffer
	if err := report.HTML(&page, o.Input()); err != nil {
		return nil, err
	}
	return report.Explanation(o.Input()), copied.SaveFile(store.ReportName, page.Bytes())
}

// add copies a file of the run in masked form, or leaves it out.
func (s *systemCopy) add(name string) error {
	folder, base := path.Split(name)
	node, ofNode := strings.CutPrefix(path.Clean(folder), "nodes/")
	switch {
	case ofNode && (base == store.NodeLogName || base == store.ClientLogName):
		return s.addLog(node, base)
	case folder != "":
		return nil
	case strings.TrimSuffix(base, ".zst") == store.HistoryName, base == store.ScheduleName:
		return s.addOps(name)
	case base == store.ManifestName:
		return s.rewrite(name, func(text []byte) []byte { return maskManifests(text, s.secrets) })
	case base == store.ResultName, base == store.LogName:
		return s.rewrite(name, s.maskResult)
	case runfile.IsProgramLog(name):
		return s.rewrite(name, func(text []byte) []byte { return []byte(s.secrets.Log(string(text))) })
	case isPage(name) && name != store.ReportName, name == runfile.Goroutines:
		return s.rewrite(name, func(text []byte) []byte { return []byte(s.secrets.Text(string(text))) })
	}
	return nil
}

// maskResult masks the result of the run, or torture's log. Both may quote the logs of nodes.
func (s *systemCopy) maskResult(text []byte) []byte {
	if s.trial.Manifest.Drill != nil {
		text = omitInResult(text)
	}
	return maskQuotes(s.secrets.JSON(maskManifests(text, s.secrets)))
}

// rewrite copies a file in masked form. It does not use SaveFile, which would make the log of a program private.
func (s *systemCopy) rewrite(name string, mask func([]byte) []byte) error {
	text, err := readFile(s.from, name)
	if err != nil {
		return err
	}
	return os.WriteFile(s.to.Path(name), mask(text), 0o644)
}

// addOps copies a history or a schedule. The copy of a compressed one is plain.
func (s *systemCopy) addOps(name string) error {
	f, err := s.from.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	name, isPacked := strings.CutSuffix(name, ".zst")
	if !isPacked {
		return copyOps(f, s.to, name, s.secrets)
	}
	if plain, err := s.from.Open(name); err == nil { // it takes precedence
		return plain.Close()
	}
	unpacked, err := zstd.NewReader(f)
	if err != nil {
		return err
	}
	defer unpacked.Close()
	return copyOps(unpacked, s.to, name, s.secrets)
}

// hiddenLine replaces a line of a log that matches a fatal pattern only after masking.
const hiddenLine = "[torture has left out a line with a secret]"

// addLog copies a log in masked form. If a pattern matches a fatal line only before it is masked, the outline gets a
// pattern for the masked line. No other line becomes fatal.
func (s *systemCopy) addLog(node, name string) error {
	i := slices.IndexFunc(s.outline.Nodes, func(n system.Node) bool { return n.Name == node })
	if i < 0 || name != store.NodeLogName {
		return runlog.Copy(s.from, s.to, node, name, s.secrets.Log)
	}
	patterns, err := s.trial.LogPatterns(node)
	if err != nil {
		return err
	}
	outlined, declared := &s.outline.Nodes[i], s.trial.System.Nodes[i]
	kept := slices.DeleteFunc(slices.Clone(patterns), func(p *regexp.Regexp) bool {
		return slices.Contains(declared.FatalLogs, p.String()) && !slices.Contains(outlined.FatalLogs, p.String())
	})
	added := 0
	return runlog.Copy(s.from, s.to, node, name, func(line string) string {
		masked := s.secrets.Log(line)
		if masked == line && len(kept) == len(patterns) {
			return line
		}
		wasFatal, isFatal := matchesAny(patterns, line), matchesAny(kept, masked)
		if isFatal && !wasFatal {
			return hiddenLine
		}
		if wasFatal && !isFatal && added < checker.CasesMax { // a result lists no more lines
			outlined.FatalLogs = append(outlined.FatalLogs, "^"+regexp.QuoteMeta(strings.ToValidUTF8(masked, "\uFFFD"))+"$")
			added++
		}
		return masked
	})
}

func matchesAny(patterns []*regexp.Regexp, line string) bool {
	return slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(line) })
}
