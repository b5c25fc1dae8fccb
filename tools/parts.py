# SPDX-License-Identifier: Apache-2.0
"""Runs one part of the long run within a time limit, cleans up after it, and judges it."""

import contextlib
import enum
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import textwrap
import time
from typing import Iterable, Iterator, NamedTuple

INCONCLUSIVE_EXIT_CODE = 11
# A part that is asked to end stops its brokers, and removes its mounts and networks.
STOP_SECONDS_MAX = 90
POLL_SECONDS = 0.05
SUMMARY_CHARACTERS_MAX = 200
# Maven resets the colour even when it writes to a file.
COLOUR = re.compile(r"\x1b\[[0-9;]*m")


class Verdict(enum.Enum):
    PASSED = "passed"
    FAILED = "FAILED"
    INCONCLUSIVE = "inconclusive"
    PASSED_EARLIER = "passed earlier"


class Outcome(NamedTuple):
    verdict: Verdict
    seconds: float
    summary: str

    @staticmethod
    def not_run() -> "Outcome":
        return Outcome(Verdict.INCONCLUSIVE, 0, "not run to its end")


def run_part(command: list[str], logs: pathlib.Path, seconds_max: float, held: tuple[int, ...] = ()) -> Outcome:
    """The part gets a temporary directory of its own, $TMPDIR, and the `held` descriptors. If it does not pass, its logs are kept."""
    shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True)
    started = time.monotonic()
    with tempfile.TemporaryDirectory(prefix="almadia-", ignore_cleanup_errors=True) as data, open(logs / "output.log", "wb") as output:
        words = [word.replace("$TMPDIR", data) for word in command]
        with contextlib.ExitStack() as running:
            with interrupts_deferred():
                process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                           env={**os.environ, "TMPDIR": data}, start_new_session=True, pass_fds=held)
                running.callback(stop, process)
            try:
                code = process.wait(timeout=seconds_max)
                verdict = {0: Verdict.PASSED, INCONCLUSIVE_EXIT_CODE: Verdict.INCONCLUSIVE}.get(code, Verdict.FAILED)
                summary = summary_of(logs / "output.log", verdict) or f"exit code {code}"
            except subprocess.TimeoutExpired:
                verdict, summary = Verdict.FAILED, f"stopped after the limit of {seconds_max / 60:g} minutes"
        if verdict != Verdict.PASSED:
            keep_logs(pathlib.Path(data), logs)
    if os.path.exists(data):
        verdict, summary = Verdict.FAILED, f"{data} could not be removed; {summary}"
    return Outcome(verdict, time.monotonic() - started, summary)


@contextlib.contextmanager
def interrupts_deferred() -> Iterator[None]:
    """An interrupt inside Popen would leave a part running that nobody stops."""
    caught: list[int] = []
    handlers = {each: signal.signal(each, lambda number, _: caught.append(number)) for each in (signal.SIGINT, signal.SIGTERM)}
    try:
        yield
    finally:
        for each, handler in handlers.items():
            signal.signal(each, handler)
        if caught:
            signal.raise_signal(caught[0])


def stop(process: "subprocess.Popen[bytes]") -> None:
    """Lets the part clean up, then the processes that it left, and kills what still runs."""
    deadline = time.monotonic() + STOP_SECONDS_MAX
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(timeout=STOP_SECONDS_MAX)
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGTERM)
        while time.monotonic() < deadline:
            os.killpg(process.pid, 0)  # Fails when the process group is empty.
            time.sleep(POLL_SECONDS)
        os.killpg(process.pid, signal.SIGKILL)
    process.wait()


def keep_logs(data: pathlib.Path, logs: pathlib.Path) -> None:
    # RocksDB names its write-ahead logs by number.
    for file in [*data.rglob("[!0-9]*.log"), *data.rglob("*.err"), *data.rglob("*.out"), *data.rglob("*.jsonl")]:
        kept = logs / file.relative_to(data)
        kept.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(file, kept)


def summary_of(output: pathlib.Path, verdict: Verdict) -> str:
    """The first line that reports a failure, or else the last line that is neither an indented detail nor a chaos run's hint."""
    text = COLOUR.sub("", output.read_text(encoding="utf-8", errors="replace"))
    lines = [line for line in text.splitlines() if line.strip() and not line.startswith(("kept: ", "report: ", "again: "))]
    failures = [line for line in lines if re.search(r"\bFAILED\b|^BROKEN: ", line) and verdict == Verdict.FAILED]
    heads = [line for line in lines if not line[0].isspace()]
    return textwrap.shorten("".join(failures[:1] or heads[-1:] or lines[-1:]), SUMMARY_CHARACTERS_MAX)


def table(outcomes: dict[str, Outcome], seeds: dict[str, int]) -> str:
    width = max(map(len, [*outcomes, "PART"]))
    rows = [f"{name:{width}}  {each.verdict.value:14}  {seeds[name]:10}  {each.seconds / 60:7.1f}  {each.summary}"
            for name, each in outcomes.items()]
    counts = ", ".join(f"{sum(each.verdict == verdict for each in outcomes.values())} {verdict.value.lower()}" for verdict in Verdict)
    minutes = sum(each.seconds for each in outcomes.values() if each.verdict != Verdict.PASSED_EARLIER) / 60
    head = f"{'PART':{width}}  {'RESULT':14}  {'SEED':>10}  MINUTES  SUMMARY"
    return "\n".join([head, *rows, "", f"{counts}; the parts of this run took {minutes:.0f} minutes"])


def exit_code(outcomes: Iterable[Outcome]) -> int:
    verdicts = {each.verdict for each in outcomes}
    return 1 if Verdict.FAILED in verdicts else INCONCLUSIVE_EXIT_CODE if Verdict.INCONCLUSIVE in verdicts else 0
