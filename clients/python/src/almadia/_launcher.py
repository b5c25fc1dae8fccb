# SPDX-License-Identifier: Apache-2.0
"""The `almadia` process behind a test's brokers. It answers in JSON lines, and ends with its input."""

import contextlib
import json
import os
import pathlib
import queue
import shutil
import subprocess
import tempfile
import threading
from typing import IO, Any, Sequence, cast

# The process bounds its own waits, and its error says more. This is for one that hangs.
ANSWER_SECONDS = 300.0
STOP_SECONDS = 30.0


class Launcher:
    """Any thread."""

    def __init__(self, subject: str, arguments: Sequence[str]) -> None:
        """Returns when the brokers serve."""
        command = shutil.which(os.environ.get("ALMADIA", "almadia"))
        if command is None:
            raise FileNotFoundError("no `almadia` command: add the package's bin directory to the PATH, or set ALMADIA")
        self._subject = subject
        self._directory = tempfile.TemporaryDirectory(prefix="almadia-test-")
        self.log = pathlib.Path(self._directory.name, "broker.log")
        with self.log.open("wb") as log:
            self._process = subprocess.Popen([command, *arguments], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)
        self._input, self._lock = cast(IO[bytes], self._process.stdin), threading.Lock()
        self._lines: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        threading.Thread(target=self._read, name="almadia-test", daemon=True).start()
        self.addresses = self._answer("did not start")

    def ask(self, command: str) -> None:
        """Returns when the command is in effect."""
        if len(command.splitlines()) != 1:
            raise ValueError(f"a command is one line, not {command!r}")
        with self._lock:
            if self._input.closed:
                raise RuntimeError(f"{self._subject} is stopped")
            with contextlib.suppress(OSError):  # The process has ended, and its log says why.
                self._input.write(f"{command}\n".encode())
            answer = self._answer(f"did not answer `{command}`")
        if not answer["ok"]:
            raise RuntimeError(f"`{command}` failed: {answer['error']}")

    def stop(self) -> None:
        self._end_process()
        self._directory.cleanup()

    def _read(self) -> None:
        with cast(IO[bytes], self._process.stdout) as output:
            for line in output:
                if line.startswith(b"{"):  # The JVM prints its own warnings here.
                    self._lines.put(line)
        self._lines.put(b"")

    def _answer(self, failure: str) -> dict[str, Any]:
        """Without an answer it stops the process, because a late one would be taken for that of the next command."""
        try:
            try:
                if line := self._lines.get(timeout=ANSWER_SECONDS):
                    return json.loads(line)
            except queue.Empty:
                failure += f" within {ANSWER_SECONDS:g} s"
            self._end_process()
            raise RuntimeError(f"{self._subject} {failure}: {self.log.read_text(errors='replace')[-2000:]}")
        except BaseException:
            self.stop()
            raise

    def _end_process(self) -> None:
        """Closes its input, then sends SIGTERM, then SIGKILL, until the process has ended."""
        for end in self._input.close, self._process.terminate, self._process.kill:
            with contextlib.suppress(OSError, subprocess.TimeoutExpired):
                end()
                self._process.wait(STOP_SECONDS)
                return
