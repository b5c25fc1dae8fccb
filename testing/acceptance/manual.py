# SPDX-License-Identifier: Apache-2.0
"""Types the transcripts of the manual's pages into a shell, each page on a new cluster."""

import argparse
import contextlib
import os
import pathlib
import re
import select
import signal
import socket
import subprocess
import termios
import time
from typing import Iterator

import transcripts
from cluster import TOP, Cluster, Failed, demand, wait_until
from recipes import chosen
from secure_start import Terminal
from transcripts import Command, File

QUICK = "tutorial,topics,any-language"
PORTS = [9400 + 10 * broker + port for broker in range(3) for port in range(3)] + [9092, 9093, 9094, 9500, 9501, 9592]
COMMAND_SECONDS_MAX = 240
ENDED = re.compile(rb"the command has ended with (\d+)\r\n")
# These depend on timing: the CLI shows its waits and its progress, and bash reports a killed job whenever it notices.
NOTICE = re.compile(r"(?m)^(almadia: waiting.*\n(  .*\n)*|.*\d% \[[= >]*\].*\n|bash: line \d+: +\d+ (Killed|Terminated).*\n)")


class Shell:
    """Its output is a terminal, because the CLI prints other formats into a pipe."""

    def __init__(self, directory: pathlib.Path) -> None:
        self.directory = directory
        for name in "examples", "proto", "clients":
            (directory / name).symlink_to(TOP / name)
        (directory / "python3").symlink_to("/usr/bin/python3")
        environment = Terminal(directory).environment | {"TERM": "dumb", "NO_COLOR": "1", "TZ": "UTC", "XDG_CONFIG_HOME": str(directory)}
        self.screen, terminal = os.openpty()
        termios.tcsetwinsize(terminal, (50, 120))
        self.process = subprocess.Popen(["bash", "-o", "pipefail"], cwd=directory, env=environment, bufsize=0, stdin=subprocess.PIPE,
                                        stdout=terminal, stderr=terminal, start_new_session=True)
        os.close(terminal)

    def type(self, line: str, exit_code: int = 0) -> list[str]:
        assert self.process.stdin
        self.process.stdin.write(f"{{ {line}\n}} </dev/null; echo the command has ended with $?\n".encode())
        output, end = b"", time.monotonic() + COMMAND_SECONDS_MAX
        while not (ended := ENDED.search(output)):
            demand(time.monotonic() < end, f"`{line}` does not end:\n{output[-2000:].decode(errors='replace')}")
            if select.select([self.screen], [], [], 1)[0]:
                output += os.read(self.screen, 1 << 16)
        text = output[:ended.start()].decode().replace(f"{self.directory}/", "")
        demand(int(ended[1]) == exit_code, f"`{line}` exits with {int(ended[1])}:\n{text}")
        # A progress line overwrites itself.
        lines = [each.rpartition("\r")[2].rstrip() for each in re.sub(r"\x1b\[[\d;]*\w", "", text).split("\r\n")]
        return NOTICE.sub("", "\n".join(lines)).strip("\n").splitlines()

    def close(self) -> None:
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        os.close(self.screen)


def are_ports_free() -> bool:
    try:
        for port in PORTS:
            socket.create_server(("127.0.0.1", port)).close()
    except OSError:
        return False
    return True


def start_brokers(shell: Shell, kind: str) -> None:
    options = {"plain": "", "secure": "--certs certs/broker-$n", "tiered": "--set object-store=file:$PWD/bucket"}[kind]
    if kind == "secure":
        shell.type("almadia certs init --brokers 1=127.0.0.1,2=127.0.0.1,3=127.0.0.1; export ALMADIA_CLIENT_CERTS=certs/admin")
    shell.type(f"""mkdir bucket; for n in 1 2 3; do
        at=127.0.0.1:94$((n - 1))
        almadia server --broker-id $n --data data-$n --listen ${{at}}0 --internal-listen ${{at}}1 --http-listen ${{at}}2 \\
          --kafka-listen 127.0.0.1:909$((n + 1)) --initial-brokers 1=127.0.0.1:9401,2=127.0.0.1:9411,3=127.0.0.1:9421 \\
          {options} >broker-$n.log 2>&1 &
        done; almadia cluster health --wait --timeout 3m""")


def run_page(page: str, directory: pathlib.Path) -> Iterator[tuple[Command, list[str]]]:
    wait_until(are_ports_free, "the default ports are free, so that no command reaches another cluster", 20)
    directory.mkdir()
    with contextlib.closing(Shell(directory)) as shell:
        if (kind := transcripts.cluster_of(page)) != "none":
            start_brokers(shell, kind)
        for step in transcripts.steps(page):
            if isinstance(step, File):
                (directory / step.name).write_text(step.content, encoding="utf-8")
            else:
                yield step, shell.type(step.line, step.exit_code())


def check_page(path: pathlib.Path, directory: pathlib.Path, writes: bool) -> int:
    page = path.read_text(encoding="utf-8")
    outputs = list(run_page(page, directory))
    if writes:
        path.write_text(transcripts.with_outputs(page, outputs), encoding="utf-8")
    else:
        wrong = ["\n".join([f"`{command.line}` does not print:", *missing, "It prints:", *output])
                 for command, output in outputs if (missing := command.missing_from(output))]
        demand(not wrong, "\n".join(wrong))
    return len(outputs)


def manual(cluster: Cluster, args: argparse.Namespace) -> str:
    pages = {path.stem: path for path in sorted(TOP.glob("docs/*.md")) if "\n```console\n" in path.read_text(encoding="utf-8")}
    names = chosen(QUICK if args.quick else args.only, pages)
    commands, failed = 0, []
    for name in names:
        began = time.monotonic()
        try:
            commands += check_page(pages[name], cluster.directory / name, args.write)
            print(f"  {name}: {time.monotonic() - began:.0f} s", flush=True)
        except Failed as problem:
            print(f"  {name}: FAILED: {problem}", flush=True)
            failed.append(name)
    demand(not failed, f"these pages differ from a run: {', '.join(failed)}")
    return f"{commands} commands of {len(names)} pages work"
