package compose

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"mvdan.cc/sh/v3/syntax"
)

// A script is a rough reading of a service's command. It serves only for guesses.
type script struct {
	programs []string // base names of the programs that it starts, except for those in glue
	last     []string // the words of the last command that starts one of them
	mounted  string   // the commands of its mounted file, on one line
	stays    bool     // it idles or loops for good
	ends     bool     // it starts no program, and exits at once
}

const (
	shells = "sh bash ash dash zsh"
	// prefixes are followed by another command.
	prefixes = "exec env time sudo eval"
	// glue only prints, waits or controls the flow of a script.
	glue = "echo printf sleep true false : exit set cd test [ break continue wait tail yes read trap date"
	// tools are programs that end by themselves.
	tools = `curl wget nc ping getent nslookup dig cat cp mv rm mkdir touch chown chmod ln sed awk grep cut tr head tee seq jq openssl keytool apk apt-get
		redis-cli valkey-cli keydb-cli redis-trib redis-trib.rb mongo mongosh mongoimport mongorestore psql pg_isready mysql mariadb mysqlsh mysqladmin
		cqlsh nodetool etcdctl rabbitmqctl rabbitmqadmin mc nats clickhouse-client zkCli.sh ysqlsh yb-admin fdbcli cub
		kafka-topics kafka-topics.sh kafka-configs kafka-configs.sh kafka-acls kafka-acls.sh`
)

// subcommands end by themselves, although their programs can also run as servers.
var subcommands = []string{
	"cockroach init", "cockroach sql", "cockroach cert", "consul acl", "consul kv", "consul tls", "consul join", "consul members", "consul config",
	"vault operator", "vault status", "vault login", "vault secrets", "vault write", "vault kv", "rpk topic", "rpk cluster",
}

var (
	shellFlag  = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)
	subcommand = regexp.MustCompile(`^[a-z][a-z:_-]*$`)
	idles      = regexp.MustCompile(`\btail -[fF]|\bsleep (?:inf|\d{4,}|\d+[hd])`)
	loops      = regexp.MustCompile(`\bwhile (?:true|:|sleep)`)
	leavesLoop = regexp.MustCompile(`\b(?:break|exit)\b`)
)

// readScript returns the script of s. If its command starts a mounted file, that file is a part of it.
func (r *reader) readScript(of *service) (s script) {
	words := slices.Concat(of.Entrypoint, of.Command)
	commands, text := [][]string{words}, strings.Join(words, " ")
	if i := slices.IndexFunc(words, shellFlag.MatchString); i > 0 && i+1 < len(words) && listedIn(shells, path.Base(words[0])) {
		commands = split(words[i+1])
	}
	for i, command := range commands {
		if source := r.mountedScript(of, command); source != "" {
			inner := split(source)
			commands, text = slices.Concat(commands[:i], inner, commands[i+1:]), text+"\n"+source
			s.mounted = strings.Join(slices.Concat(inner...), " ")
			break
		}
	}
	for _, command := range commands {
		if name := program(command); name != "" && !listedIn(glue, name) {
			s.programs = append(s.programs, name)
			s.last = command[slices.IndexFunc(command, func(word string) bool { return !listedIn(prefixes, word) }):]
		} else if name != "" {
			s.ends = listedIn("true : exit echo printf", name)
		}
	}
	s.programs = distinct(s.programs)
	s.stays = idles.MatchString(text) || loops.MatchString(text) && !leavesLoop.MatchString(text)
	s.ends = s.ends && s.programs == nil && !s.stays
	return s
}

// split returns the words of each simple command in the source of a shell script, or nil if that has a syntax error.
// It leaves out the commands within quotations and here-documents.
func split(source string) (commands [][]string) {
	file, err := syntax.NewParser().Parse(strings.NewReader(source), "")
	if err != nil {
		return nil
	}
	syntax.Walk(file, func(node syntax.Node) bool {
		switch node := node.(type) {
		case *syntax.DblQuoted, *syntax.Redirect:
			return false
		case *syntax.CallExpr:
			var words []string
			for _, word := range node.Args {
				words = append(words, wordIn(source, word))
			}
			commands = append(commands, words)
		}
		return true
	})
	return commands
}

// wordIn returns the text of a word of source, with a stand-in for each quotation, which may be the name of a program.
func wordIn(source string, word *syntax.Word) (text string) {
	for _, part := range word.Parts {
		switch part.(type) {
		case *syntax.SglQuoted, *syntax.DblQuoted:
			text += "quotation"
		default:
			text += source[part.Pos().Offset():part.End().Offset()]
		}
	}
	return text
}

// mountedScript returns the source of the small shell script that a command starts, if s binds it from
// the host. Otherwise it returns "".
func (r *reader) mountedScript(s *service, command []string) string {
	const small = 32 << 10
	i := slices.IndexFunc(command, func(word string) bool { return !listedIn(prefixes+" "+shells, path.Base(word)) })
	if i < 0 || path.Ext(command[i]) != ".sh" {
		return ""
	}
	file := command[i]
	if !path.IsAbs(file) {
		file = path.Join("/", s.WorkingDir, file)
	}
	for _, v := range s.Volumes {
		below, within := strings.CutPrefix(file+"/", v.Target+"/")
		if !within || v.Type != types.VolumeTypeBind || r.ofMachine(v) {
			continue
		}
		source := filepath.Join(v.Source, below)
		if info, err := os.Stat(source); err == nil && info.Mode().IsRegular() && info.Size() < small {
			text, _ := readText(source) // the copy of the mount reports errors
			return text
		}
	}
	return ""
}

// program returns the base name of the program that a simple command starts, or "". A program
// that is both a server and a tool has the subcommand in its name if it runs as a tool.
func program(command []string) string {
	for i, word := range command {
		name := path.Base(word)
		switch isAssignment := strings.Contains(word, "=") && word[0] != '-'; {
		case isAssignment || listedIn(prefixes, word):
		case i+1 < len(command) && slices.Contains(subcommands, name+" "+command[i+1]):
			return name + " " + command[i+1]
		default:
			return name
		}
	}
	return ""
}

// hasSubcommand reports whether the last program of s has an argument such as consume or db:migrate.
func (s script) hasSubcommand() bool {
	return slices.ContainsFunc(s.last, func(word string) bool { return subcommand.MatchString(word) && !slices.Contains(s.programs, word) })
}

// workerCommands are the last words of the programs, scripts and subcommands that consume a queue or a schedule for good.
const workerCommands = "worker work consumer consume sidekiq rqworker qcluster dramatiq huey arq horizon beat scheduler"

// runsWorker reports whether the last command of s starts a worker. The first telling word decides, so
// celery worker -Q migrations does, and manage.py migrate scheduler does not.
func (s script) runsWorker() bool {
	for _, word := range s.last {
		name := strings.TrimSuffix(path.Base(word), path.Ext(word))
		switch {
		case strings.HasPrefix(word, "-") || strings.Contains(word, "="):
		case slices.ContainsFunc(tokens(name), isStepWord):
			return false
		case endsIn(workerCommands, name):
			return !s.onlyTools()
		}
	}
	return false
}

// onlyTools reports whether s runs programs, and all of them end by themselves.
func (s script) onlyTools() bool {
	return s.programs != nil && !slices.ContainsFunc(s.programs, func(name string) bool { return !listedIn(tools, name) && !slices.Contains(subcommands, name) })
}
