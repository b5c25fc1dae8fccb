# SPDX-License-Identifier: Apache-2.0
"""The README's section on security, typed word for word into a shell."""

import argparse
import contextlib
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import textwrap
from typing import Iterator

from cluster import QUICK_COMPILER, ALMADIA, TOP, Cluster, demand, wait_until

SECTION = "## Secure a cluster"
PORTS = [9300 + 10 * broker + port for broker in (1, 2, 3) for port in (0, 1, 2)]
FINISHED = "the script has finished"


class Terminal:
    """Runs scripts in an empty directory, where `almadia` is the build under test."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        command = directory / "almadia"
        command.write_text(f'#!/bin/sh\nexec {shlex.quote(os.path.abspath(ALMADIA))} "$@"\n')
        command.chmod(0o755)
        self.environment = {name: value for name, value in os.environ.items() if not name.startswith("ALMADIA_")}
        self.environment["PATH"] = f"{directory}:{os.environ['PATH']}"
        self.environment["ALMADIA_JVM_OPTS"] = f"{QUICK_COMPILER} -Djava.io.tmpdir={directory}"

    @contextlib.contextmanager
    def run(self, name: str, script: str, until: str = FINISHED) -> Iterator[str]:
        """Yields the output once it contains `until`, and then kills the script's processes. Every command must succeed."""
        log = self.directory / f"{name}.log"
        with log.open("wb") as out:
            shell = subprocess.Popen(["bash", "-e", "-o", "pipefail", "-c", f"{script}\necho {FINISHED}\nwait"], cwd=self.directory,
                                     env=self.environment, stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True)
        try:
            wait_until(lambda: shell.poll() is not None or until in log.read_text(), f"{name} prints '{until}'")
            demand(until in log.read_text(), f"{name} failed:\n{log.read_text()[-2000:]}")
            yield log.read_text()
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
            shell.wait()


def readme_scripts() -> list[str]:
    section = (TOP / "README.md").read_text().partition(SECTION)[2].partition("\n## ")[0]
    return [textwrap.dedent(block) for block in re.findall(r"(?m)(?:^    .*\n)+", section)]


def secure_start(cluster: Cluster, args: argparse.Namespace) -> str:
    demo, start = readme_scripts()
    terminal = Terminal(cluster.directory)
    with terminal.run("demo", demo, until="'start 2' to undo it") as said:
        for reason in "TLS_REQUIRED", "UNAUTHENTICATED", "ACCESS_DENIED":
            demand(reason in said, f"the demo shows no {reason}:\n{said}")
        with terminal.run("beside-demo", "\n".join(re.findall(r"(?m)^  (export .*|.* topics list)$", said))) as topics:
            demand("orders-live" in topics, f"the demo's lines do not reach its cluster:\n{topics}")

    for port in PORTS:
        # Fails if the port is taken, so that the script cannot talk to another server.
        socket.create_server(("127.0.0.1", port)).close()
    checks = """almadia consume orders --offset start --until-end -f 'admin reads %v\\n'
                almadia consume orders --offset start --until-end --token-file shop.token || echo writer exits with $?
                echo canary-of-the-audit-log | almadia keys password shop"""
    with terminal.run("start", start + checks) as said:
        for expected in "admin reads paid", "reason=ACCESS_DENIED", "writer exits with 5":
            demand(expected in said, f"'{expected}' is missing:\n{said[-2000:]}")
        demand((cluster.directory / "shop.token").read_text().strip() not in said, "a broker or a command printed the token")
        log = terminal.directory / "start.log"
        wait_until(lambda: "AccessService/SetPassword" in log.read_text(), "the new password is audited")
        demand("canary" not in log.read_text(), "a broker or a command printed the password")
    return "the secure demo and three brokers with certificates work as the README has them; a writer's key writes and cannot read"
