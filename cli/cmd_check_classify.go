package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"regexp"

	"github.com/torture-harness/torture/cli/internal/terminal"
	"github.com/torture-harness/torture/histories/store"
	"github.com/torture-harness/torture/internal/results/classify"
	"github.com/torture-harness/torture/internal/results/filecheck"
	"github.com/torture-harness/torture/internal/targets/registers"
	"github.com/torture-harness/torture/report"
)

// listBreak matches a line break within a list of models.
var listBreak = regexp.MustCompile(`,\n {11}`)

// classify prints the strongest models of the history at path, which is a file, a directory, or "-"
// for stdin. It returns a verdictError unless the verdict is valid.
func (a *app) classify(ctx context.Context, path string, stdin io.Reader, f filecheck.Options) error {
	answer, err := a.classification(ctx, path, stdin, f)
	if err != nil {
		return err
	}
	if f.ReportDir != "" {
		err = checkDrawings(answer.Page())
	}
	if err != nil {
		return err
	}
	a.job.AddClassification(answer)
	if err := filecheck.SaveClassification(answer); err != nil {
		return failed(err)
	}
	if a.json {
		printJSON(a.stdout, answer.Document())
		return errorOf(answer.Verdict())
	}
	a.suggest(a.next().AfterFile(a.args, path, f.ReportDir, answer.Verdict()))
	text := answer.Text(terminal.Is(a.stdout))
	if terminal.Is(a.stdout) {
		text = listBreak.ReplaceAllString(text, ", ") // the terminal has another width
	}
	if f.ReportDir != "" {
		text += "\nreport  " + report.Plain(filepath.Join(f.ReportDir, store.ReportName), 4000) + "\n"
	}
	if _, err := io.WriteString(fitted(a.stdout), text); err != nil {
		return failed(err)
	}
	return errorOf(answer.Verdict())
}

func (a *app) classification(ctx context.Context, path string, stdin io.Reader, f filecheck.Options) (none classify.Answer, err error) {
	if f.Program != nil {
		return none, errors.New("--classify and --judge: a judge program has no order of models. Pass one of them")
	}
	if info, err := os.Stat(path); path != "-" && err == nil && info.IsDir() {
		if filecheck.IsRun(path) {
			return a.classifyRun(ctx, path, f)
		}
		if path, err = filecheck.HistoryIn(path); err != nil {
			return none, err
		}
	}
	return a.fileJudge().Classify(ctx, path, stdin, f)
}

func (a *app) classifyRun(ctx context.Context, dir string, f filecheck.Options) (none classify.Answer, err error) {
	tr, opened, err := a.conductor().Open(dir)
	if err != nil {
		return none, err
	}
	return a.fileJudge().ClassifyRun(ctx, dir, opened.History, registers.Offered(tr.Workload.Models), f)
}
