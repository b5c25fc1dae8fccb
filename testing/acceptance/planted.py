#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Plants bugs into brokers, one at a time, and has chaos runs find them.

  testing/acceptance/planted.py                        those of the list below
  testing/acceptance/planted.py commit-goes-back       one of them
  testing/acceptance/planted.py NAME --faults F --workloads W --seconds N --episodes N
  testing/acceptance/planted.py NAME --unchanged       the same plan without the bug, which must pass

The bugs are diffs: those of the simulator in testing/simulation/src/test/mutants, and those of the store in testing/chaos/src/test/mutants. The
changed classes stand before the others on the class path of the brokers. Each takes one to five minutes.

Exit code 0: all were found. 11: the only ones not found are those listed as known. 1: another one was not found.
"""

import argparse
import json
import os
import pathlib
import subprocess
import sys
import tempfile

TOP = pathlib.Path(__file__).resolve().parents[2]
FOLDERS = ("testing/simulation/src/test/mutants", "testing/chaos/src/test/mutants")
BROKEN_PROMISE = 10
INCONCLUSIVE = 11
# A busy machine causes this violation without any bug.
TOO_SLOW = "a whole cluster serves as usual"

# Where each shows: fault, workload.
BUGS = {
    # The broker merges only batches that wait. Delayed links make them wait on any disk.
    "merged-acks-share-an-offset": ("delay", "appends"),
    "noop-takes-an-offset": ("kill-leader", "appends"),
    "duplicate-with-wrong-offset": ("kill-leader", "idempotent"),
    "fenced-epoch-accepted": ("kill-leader", "idempotent"),
    "known-record-with-wrong-offset": ("kill-leader", "record-ids"),
    "next-member-begins-anew": ("kill-leader", "groups"),
    "latest-from-the-view": ("freeze", "latest"),
    "entries-not-synced": ("power-loss", "appends"),
    "payload-file-not-synced": ("power-loss", "large"),
    "recovered-payloads-cut-off": ("kill-all", "large"),
}

# Bugs that a run may miss, each with the reason.
KNOWN_NOT_FOUND: dict[str, str] = {}


def diff_of(name: str) -> pathlib.Path:
    for folder in FOLDERS:
        if (diff := TOP / folder / f"{name}.diff").exists():
            return diff
    sys.exit(f"planted: there is no {name}.diff in {' or '.join(FOLDERS)}")


def changes(diff):
    """Gives (file, lines before, lines after) for each hunk; what stands behind @@ means nothing."""
    file, found = None, []
    for line in diff.read_text().splitlines():
        if line.startswith("+++ b/"):
            file = line[len("+++ b/") :]
        elif line.startswith("@@"):
            found.append((file, [], []))
        elif found and not line.startswith(("--- a/", "diff ")):
            sign, text = (line[0], line[1:]) if line else (" ", "")
            if sign != "+":
                found[-1][1].append(text)
            if sign != "-":
                found[-1][2].append(text)
    return found


def plant(name, work, class_path):
    """Compiles the changed sources; gives the directory of their classes."""
    sources = {}
    for file, before, after in changes(diff_of(name)):
        text = sources.get(file) or (TOP / file).read_text()
        old, new = ("".join(line + "\n" for line in lines) for lines in (before, after))
        if text.count(old) != 1:
            sys.exit(f"planted: {name} does not fit {file} any more")
        sources[file] = text.replace(old, new)
    paths = []
    for file, text in sources.items():
        path = work / "source" / file
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        paths.append(path)
    classes = work / "classes"
    compiler = ["javac", "-nowarn", "-proc:none", "--release", "25", "-d", classes, "-cp", class_path]
    subprocess.run([*compiler, *paths], check=True)
    return classes


def find(name, options, class_path):
    """Runs the bug's plan. Returns whether the run ended as it must."""
    fault, workload = BUGS.get(name, ("kill-leader", ""))
    plan = {
        "faults": [options.faults or fault] * options.episodes,
        "workloads": [one for one in (options.workloads or workload).split(",") if one],
        "minutes": 0,
        "episodeSeconds": options.seconds,
        "clientRate": 100,
    }
    with tempfile.TemporaryDirectory(prefix="almadia-planted-") as folder:
        work = pathlib.Path(folder)
        classes = work / "nothing" if options.unchanged else plant(name, work, class_path)
        (work / "plan.json").write_text(json.dumps(plan))
        command = [TOP / "deploy/src/dist/bin/almadia", "chaos", "run", work / "plan.json", "--pace", "100"]
        run = subprocess.run(
            [*command, "--dir", work / "run", "--report", work / "report"],
            env={**os.environ, "ALMADIA_CLASS_PATH": f"{classes}:{class_path}"},
            capture_output=True,
            text=True,
        )
    said = [line for line in run.stdout.splitlines() if line.startswith("episode ")] or run.stderr.splitlines()[-3:]
    if options.unchanged:
        print(f"{name}: without the bug, exit code {run.returncode}: {run.stdout.splitlines()[:2] or said}", flush=True)
        return run.returncode == 0
    is_found = run.returncode == BROKEN_PROMISE and not all(TOO_SLOW in line for line in said)
    print(f"{name}: {'found' if is_found else f'NOT FOUND, exit code {run.returncode}'}: {(said or ['nothing said'])[0][:300]}", flush=True)
    return is_found


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("bugs", nargs="*", metavar="NAME")
    parser.add_argument("--faults")
    parser.add_argument("--workloads")
    parser.add_argument("--seconds", type=int, default=25)
    parser.add_argument("--episodes", type=int, default=5, help="at most; each draws other styles of clients")
    parser.add_argument("--unchanged", action="store_true")
    options = parser.parse_args()
    # Builds what is old.
    subprocess.run([TOP / "almadia", "--version"], check=True, stdout=subprocess.DEVNULL)
    class_path = f"{TOP / 'testing/lab/target/classes'}:{(TOP / 'testing/lab/target/class-path').read_text().strip()}"
    names = options.bugs or list(BUGS)
    missed = [name for name in names if not find(name, options, class_path)]
    known = [name for name in missed if name in KNOWN_NOT_FOUND and not options.unchanged]
    for name in known:
        print(f"{name}: known not to be found: {KNOWN_NOT_FOUND[name]}")
    verdict, code = ("ok", 0) if not missed else ("inconclusive", INCONCLUSIVE) if missed == known else ("FAILED", 1)
    print(f"planted: {verdict}: {len(names) - len(missed)} of {len(names)} {'passed' if options.unchanged else 'found'}")
    sys.exit(code)


if __name__ == "__main__":
    main()
