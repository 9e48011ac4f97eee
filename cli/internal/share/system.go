package share

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/cli/internal/hunts"
	"github.com/torture-harness/torture/histories"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/jsontext"
	"github.com/torture-harness/torture/internal/real/realsystem"
	"github.com/torture-harness/torture/internal/real/runlog"
	"github.com/torture-harness/torture/internal/secret"
	"github.com/torture-harness/torture/report"
	"github.com/torture-harness/torture/run"
	"github.com/torture-harness/torture/run/conduct"
	"github.com/torture-harness/torture/system"
)

// A systemCopy is the copy of a run of a real system, while it is written. A new run has secrets only in its
// declaration and its logs. A run of an earlier revision may have them in any file.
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
	s := &systemCopy{from: from, to: to, trial: tr, secrets: realsystem.Secrets(tr.System, tr.Manifest.Args)}
	if s.outline, err = realsystem.Outline(declared, s.secrets); err != nil {
		return nil, err
	}
	if err := eachFile(from, s.add); err != nil {
		return nil, err
	}
	if err := to.Save(realsystem.OutlineName, s.outline); err != nil {
		return nil, err
	}
	return s.secrets, s.writePage(c.Limits)
}

// writePage makes the report of a run with a verdict anew, from the masked files. The original has its events
// in compressed form, where no search would find a secret.
func (s *systemCopy) writePage(limits store.Limits) error {
	if head, err := s.to.ReadResult(limits); err != nil || head.Verdict == "" {
		return nil
	}
	o, err := hunts.OpenRun(string(s.to), "torture", limits)
	if err != nil {
		return err
	}
	var page bytes.Buffer
	if err := report.HTML(&page, o.Input()); err != nil {
		return err
	}
	return s.to.SaveFile(store.ReportName, page.Bytes())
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
		return s.rewrite(name, s.maskArgs)
	case base == store.ResultName, base == store.LogName:
		return s.rewrite(name, func(text []byte) []byte { return s.secrets.JSON(s.maskArgs(text)) })
	case isPage(name) && name != store.ReportName, slices.Contains([]string{"generator.log", "judge.log", dumpName}, name):
		return s.rewrite(name, func(text []byte) []byte { return []byte(s.secrets.Text(string(text))) })
	}
	return nil
}

func (s *systemCopy) rewrite(name string, mask func([]byte) []byte) error {
	text, err := readFile(s.from, name)
	if err != nil {
		return err
	}
	return s.to.SaveFile(name, mask(text))
}

// argsMember matches the command line in a manifest.
var argsMember = regexp.MustCompile(`"args": *(\[(?:"(?:[^"\\]|\\.)*"|[\s,])*\])`)

// maskArgs masks the command line of each manifest in a JSON text. It keeps the other members, which may be of an earlier format.
func (s *systemCopy) maskArgs(text []byte) []byte {
	return argsMember.ReplaceAllFunc(text, func(member []byte) []byte {
		var args []string
		if json.Unmarshal(argsMember.FindSubmatch(member)[1], &args) != nil || slices.Equal(args, s.secrets.Args(args)) {
			return member
		}
		return append([]byte(`"args": `), histories.Encode(s.secrets.Args(args))...)
	})
}

// addOps copies a history or a schedule line by line, so that the copy of an incomplete one is incomplete in the same way.
func (s *systemCopy) addOps(name string) error {
	f, err := s.from.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	in := bufio.NewReader(f)
	name, isPacked := strings.CutSuffix(name, ".zst")
	if isPacked {
		if plain, err := s.from.Open(name); err == nil { // it takes precedence
			return plain.Close()
		}
		unpacked, err := zstd.NewReader(f)
		if err != nil {
			return err
		}
		defer unpacked.Close()
		in = bufio.NewReader(unpacked)
	}
	file, err := s.to.Append(name)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(file)
	for err == nil {
		var line []byte
		line, err = in.ReadBytes('\n')
		_, _ = out.Write(s.maskOp(line)) // Flush returns the error
	}
	if err == io.EOF {
		err = nil
	}
	return errors.Join(err, out.Flush(), file.Close())
}

// maskOp masks a line of a history or a schedule as secret.Set.Op does.
func (s *systemCopy) maskOp(line []byte) []byte {
	line = s.maskArgs(line)
	if s.secrets.Text(string(line)) == string(line) {
		return line
	}
	var op histories.Op
	if json.Unmarshal(line, &op) != nil { // the head of a schedule, or a torn line
		return s.secrets.JSON(line)
	}
	for _, name := range []string{"error", "value"} {
		if member := jsontext.Field(bytes.TrimSpace(line), name); member != nil && (name == "error" || !op.Process.Client()) {
			line = bytes.ReplaceAll(line, member, s.secrets.JSON(member))
		}
	}
	return line
}

// hiddenLine replaces a line of a log that matches a fatal pattern only after masking.
const hiddenLine = "[torture has left out a line with a secret]"

// addLog copies a log in masked form. If a pattern matches a fatal line only before it is masked, the outline gets a
// pattern for the masked line. No other line becomes fatal.
func (s *systemCopy) addLog(node, name string) error {
	i := slices.IndexFunc(s.outline.Nodes, func(n system.Node) bool { return n.Name == node })
	if i < 0 || name != store.NodeLogName {
		return runlog.Copy(s.from, s.to, node, name, s.secrets.Text)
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
		masked := s.secrets.Text(line)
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
