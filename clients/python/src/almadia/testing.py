# SPDX-License-Identifier: Apache-2.0
"""A real broker for tests."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading

START_SECONDS = 120


class DevBroker:
    """Runs `almadia server --dev` on free ports. The command is ALMADIA, or `almadia` on the PATH."""

    def __init__(self, *flags: str) -> None:
        command = shutil.which(os.environ.get("ALMADIA", "almadia"))
        if command is None:
            raise FileNotFoundError("no `almadia` command: add the package's bin directory to the PATH, or set ALMADIA")
        self._directory = tempfile.TemporaryDirectory(prefix="almadia-test-")
        self.log = pathlib.Path(self._directory.name, "broker.log")
        with self.log.open("wb") as log:
            self._process = subprocess.Popen([command, "server", "--dev", "--for-tests", *flags], stdin=subprocess.PIPE,
                                             stdout=subprocess.PIPE, stderr=log)
        watchdog = threading.Timer(START_SECONDS, self._process.kill)
        watchdog.start()
        try:
            line = self._process.stdout.readline() if self._process.stdout else b""
        finally:
            watchdog.cancel()
        if not line:
            said = self.log.read_text(errors="replace")[-2000:]
            self.stop()
            raise RuntimeError(f"the broker did not start: {said}")
        addresses = json.loads(line)
        self.server: str = addresses["server"]
        self.kafka_server: str = addresses["kafkaServer"]
        self.http_url: str = addresses["httpUrl"]

    def stop(self) -> None:
        """The broker also stops when this process dies."""
        try:
            self._process.communicate(timeout=30)
        finally:
            self._process.kill()
            self._directory.cleanup()

    def __enter__(self) -> "DevBroker":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
