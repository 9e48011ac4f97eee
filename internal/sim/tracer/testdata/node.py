"""Handles each line of its input in the way that its argument names."""
import os, sys, threading, time

n = 0


def echo(line):
    print("received", line, file=sys.stderr)
    print(line, flush=True)


def race(line):
    global n
    v = n
    print("read", v, file=sys.stderr)
    n = v + 1
    os.write(1, b"%d\n" % (v + 1))


def chance(line):
    import random
    time.sleep(random.random() / 200)
    device = open("/dev/urandom", "rb").read(4)
    facts = line, time.time_ns(), time.process_time_ns(), os.times(), hash(line), device, object(), os.cpu_count()
    os.write(1, b"%r\n" % (facts,))


async def serve():
    loop, reader = asyncio.get_running_loop(), asyncio.StreamReader()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    async for line in reader:
        loop.call_later(0.001, loop.run_in_executor, None, chance, line)


if sys.argv[1] == "asyncio":
    import asyncio
    asyncio.run(serve())
for line in sys.stdin:
    if sys.argv[1] == "echo":
        echo(line.strip())
    else:
        threading.Thread(target=globals()[sys.argv[1]], args=[line]).start()
