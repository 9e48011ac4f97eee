package postgres

import (
	"strings"

	"github.com/torture-harness/torture/node"
	"github.com/torture-harness/torture/targets"
)

// drawnFlags are the flags that hunts draw. Each is named after a parameter of postgresql.conf. None of them changes a guarantee.
var drawnFlags = targets.Drawn(
	targets.Enum("shared-buffers", "size of the cache of pages", "16MB", "1MB"),
	targets.Enum("max-wal-size", "size of the log that causes a checkpoint", "1GB", "2MB"),
	targets.Enum("wal-compression", "compression of pages in the log", "off", "pglz"),
)

// parameters returns the lines of postgresql.conf for the drawnFlags that differ from their defaults. They override earlier lines.
func parameters(o node.Options) (lines string) {
	for _, f := range drawnFlags {
		if value := o.Flag(f.Name); value != f.Default {
			lines += strings.ReplaceAll(f.Name, "-", "_") + " = " + value + "\n"
		}
	}
	return lines
}
