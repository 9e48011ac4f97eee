package crashlog

import (
	"regexp"
	"slices"
	"strings"

	"github.com/ianlancetaylor/demangle"
)

const assertionFailure = "assertion failure"

// assertions match the messages of failed assertions. The groups are named for what they hold.
var assertions = []*regexp.Regexp{
	regexp.MustCompile(":\\d+: (?P<function>.+): Assertion [`'](?P<detail>.*)' failed"),    // glibc
	regexp.MustCompile(`Assertion failed: (?P<detail>.*) \(\S+: (?P<function>\S+): \d+\)`), // musl
	regexp.MustCompile(`=== ASSERTION FAILED ===|Assertion failure in (?:thread|file)`),    // headings of Redis and InnoDB
	regexp.MustCompile(`==> \S+:\d+ '(?P<detail>.*)' is not true`),                         // Redis
	regexp.MustCompile(`(?:Failing assertion|\d\] +Check failed|TRAP: [Ff]ailed ?Assert\w*|FAILED \w*assert)[:(] ?(?P<detail>.*)`),
	regexp.MustCompile(`Guru Meditation: (?P<detail>.*?)(?: #\S+)?$`), // a panic of Redis
}

var (
	terminateCalled = regexp.MustCompile(`terminate called (?:after throwing an instance of '(.+)'|without an active exception)` +
		`|terminating (?:with|due to) uncaught exception of type ([\w:]*\w)(?:: (.*))?`)
	// heapError matches the messages with which glibc aborts.
	heapError = regexp.MustCompile(`^(?:(?:free|malloc|realloc|munmap_chunk|malloc_consolidate)\(\): .+|double free or corruption.*|corrupted (?:size|double-linked).*|\*\*\* .+ detected \*\*\*.*)`)
)

// nativeAssertion parses a message with which a program in C or C++ aborts.
func nativeAssertion(lines []string, i int) (Report, bool) {
	line, r := lines[i], newReport(i, assertion, process, assertionFailure)
	if !containsAny(line, "ssert", "ASSERT", "is not true", "Check failed", "Guru", "terminat", "(): ", "corrupt", "detected") {
		return r, false
	}
	if m := terminateCalled.FindStringSubmatch(line); m != nil {
		if r.what, r.detail = withoutBrackets(m[1]+m[2], '<', '>'), m[3]; r.what == "" {
			r.what = "std::terminate"
		}
		if what, ok := strings.CutPrefix(strings.TrimSpace(lineAt(lines, i+1)), "what():"); ok {
			r.detail, r.Message, r.to = what, append(r.Message, i+1), i+2
		}
		return r, true
	}
	if heapError.MatchString(line) {
		r.what, r.detail = "SIGABRT", line
		return r, true
	}
	for _, p := range assertions {
		if m := p.FindStringSubmatch(line); m != nil {
			r.function, r.detail = nativeName(group(p, m, "function")), group(p, m, "detail")
			if runtimeFunction.MatchString(r.function) { // its callers differ, and a stack may follow
				r.function, r.file = "", strings.TrimSuffix(r.function, "::operator")
			}
			return r, true
		}
	}
	return r, false
}

// group returns the text of the named group in the match m of p, or "" if p has no such group.
func group(p *regexp.Regexp, m []string, name string) string {
	if i := p.SubexpIndex(name); i >= 0 {
		return m[i]
	}
	return ""
}

// frameFormats match the lines of native stacks. A logger's prefix may precede each.
var frameFormats = []*regexp.Regexp{
	// glibc's backtrace_symbols: ./server(_ZN3Log6appendEi+0x15)[0x55efd18571ef]
	regexp.MustCompile(`(?P<file>[^\s(]*)\((?P<function>.*?)(?:[+-]0x[0-9a-f]+|\+0)?\) ?\[0x[0-9a-f]+\]`),
	regexp.MustCompile(`(?P<file>\S*/\S+?) ?\[0x[0-9a-f]+\]$`),
	// gdb, sanitizers and Tarantool: #3  0x5d61f4 in matras_touch+74
	regexp.MustCompile(`(?:^|\s)#\d+ +(?:0x[0-9a-f]+|\(nil\))(?: in (?P<function>.*?))?(?:\+(?:0x)?[0-9a-f]+)?(?: +(?:at |from )?\(?(?P<file>\S*[/:]\S*[\w)]))?(?: \(BuildId: \w+\))?$`),
	regexp.MustCompile(`^#\d+ +(?P<function><signal handler called>|[\w:~<>]+ \(.*\))(?: at (?P<file>\S+))?$`),
	// glog and Abseil: @     0x561b23e24710  ray::Send()
	regexp.MustCompile(`(?:^|\s)@ +0x[0-9a-f]+(?: +(?:\d+|\(unknown\)) )?(?: +(?P<function>.*))?$`),
}

var (
	// runtimeFile matches the libraries and sources of the C runtime.
	runtimeFile = regexp.MustCompile(`\b(?:lib(?:c|m|pthread|stdc\+\+|c\+\+(?:abi)?|gcc_s|[atl]san|unwind|jemalloc|tcmalloc\w*)[-.]|ld-(?:linux|musl)|linux-vdso)|/(?:sysdeps|libsanitizer|compiler-rt|include/c\+\+)/`)
	// runtimeFunction matches the functions of the C runtime and the standard library of C++, and those of common loggers.
	runtimeFunction = regexp.MustCompile(`^(?:__|_(?:int|IO|L|Unwind|dl)_|pthread_|(?:std|boost|absl|google)::|operator (?:new|delete))` +
		`|^(?:_start|start_thread|clone3?|raise|gsignal|abort|c?free|(?:m|c|re)alloc|malloc_\w+|mem(?:cpy|move|set|cmp|chr)|strn?(?:len|cpy|cmp|cat|chr|dup)|v?[fs]?n?printf)$`)
	// reportingFunction matches the usual names of the functions that handle a signal or report an error.
	reportingFunction = regexp.MustCompile(`(?i)back_?trace|stack_?trace|sig\w*_?(?:handler|cb)|handle\w*signal|crash_?(?:handler|signal|collect|report)` +
		`|assert|panic|fatal|^(?:die|errfinish|ExceptionalCondition)$`)
	// trampoline matches the names that unwinders give to the frame through which a handler returns.
	trampoline = regexp.MustCompile(`^(?:<signal handler called>|__restore_rt|__kernel_rt_sigreturn|_*sigaction|_sigtramp|killpg|funlockfile|_L_unlock_\d+)$`)
)

// A nativeFrame is a frame of a program in C or C++.
type nativeFrame struct {
	frame
	reports    bool // it handles a signal or reports an error
	trampoline bool // it may be the frame that the kernel puts below a handler
}

func parseNativeFrame(lines []string, i int) (f nativeFrame, ok bool) {
	line := strings.TrimSpace(lineAt(lines, i))
	if !strings.Contains(line, "0x") && !strings.HasPrefix(line, "#") {
		return f, false
	}
	for _, p := range frameFormats {
		m := p.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		symbol, inRuntime := group(p, m, "function"), runtimeFile.MatchString(group(p, m, "file"))
		f.line, f.function = i, nativeName(symbol)
		f.reports = reportingFunction.MatchString(f.function)
		f.trampoline = trampoline.MatchString(symbol) || inRuntime && f.function == ""
		f.runtime = inRuntime || f.reports || f.trampoline || runtimeFunction.MatchString(f.function)
		return f, true
	}
	return f, false
}

// handlerDepth is the largest number of frames that a handler of signals is taken to have.
const handlerDepth = 6

// nativeStack parses successive native frames.
func nativeStack(lines []string, i int) (Report, bool) {
	r := Report{from: i, to: i, form: stack}
	var frames []frame
	handlerEnd := 0
	for f, ok := parseNativeFrame(lines, i); ok; f, ok = parseNativeFrame(lines, r.to) {
		if f.trampoline && handlerEnd == 0 && len(frames) <= handlerDepth {
			handlerEnd = len(frames) + 1
		}
		r.handled = r.handled || f.reports
		frames, r.to = append(frames, f.frame), r.to+1
	}
	// The frames above a trampoline are a handler's, whatever their names. The runtime's frames at the bottom look like one too.
	isOwn := func(f frame) bool { return !f.runtime }
	if slices.ContainsFunc(frames[handlerEnd:], func(f frame) bool { return isOwn(f) && f.function != "" }) {
		frames = frames[handlerEnd:]
	}
	// In a program without symbols, main would name every crash.
	if r.locate(frames) && r.function == "main" && frames[slices.IndexFunc(frames, isOwn)].function == "" {
		r.function, r.Frames = "", nil
	}
	isCaller := func(f frame) bool { return r.Frames != nil && f.line == r.Frames[0]+1 && isOwn(f) && f.function != "" }
	if i := slices.IndexFunc(frames, isCaller); i >= 0 {
		r.Frames = append(r.Frames, frames[i].line)
	}
	return r, r.to > i
}

// cloneSuffix matches the marks of the copies that a compiler makes of a function.
var cloneSuffix = regexp.MustCompile(`(?:\.(?:cold|isra|part|constprop|lto_priv|llvm)(?:\.\d+)?)+$`)

// demangledBits limits a demangled name to 2^12 bytes. It may be exponentially longer than its symbol.
const demangledBits = 12

// nativeName returns the qualified name in a symbol or a signature of C or C++, or "" if there is none.
func nativeName(symbol string) string {
	name := demangle.Filter(cloneSuffix.ReplaceAllString(symbol, ""), demangle.NoParams, demangle.NoTemplateParams, demangle.MaxLength(demangledBits))
	name = strings.ReplaceAll(name, "(anonymous namespace)::", "")
	name = withoutBrackets(withoutBrackets(name, '[', ']'), '<', '>')
	name, _, _ = strings.Cut(name, "(")
	name, _, _ = strings.Cut(name, "::{lambda")
	if name = strings.TrimSpace(name); !strings.Contains(name, "operator ") {
		name = name[strings.LastIndexAny(name, " *&")+1:] // a result type may precede it
	}
	return strings.Trim(name, "?")
}
