#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs examples/billing from the unpacked archive. Only the faulty program may charge twice, and only under faults."""

import argparse
import json
import os
import pathlib
import re
import subprocess
import sys

TOP = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(TOP / "testing/acceptance"))

from incidents import CHAOS_PROBLEM  # noqa: E402

AUDIT = re.compile(r"^100 orders, \d+ charges: (\d+) charged more than once, 0 not charged$", re.M)
PROGRAM = ["java", "-cp", "lib/*", "examples/billing/Billing.java"]


def behaves(name: str, command: list[str], charges_twice: bool, environment: dict[str, str] | None = None) -> bool:
    """Java also exits with 1 after a crash, so the program's own count decides."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, env=environment)
    print(done.stderr, end="", file=sys.stderr)
    audit = AUDIT.search(done.stdout)
    is_right = audit is not None and (int(audit[1]) > 0) == charges_twice and done.returncode == int(charges_twice)
    is_right = is_right and not CHAOS_PROBLEM.search(done.stderr)
    print(f"{'ok' if is_right else 'FAILED'}: {name}: exit code {done.returncode}: {done.stdout.strip()}", flush=True)
    return is_right


def passes_without_faults() -> bool:
    with subprocess.Popen(["bin/almadia", "server", "--dev", "--for-tests"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as broker:
        assert broker.stdout
        server = json.loads(broker.stdout.readline())["server"]
        return behaves("faulty, without faults", [*PROGRAM, "faulty"], False, {**os.environ, "ALMADIA_SERVER": server})


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("variant", choices=["faulty", "fixed"])
    parser.add_argument("--seed", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=5, help="the number of seeds")
    parser.add_argument("--home", default=TOP / "target/distribution", help="the unpacked archive")
    args = parser.parse_args()
    os.chdir(args.home)
    is_faulty = args.variant == "faulty"
    results = [passes_without_faults()] if is_faulty else []
    for seed in range(args.seed, args.seed + args.seeds):
        command = ["bin/almadia", "chaos", "exec", "--seed", str(seed), "--", *PROGRAM, args.variant]
        results.append(behaves(f"{args.variant}, seed {seed}", command, is_faulty))
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
