"""POST /ACCOUNT pays once for each Idempotency-Key. The worker then charges the bank once for each payment.

BUG plants one defect. None has a sleep that would widen its window.
  check-then-act  looks the key up, and inserts it later
  key-outside     commits the payment, and then the key
  blind-retry     repeats a charge without a key after its reply was lost
  dual-write      commits the payment, and then calls the bank; no outbox
  stuck-breaker   a failed trial call leaves the breaker of the database half open for ever
  no-keys         ignores the key, so that a retry by nginx pays twice
  stale-pool      returns broken connections to the pool
  late-commit     relays only ids above the highest delivered one, and so skips a lower id that commits later
"""
import contextlib, http.server, json, os, signal, sys, threading, time, urllib.request
from collections.abc import Callable, Iterator
from typing import Any

import psycopg2

BUG = os.environ["BUG"]
if BUG not in ("none", "check-then-act", "key-outside", "blind-retry", "dual-write", "stuck-breaker", "no-keys", "stale-pool",
               "late-commit"):
    sys.exit(f"BUG={BUG}: want none, or one of the defects at the top of service.py")
AMOUNT = "cents" if os.environ.get("VERSION") == "2" else "amount"  # the name of a column, see migrate.sh
DATABASE = "host=db user=postgres connect_timeout=2 tcp_user_timeout=1000 keepalives_idle=1 keepalives_interval=1"
signal.signal(signal.SIGTERM, lambda *_: os._exit(0))


class Open(Exception):
    """The breaker has rejected a call."""


class Breaker:
    """Opens after three failures in a row, and lets one trial call pass half a second later."""
    lock, failures, until, trial = threading.Lock(), 0, 0.0, False

    def admit(self) -> None:
        with self.lock:
            if self.failures >= 3:
                if self.trial or time.monotonic() < self.until:
                    raise Open("breaker open")
                self.trial = True

    def done(self, ok: bool) -> None:
        with self.lock:
            self.failures, self.until = 0 if ok else self.failures + 1, time.monotonic() + 0.5
            if ok or BUG != "stuck-breaker":
                self.trial = False


breaker = Breaker()
pool: list[Any] = []  # idle connections


@contextlib.contextmanager
def transaction() -> Iterator[Callable[..., Any]]:
    """Yields a function that runs a statement, and returns its rows."""
    breaker.admit()
    db = None
    try:
        try:
            db = pool.pop()
        except IndexError:
            db = psycopg2.connect(DATABASE)
        with db, db.cursor() as cursor:
            def sql(text: str, *values: object) -> Any:
                cursor.execute(text, values)
                return cursor.fetchall() if cursor.description else None
            yield sql
    except psycopg2.Error:
        breaker.done(False)
        if BUG != "stale-pool":
            pool.clear()
        elif db:
            pool.append(db)
        raise
    breaker.done(True)
    pool.append(db)


def bank(account: str, body: object = None) -> Any:
    data = json.dumps(body).encode() if body else None
    with urllib.request.urlopen(f"http://bank:9000/{account}", data, timeout=0.5) as reply:
        return json.load(reply)


def pay(account: str, key: str, amount: int) -> Any:
    """Returns the id of the payment."""
    remember = "INSERT INTO keys VALUES (%s, %s) ON CONFLICT (key) DO UPDATE SET payment = excluded.payment"
    with transaction() as sql:
        if BUG != "check-then-act":
            sql("SELECT pg_advisory_xact_lock(hashtext(%s))", key)
        if (known := sql("SELECT payment FROM keys WHERE key = %s", key)) and BUG != "no-keys":
            return known[0][0]
        [[payment]] = sql(f"INSERT INTO payments (account, key, {AMOUNT}) VALUES (%s, %s, %s) RETURNING id", account, key, amount)
        if BUG != "dual-write":
            sql("INSERT INTO outbox VALUES (%s, %s)", payment, account)
        if BUG == "key-outside":  # the lock is kept, so that only a fault shows the defect
            sql("SELECT pg_advisory_lock(hashtext(%s)); COMMIT", key)
            sql(remember, key, payment)
            sql("SELECT pg_advisory_unlock(hashtext(%s))", key)
        else:
            sql(remember, key, payment)
    if BUG == "dual-write":
        bank(account, {"payment": payment, "key": payment})
    return payment


def statement(account: str, what: str) -> Any:
    if what == "charges":
        return bank(account)
    with transaction() as sql:
        return sql(f"SELECT id, key, {AMOUNT} FROM payments WHERE account = %s", account)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.answer(lambda: statement(*self.path[1:].split("/")))

    def do_POST(self) -> None:
        amount = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        key = self.headers["Idempotency-Key"]  # a string in quotes, which some clients leave out
        self.answer(lambda: pay(self.path[1:], json.loads(key) if key.startswith('"') else key, amount))

    def answer(self, work: Callable[[], object]) -> None:
        try:
            status, body = 200, work()
        except (Open, psycopg2.Error, OSError) as error:
            status, body = 503, str(error).split("\n")[0]
        with contextlib.suppress(OSError):
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())


if sys.argv[1] == "app":
    http.server.ThreadingHTTPServer.request_queue_size = 128
    http.server.ThreadingHTTPServer(("", 8000), Handler).serve_forever()
while True:
    try:
        with transaction() as sql:
            if BUG == "late-commit":
                rows = sql("SELECT payment, account FROM outbox WHERE payment > (SELECT delivered FROM relay) ORDER BY payment LIMIT 100")
            else:
                rows = sql("SELECT payment, account FROM outbox ORDER BY payment LIMIT 100")
        for payment, account in rows:
            bank(account, {"payment": payment, "key": None if BUG == "blind-retry" else payment})
            with transaction() as sql:
                if BUG == "late-commit":
                    sql("UPDATE relay SET delivered = %s", payment)
                else:
                    sql("DELETE FROM outbox WHERE payment = %s", payment)
    except Exception as error:
        print("worker:", repr(error), flush=True)
    time.sleep(0.05)
