package report

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/torture-harness/torture/checker"
	"github.com/torture-harness/torture/internal/report/tracker"
)

// casesShown is the maximum number of test cases that a summary lists.
const casesShown = 10

// Summary returns the job as GitHub-flavoured Markdown. It shows the verdict, the numbers
// of j.Counts, each broken guarantee with the operations that show it, and how to repeat
// the run. Texts from nodes and files cannot act as Markdown or HTML.
func Summary(j Job) []byte {
	var b strings.Builder
	verdict := strings.ToUpper(j.Verdict.String())
	if j.Failure != "" {
		verdict = "FAILED"
	}
	fmt.Fprintf(&b, "### %s: %s\n", verdict, markdown(j.Name))
	if j.Verdict == checker.Valid && j.Failure == "" && j.Unproven != "" {
		fmt.Fprintf(&b, "\n**Validity is not proven:** %s\n", markdown(j.Unproven))
	}
	if len(j.Counts) > 0 {
		head, rule, row := "|", "|", "|"
		for _, c := range j.Counts {
			head, rule, row = head+" "+markdown(c[0])+" |", rule+"---|", row+" "+markdown(c[1])+" |"
		}
		fmt.Fprintf(&b, "\n%s\n%s\n%s\n", head, rule, row)
	}
	if j.Failure != "" {
		fmt.Fprintf(&b, "\nThere is no verdict:\n\n%s", fenced(lines(j.Failure, detailsMax/4)))
	} else if v := j.verdict(); v.Status == Errored {
		fmt.Fprintf(&b, "\nNothing was proven: %s\n", markdown(v.Why))
	}
	if shown := j.failures(); len(shown) > 0 {
		fmt.Fprintln(&b)
		for i, c := range shown {
			if i == casesShown {
				fmt.Fprintf(&b, "- … and %s more\n", number(len(shown)-i))
				break
			}
			if strings.Contains(j.Story, c.Why) {
				c.Why = c.Type // j.Story has the full reason
			}
			fmt.Fprintf(&b, "- **%s %s**: %s\n", markdown(c.Class), markdown(c.Name), markdown(c.Why))
		}
	}
	if j.Story != "" {
		fmt.Fprintf(&b, "\n%s", fenced(lines(j.Story, detailsMax)))
	}
	for i, a := range j.Advice {
		if i == 0 {
			fmt.Fprintln(&b, "\nWhat to try:")
			fmt.Fprintln(&b)
		}
		fmt.Fprintf(&b, "- %s\n", markdown(a))
	}
	if len(j.Repeat) > 0 {
		fmt.Fprintf(&b, "\nTo repeat the run:\n\n%s", fenced(lines(strings.Join(j.Repeat, "\n"), detailsMax)))
	}
	return []byte(b.String())
}

// failures returns the test cases that failed. It includes the case "verdict" only if that is
// Broken.
func (j Job) failures() (all []Case) {
	for _, c := range j.Cases {
		if c.Status == Broken || c.Status == Errored {
			all = append(all, c)
		}
	}
	if v := j.verdict(); v.Status == Broken {
		all = append(all, v)
	}
	return all
}

// markdownEscapes replaces characters that have a meaning in Markdown, HTML or GitHub's
// extensions. It uses character references, which are always literal
// text.
var markdownEscapes = strings.NewReplacer(
	"&", "&amp;", "<", "&lt;", ">", "&gt;", `\`, "&#92;", "`", "&#96;", "*", "&#42;", "_", "&#95;", "~", "&#126;", "[", "&#91;", "]", "&#93;",
	"|", "&#124;", "#", "&#35;", "$", "&#36;", "@", "&#64;", "!", "&#33;", "://", "&#58;//", "www.", "www&#46;",
)

// decoded matches a reference to a user, a team or an issue, or else an emoji, which is its group. GitHub looks for these
// after it has decoded character references, so only a code span keeps it from notifying someone or drawing a picture.
var decoded = regexp.MustCompile(`(?:@[\w/-]+|(?:#|(?i:\bGH-))\d+)+|(?:^|[^\w:])((?::[\w+-]+:)+)`)

// markdown returns s as a line of Markdown without any effect, shortened to messageMax
// bytes.
func markdown(s string) string {
	var b strings.Builder
	s, done := line(s), 0
	for _, at := range decoded.FindAllStringSubmatchIndex(s, -1) {
		if at[2] >= 0 {
			at = at[2:]
		}
		b.WriteString(markdownEscapes.Replace(s[done:at[0]]) + "`" + s[at[0]:at[1]] + "`")
		done = at[1]
	}
	return b.String() + markdownEscapes.Replace(s[done:])
}

// fenced returns text as a code block.
func fenced(text string) string { return tracker.Fenced("text", text) }
