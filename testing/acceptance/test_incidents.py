#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A cluster fails on an incident. Its brokers here are scripts that log a text and end."""

import contextlib
import io
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import incidents
from cluster import Cluster, Failed

PLACE = "the controller's turn"
MESSAGE = f"incident 0a1b2c3d in {PLACE}"
LOGGED = f"2026-01-01T00:00:00.000Z ERROR Defects [timer] {MESSAGE}\njava.lang.NullPointerException\n\tat X.y\n"


class IncidentsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for build in "today", "released":
            (self.directory / build).write_text('#!/bin/sh\nprintf %s "$TEXT" >&2\n')
            (self.directory / build).chmod(0o755)
        self.enterContext(mock.patch("cluster.ALMADIA", str(self.directory / "today")))
        self.cluster = Cluster(self.directory, 1)

    def log(self, text: str, build: str = "today") -> None:
        self.cluster.commands[1], self.cluster.environment = str(self.directory / build), {"TEXT": text}
        self.cluster.start()
        self.cluster.processes[1].wait()

    def test_an_incident_from_before_a_restart_fails(self) -> None:
        with self.assertRaisesRegex(Failed, f"(?s){PLACE}: .*broker-1.log:1.*NullPointerException"), self.cluster:
            self.log(LOGGED)
            self.log("INFO all is well\n")

    def test_an_incident_in_json_fails(self) -> None:
        with self.assertRaisesRegex(Failed, f"{PLACE}: "), self.cluster:
            self.log(json.dumps({"log.level": "ERROR", "message": MESSAGE, "log.logger": "Defects"}))

    def test_an_incident_of_a_broker_that_a_shell_started_fails(self) -> None:
        with self.assertRaisesRegex(Failed, "shell.err"), self.cluster:
            (self.directory / "other").mkdir()
            (self.directory / "other/shell.err").write_bytes(b"\xff\n" + LOGGED.encode())

    def test_an_earlier_release_is_exempt(self) -> None:
        with self.cluster:
            self.log(LOGGED, "released")
            self.log("WARN the broker's log has it under incident 0a1b2c3d in full\n")
            self.log(LOGGED, "released")

    def test_an_incident_between_an_upgrade_and_a_rollback_fails(self) -> None:
        with self.assertRaises(Failed), self.cluster:
            self.log("half a li", "released")
            self.log(LOGGED)
            self.log("", "released")

    def test_a_named_incident_passes(self) -> None:
        with self.cluster:
            self.cluster.provoked_incidents.add(PLACE)
            self.log(LOGGED + LOGGED.replace(PLACE, f"{PLACE}, after 7 like it"))

    def test_a_named_incident_excuses_no_other(self) -> None:
        with self.assertRaisesRegex(Failed, "in HTTP: "), self.cluster:
            self.cluster.provoked_incidents.add(PLACE)
            self.log(LOGGED + LOGGED.replace(PLACE, "HTTP"))

    def test_an_incident_is_printed_beside_another_failure(self) -> None:
        with contextlib.redirect_stderr(io.StringIO()) as said, self.assertRaises(KeyError), self.cluster:
            self.log(LOGGED)
            raise KeyError
        self.assertIn(MESSAGE, said.getvalue())

    def test_the_command_passes_only_logs_without_an_incident(self) -> None:
        def exit_code() -> int:
            return subprocess.run([sys.executable, incidents.__file__, self.directory], capture_output=True, check=False).returncode

        self.assertEqual(exit_code(), 1)
        self.log("INFO all is well\n")
        self.assertEqual(exit_code(), 0)
        self.log(LOGGED)
        self.assertEqual(exit_code(), 1)


if __name__ == "__main__":
    unittest.main()
