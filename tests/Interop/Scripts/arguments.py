"""The command line that the Python client programs share."""
import argparse
import json
import sys
import time


def parse():
    parser = argparse.ArgumentParser()
    parser.add_argument("verb", choices=["produce", "consume", "member", "create", "transform"])
    parser.add_argument("--bootstrap", required=True)
    parser.add_argument("--topic", required=True)
    parser.add_argument("--codec", default="none")
    parser.add_argument("--idempotent", action="store_true")
    parser.add_argument("--group")
    parser.add_argument("--assignor")
    parser.add_argument("--count", type=int, default=0)
    parser.add_argument("--partitions", type=int, default=1)
    parser.add_argument("--source")
    parser.add_argument("--id")
    parser.add_argument("--pause")
    args = parser.parse_args()
    # USER:PASSWORD@HOST:PORT logs in by SCRAM.
    login, _, args.bootstrap = args.bootstrap.rpartition("@")
    args.user, _, args.password = login.partition(":")
    return args


def records():
    return (json.loads(line) for line in sys.stdin if line.strip())


def emit(**fields):
    print(json.dumps({"at": time.monotonic_ns(), **fields}), flush=True)


def encoded(text):
    return None if text is None else text.encode()


def decoded(data):
    return None if data is None else data.decode()
