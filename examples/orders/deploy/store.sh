#!/bin/sh
# Starts PostgreSQL, creating the database first if need be. Arguments go to
# the server.
set -eu
PATH=${PATH:-/usr/bin:/bin}:/usr/lib/postgresql/15/bin
data=${DATA:-/data}

# The database gets its final name only when it is complete and on disk.
if [ ! -d "$data/pg" ]; then
	rm -rf "$data/new"
	initdb -D "$data/new" -U app -A trust -E UTF8 --locale=C --no-sync
	echo 'host all app all trust' >>"$data/new/pg_hba.conf"
	postgres --single -j -D "$data/new" -c exit_on_error=on postgres <<-'SQL'
		CREATE TABLE orders (
		  id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
		  customer text NOT NULL,
		  key text NOT NULL,
		  created timestamptz NOT NULL DEFAULT now(),
		  published boolean NOT NULL DEFAULT false,
		  UNIQUE (customer, key));
		CREATE INDEX ON orders (created) WHERE NOT published;
		CREATE TABLE shipments (
		  id text PRIMARY KEY,
		  order_id uuid NOT NULL,
		  customer text NOT NULL,
		  key text NOT NULL,
		  created timestamptz NOT NULL DEFAULT now());
		CREATE INDEX ON shipments (customer);
	SQL
	initdb -D "$data/new" --sync-only
	mv "$data/new" "$data/pg"
fi
sync "$data"

# A crash leaves this file behind, and a new container reuses its process id.
rm -f "$data/pg/postmaster.pid"

# The timeouts free the sessions of clients that vanished without a word.
exec postgres -D "$data/pg" \
	-c listen_addresses='*' -c unix_socket_directories= \
	-c fsync=on -c synchronous_commit=on -c full_page_writes=on \
	-c shared_buffers=32MB -c max_wal_size=64MB -c min_wal_size=32MB \
	-c max_connections=200 -c jit=off \
	-c statement_timeout=3s -c idle_session_timeout=5s \
	-c authentication_timeout=3s -c tcp_user_timeout=5s \
	"$@"
