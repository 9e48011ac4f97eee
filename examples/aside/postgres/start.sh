set -e
bin=/usr/lib/postgresql/15/bin
export PGDATA=/data/pg
if [ ! -d $PGDATA ]; then
  $bin/initdb -U postgres -A trust --no-locale
  echo 'host all all all trust' >>$PGDATA/pg_hba.conf
  $bin/postgres --single postgres </schema.sql
fi
rm -f $PGDATA/postmaster.pid
exec $bin/postgres -h '*' -k '' -c idle_in_transaction_session_timeout=10s
