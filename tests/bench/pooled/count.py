"""Prints, as JSON, what became of the requests that ended in a span of time. Fails while an old request has no answer.

    count.py SINCE_US FAULT_US UNTIL_US STORED_IDS LOG...
"""
import json
import sys
from collections import Counter, namedtuple

Request = namedtuple("Request", "id kind start end result phase")
LATER_US, OPEN_US, OLD_US = 50_000, 200_000, 500_000
since, fault, until = map(int, sys.argv[1:4])


def read_log(path):
    lines = (line.split() for line in open(path) if line[0].isdigit() and line.endswith("\n"))
    log = sorted(Request(int(w[0]), w[1], int(w[2]), int(w[3]), w[4], w[5]) for w in lines if int(w[3]) < until)

    # Requests are numbered as they begin, so a gap is one that is still waiting.
    if any(b.id != a.id + 1 and b.start < until - OLD_US for a, b in zip(log, log[1:])):
        sys.exit(1)
    return log


def measure_wait(request):
    has_slept = request.kind == "transaction" and request.phase == "commit"
    return request.end - request.start - OPEN_US * has_slept


stored = Counter(map(int, open(sys.argv[4])))
so_far = [request for path in sys.argv[5:] for request in read_log(path)]
ended = [r for r in so_far if r.end >= since]
failed = [r for r in ended if r.result == "error"]

print(json.dumps({
    "requests": len(ended),
    "failed": len(failed),
    "later": sum(r.start > fault + LATER_US for r in failed),
    "wait_ms": max(map(measure_wait, ended)) // 1000,
    # These cover the whole series, because a fault can lose a row of an earlier run.
    "lost": sum(r.result == "ok" and r.kind != "read" and r.id not in stored for r in so_far),
    "doubled": sum(count > 1 for count in stored.values()),
    "wrong": sum(r.result == "wrong" or (r.result == "error" and r.phase != "commit" and r.id in stored) for r in so_far),
}))
