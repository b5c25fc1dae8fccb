#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What ./almadia prints while it builds. Scripts stand in for Maven, javac and the built command."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

LAUNCHER = (pathlib.Path(__file__).resolve().parent.parent / "almadia").read_text()
BEGINS = """cat <<END
[INFO] Building Almadia 1.0-SNAPSHOT                                   [1/3]
[WARNING] a plugin cannot look for updates in offline mode
[INFO] Building Almadia proto 1.0-SNAPSHOT                             [2/3]
END
"""
ENDS = """echo '[INFO] Building Almadia broker-server 1.0-SNAPSHOT     [3/3]'
mkdir -p testing/lab/target && echo a.jar >testing/lab/target/class-path
"""
FAILED = "almadia: the build failed; all of it is in target/almadia-build.log"


class LauncherTest(unittest.TestCase):
    def start(self, maven: str, launcher: str = LAUNCHER) -> "subprocess.Popen[str]":
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        for name, text in {"almadia": launcher, "bin/mvn": f"#!/bin/sh\n{maven}", "bin/javac": "#!/bin/sh\necho javac 25",
                           "deploy/src/dist/bin/almadia": "#!/bin/sh\necho ran"}.items():
            (self.top / name).parent.mkdir(parents=True, exist_ok=True)
            (self.top / name).write_text(text)
            (self.top / name).chmod(0o755)
        os.mkfifo(self.top / "go-on")
        return subprocess.Popen(["./almadia"], cwd=self.top, env={"PATH": f"{self.top}/bin:{os.environ['PATH']}"},
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def build(self, maven: str) -> tuple[int, str, list[str]]:
        """Returns the exit code, the output, and the lines of standard error that do not depend on time."""
        process = self.start(maven)
        output, said = process.communicate(timeout=120)
        return process.returncode, output, [line for line in said.splitlines()[1:] if not re.search(r"\d s$", line)]

    def test_each_module_has_a_line_on_standard_error(self) -> None:
        self.assertEqual(self.build(BEGINS + ENDS), (0, "ran\n", ["almadia: [1/2] proto", "almadia: [2/2] broker-server"]))

    def test_the_attempt_with_downloads_repeats_no_module(self) -> None:
        offline = 'case "$*" in *" -o "*) echo "[ERROR] Cannot access central in offline mode"; exit 1;; esac\n'
        self.assertEqual(self.build(BEGINS + offline + ENDS), (0, "ran\n", [
            "almadia: [1/2] proto", "almadia: downloading the missing libraries as the build needs them", "almadia: [2/2] broker-server"]))

    def test_a_compile_error_ends_the_build_with_its_message(self) -> None:
        error = "[ERROR] A.java:[1,1] cannot find symbol"
        self.assertEqual(self.build(f"{BEGINS}printf '%s\\n' '{error}' '[ERROR] -> [Help 1]' '[ERROR] advice'; exit 1"),
                         (1, "", ["almadia: [1/2] proto", error, FAILED]))

    def test_a_failure_without_an_error_line_names_the_log(self) -> None:
        self.assertEqual(self.build("echo no memory; exit 1"), (1, "", [FAILED]))

    def test_a_silent_build_says_that_it_goes_on(self) -> None:
        impatient = re.sub(r"SILENT_SECONDS_MAX=\d+", "SILENT_SECONDS_MAX=1", LAUNCHER)
        with self.start(f"{BEGINS}timeout 120 cat go-on\n{ENDS}", impatient) as process:
            self.assertTrue(any("still building" in line for line in process.stderr or ()))
            (self.top / "go-on").write_text("")
            self.assertEqual(process.communicate(timeout=120)[0], "ran\n")


if __name__ == "__main__":
    unittest.main()
