set -e
bin=/usr/lib/postgresql/15/bin
export PGDATA=/data/pg
# The directory gets its name once it is complete and durable, so a crash in the first start does no harm.
if [ ! -d $PGDATA ]; then
  new=$PGDATA.new
  rm -rf $new
  $bin/initdb -D $new -U postgres -A trust --no-locale --no-sync
  echo 'host all all all trust' >>$new/pg_hba.conf
  $bin/postgres --single -D $new -c exit_on_error=on postgres </schema.sql
  $bin/initdb -D $new --sync-only
  mv $new $PGDATA
fi
sync /data
rm -f $PGDATA/postmaster.pid
exec $bin/postgres -h '*' -k '' -c idle_in_transaction_session_timeout=10s
