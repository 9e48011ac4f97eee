package crashlog

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// An entry is a line of a logger.
type entry struct {
	level level
	text  string // the message, without the time, the level and the place in the source
}

type level int

const (
	noLevel level = iota
	ordinaryLevel
	errorLevel
	fatalLevel
)

func levelNamed(name string) level {
	switch strings.ToLower(name) {
	case "":
		return noLevel
	case "f", "ftl", "fatal", "fatal error", "panic", "dpanic", "crit", "critical", "emerg":
		return fatalLevel
	case "e", "!", "err", "error", "severe":
		return errorLevel
	}
	return ordinaryLevel
}

var (
	// levelMark matches the level of an entry. One of its groups has the name.
	levelMark = regexp.MustCompile(`^([IWEF])\d{4,8} [\d:.]+ +\d+ \S+\]` + // glog
		`| ([F!ECWIVD])> ` + // Tarantool
		`|\b(TRACE|DEBUG|INFO|LOG|NOTICE|WARN|WARNING|ERR|ERROR|SEVERE|CRIT|CRITICAL|EMERG|FTL|FATAL|PANIC)\b(?:/[\w-]+)?` +
		`|(?i:\[(debug|info|note|notice|warn|warning|error|crit|critical|emerg|fatal)\])` +
		`|\t(debug|info|warn|error|panic|fatal)\t` + // zap
		`|(?:^|[\d:] )(?i:(error|fatal|fatal error|panic)):`)
	logfmtField = regexp.MustCompile(`\b(level|msg|err|error)=(?:"((?:[^"\\]|\\.)*)"|(\S+))`)
	// timestamped matches a line that begins with a date or a time.
	timestamped = regexp.MustCompile(`^\[?\d+[-/:]\d`)
	// entryPrefix matches the fields before a message: times, numbers, threads, and places in the source.
	entryPrefix = regexp.MustCompile(`^(?:[\s:|#*\]-]+|\[[^\]]*\]|\d[\d:.,/TZ+-]*(?:[A-Z] \d+ \w{3})?(?:\s|$)|UTC\b|\S+\.\w+:\d+:?)+`)
)

// prefixMax is the number of bytes at the start of a line within which its level is searched.
const prefixMax = 120

// parseEntry parses a line in JSON, in logfmt, or with a prefix.
func parseEntry(line string) entry {
	var fields map[string]any
	if !strings.HasPrefix(line, "{") || json.Unmarshal([]byte(line), &fields) != nil {
		fields = logfmt(line)
	}
	if fields != nil {
		field := func(names ...string) (text string) {
			for _, name := range names {
				value, _ := fields[name].(string)
				text = cmp.Or(text, value)
			}
			return text
		}
		text := field("msg", "message", "@message") + ": " + field("error", "err")
		return entry{levelNamed(field("level", "severity", "s", "@level", "log.level")), strings.Trim(text, ": ")}
	}
	var e entry
	if at := levelMark.FindStringSubmatchIndex(line[:min(len(line), prefixMax)]); at != nil {
		e.level, line = levelNamed(string(levelMark.ExpandString(nil, "$1$2$3$4$5$6", line, at))), line[at[1]:]
	}
	e.text = entryPrefix.ReplaceAllString(line, "")
	return e
}

// logfmt returns the level, message and error of a line in that format, or nil.
func logfmt(line string) (fields map[string]any) {
	if strings.Contains(line, "level=") {
		fields = map[string]any{}
		for _, m := range logfmtField.FindAllStringSubmatch(line, -1) {
			fields[m[1]] = m[2] + m[3]
		}
	}
	if fields["msg"] == nil {
		return nil
	}
	return fields
}

// innerLevel matches a level that parseEntry leaves in the text: the letter of capnslog, or the second word of FATAL ERROR.
// That letter does not make an entry an ordinary one, since capnslog prints Go's log.Fatal with an I.
var innerLevel = regexp.MustCompile(`^(?:[TDINWEC] \| |ERROR: )`)

// report returns the report that consists of e, which is line i.
func (e entry) report(i int) Report {
	r := newReport(i, message, nothing, fatalError)
	if r.detail = e.text; innerLevel.MatchString(e.text) {
		r.detail = innerLevel.ReplaceAllString(e.text, "")
	}
	return r
}

// fatalMessage parses an entry at a fatal level. Some servers outlive those: PostgreSQL's FATAL ends a session.
func fatalMessage(lines []string, i int) (Report, bool) {
	if line := lines[i]; !strings.HasPrefix(line, "F") && !containsAny(line, "atal", "FATAL", "FTL", "anic", "PANIC", "rit", "CRIT", "emerg", "EMERG", " F> ", `"F"`) {
		return Report{}, false
	}
	e := parseEntry(lines[i])
	return e.report(i), e.level == fatalLevel && !e.shutsDown()
}

var (
	// runtimeEnd matches the messages with which V8, Erlang and .NET end a process. One of its groups has the reason.
	runtimeEnd = regexp.MustCompile(`^(?:FATAL ERROR: .* - (.+ out of memory)` +
		`|((?:init terminating in do_boot|Runtime terminating during boot|Kernel pid terminated) \(.*)` +
		`|Unhandled exception\. (.+))`)
	// runtimeStack matches the lines that follow such a message.
	runtimeStack = regexp.MustCompile(`^(?:\s|$|-----|\d+: 0x)`)
)

// runtimeMessage parses the last message of a runtime whose stack is in an unknown format, or has only the runtime's frames.
func runtimeMessage(lines []string, i int) (Report, bool) {
	m := runtimeEnd.FindStringSubmatch(lines[i])
	if m == nil {
		return Report{}, false
	}
	r := newReport(i, trace, process, fatalError)
	r.detail = m[1] + m[2] + m[3]
	for r.to < len(lines) && runtimeStack.MatchString(lines[r.to]) {
		r.to++
	}
	return r, true
}

// failure matches the words by which a message without a level reports a failure.
var failure = regexp.MustCompile(`(?i)\b(?:cannot|can't|could not|couldn't|unable|fail(?:s|ed|ure)?|\w*(?:error|exception)|fatal|invalid|bad|corrupt\w*|damaged|unexpected|mismatch|no such|not found|denied|in use)\b`)

// belowMessage matches the lines that follow the message of a crash in an unknown format. Frames are indented, and
// Node.js adds the fields of the error and its own version.
var belowMessage = regexp.MustCompile(`^(?:\s|}?$|Node\.js v\d)`)

// lastMessage returns the index and the entry of the last message in lines. The index is -1 if there is none.
func lastMessage(lines []string) (int, entry) {
	i := len(lines) - 1
	for i >= 0 && belowMessage.MatchString(lines[i]) {
		i--
	}
	return i, parseEntry(lineAt(lines, i))
}

// setback matches the errors of system calls and networks, and capnslog's levels of errors. Servers outlive most of these,
// so they tell of a failure only at the end of a log.
var setback = regexp.MustCompile(`^[EC] \| |\b(?:EOF|ECONN[A-Z]+|EPIPE|ETIMEDOUT|ENO(?:ENT|SPC|MEM))\b|(?i:\b(?:refused|reset by peer|broken pipe|timed out|i/o timeout|` +
	`deadline exceeded|unreachable|no route|no space|out of memory|too many|read-only file|not permitted|already exists|closed network connection)\b)`)

// advice matches the start of a line that programs print after their last message.
var advice = regexp.MustCompile(`(?i)^\(?(?:note|hint|help|detail|usage|flags|options|try|use|run|see|please|for more|did you mean|crash dump)\b`)

// complaint returns the report of the last message in lines, if that tells of a failure. Go's log.Fatal prints no level.
// Advice after the message does not count.
func complaint(lines []string) (Report, bool) {
	i, e := lastMessage(lines)
	tells := func() bool { return e.fails() || e.level == noLevel && setback.MatchString(e.text) }
	for !tells() && advice.MatchString(lineAt(lines, i)) {
		i, e = lastMessage(lines[:i])
	}
	return e.report(i), tells()
}

// fails reports whether e tells of a failure, by its level or else by its words.
func (e entry) fails() bool {
	return e.text != "" && (e.level >= errorLevel || e.level == noLevel && failure.MatchString(e.text))
}

var (
	shutdown = regexp.MustCompile(`(?i)\b(?:exit(?:s|ed|ing)?|shut(?:ting)? ?down|stopp(?:ed|ing)|terminat(?:ed|ing)|abort(?:ed|ing)|bye|failed to boot)\b`)
	// stockWords are those of a message that only announces an end.
	stockWords = strings.Fields("a an the of to with due now is has will fatal error failure unrecoverable code status signal pid " +
		"process worker master main server service application jvm event loop reason abnormally")
)

// shutsDown reports whether e belongs to a shutdown, and gives no reason for it.
func (e entry) shutsDown() bool {
	if !shutdown.MatchString(e.text) {
		return false
	}
	if e.level < errorLevel && (e.level != noLevel || !failure.MatchString(e.text)) {
		return true
	}
	words := strings.FieldsFunc(strings.ToLower(shutdown.ReplaceAllString(e.text, "")), func(r rune) bool { return r < 'a' || r > 'z' })
	return !slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(stockWords, w) })
}

// beforeShutdown returns the number of lines without the empty ones and the messages of a shutdown at their end.
func beforeShutdown(lines []string) int {
	end := len(lines)
	for end > 0 && (strings.TrimSpace(lines[end-1]) == "" || parseEntry(lines[end-1]).shutsDown()) {
		end--
	}
	return end
}
