package redis

import (
	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// settings are the flags that hunts draw. Each has the name and the default of a directive of redis.conf.
// None of them changes a guarantee.
var settings = targets.Drawn(
	targets.Enum("auto-aof-rewrite-min-size", "size at which the file is rewritten", "64mb", "32kb", "4kb"),
	targets.Enum("aof-use-rdb-preamble", "a rewrite writes a binary snapshot", "yes", "no"),
	targets.Enum("repl-backlog-size", "lag after which a replica needs a full copy", "1mb", "16kb"),
)

// directives returns the lines of redis.conf for the settings that differ from their defaults.
func directives(o node.Options) (lines string) {
	for _, f := range settings {
		if value := o.Flag(f.Name); value != f.Default {
			lines += f.Name + " " + value + "\n"
		}
	}
	return lines
}
