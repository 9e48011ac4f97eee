#!/bin/sh
# Starts Redis so that every write is on disk before its reply. Arguments go to
# the server.
set -eu
data=${DATA:-/data}

# Redis syncs the files in this directory, but not the directory's own name.
mkdir -p "$data/appendonlydir"
sync "$data"

# A power loss can tear the unacknowledged end of the log. Cut it off.
manifest=$data/appendonlydir/appendonly.aof.manifest
if [ -s "$manifest" ]; then
	echo y | redis-check-aof --fix "$manifest" || true
fi

exec redis-server --dir "$data" --save '' \
	--appendonly yes --appendfsync always --aof-use-rdb-preamble no \
	--protected-mode no --timeout 30 \
	"$@"
