# Brings the schema to VERSION. Version 2 of the service calls the column amount "cents".
set -e
sql() { /usr/lib/postgresql/15/bin/psql -h db -U postgres -v ON_ERROR_STOP=1 --single-transaction -f -; }
case "${VERSION:-1} $MIGRATION" in
"1 rename" | "1 expand") # postgres.sh has created this schema
  ;;
"2 rename") # replicas of version 1 no longer find their column
  echo 'ALTER TABLE payments RENAME amount TO cents' | sql
  ;;
"2 expand") # both columns exist, until a later release drops the old one
  sql <<'SQL'
ALTER TABLE payments ADD cents int;
UPDATE payments SET cents = amount;
CREATE FUNCTION fill_both() RETURNS trigger LANGUAGE plpgsql AS
  'BEGIN NEW.cents = coalesce(NEW.cents, NEW.amount); NEW.amount = NEW.cents; RETURN NEW; END';
CREATE TRIGGER fill_both BEFORE INSERT ON payments FOR EACH ROW EXECUTE FUNCTION fill_both();
SQL
  ;;
*)
  echo "VERSION=$VERSION MIGRATION=$MIGRATION: want 1 or 2, and expand or rename" >&2
  exit 1
  ;;
esac
