#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Which steps the gate runs, and in which order. The steps are stubs, in a small checkout."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

GATE = pathlib.Path(__file__).resolve().parent.parent / ".ci/run"
HANG_SECONDS = 120
# Each step only passes, unless a test keeps it in $REAL or defines it anew.
STUBS = """source .ci/run
POLL_SECONDS=0.01
mvn() { echo "mvn $*"; }
for step in "${STEPS[@]}"; do [[ $step == "${REAL:-}" ]] || eval "step_$step() { :; }"; done
"""
JAVA = ["format", "linters", "compile", "unit_tests", "integration_tests", "skipped_tests"]


class GateTest(unittest.TestCase):
    def setUp(self) -> None:
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copy(GATE, self.write(".ci/run"))
        self.write("pom.xml", "  <version>1.0</version>\n<module>proto</module>\n<module>testing/lab</module>\n")

    def write(self, name: str, text: str = "") -> pathlib.Path:
        file = self.top / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        return file

    def gate(self, *names: str, real: str = "", **steps: str) -> dict[str, str]:
        """Returns the result of each step in the table."""
        script = STUBS + "".join(f"step_{name}() {{ {body}; }}\n" for name, body in steps.items()) + 'main "$@"'
        done = subprocess.run(["bash", "-c", script, "test", *names], cwd=self.top, env={**os.environ, "REAL": real}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=HANG_SECONDS, check=False)
        self.code, self.output = done.returncode, done.stdout
        return dict(re.findall(r"(?m)^(\w+) +[\d-]+ +[\d-]+  (.+)$", self.output))

    def not_passed(self, **steps: str) -> dict[str, str]:
        return {name: result for name, result in self.gate(real="", **steps).items() if result != "passed"}

    def test_without_a_name_every_step_runs_and_the_halves_share_only_the_install(self) -> None:
        results = self.gate()
        self.assertEqual((results, self.code), (dict.fromkeys(re.findall(r"(?m)^step_(\w+)", GATE.read_text()), "passed"), 0))
        self.assertEqual(list(self.gate("java")), ["install", *JAVA])
        self.assertEqual(list(self.gate("system")), [name for name in results if name not in JAVA])

    def test_a_step_brings_those_that_it_needs(self) -> None:
        self.assertEqual((list(self.gate("chaos", "unit_tests")), self.code), (["install", "compile", "unit_tests", "build", "chaos"], 0))

    def test_an_unknown_name_lists_the_names_and_runs_nothing(self) -> None:
        for name in ("chao", "", "*", "format linters"):
            self.assertEqual((self.gate("java", name), self.code), ({}, 2))
            self.assertRegex(self.output, r"(?s)java.* unit_tests .*system.* chaos\n")

    def test_a_failure_ends_its_step_and_leaves_out_only_the_steps_that_need_it(self) -> None:
        self.assertEqual(self.not_passed(format="false; echo went on", unit_tests="exit 1", simulator="exit 11"), {
            "format": "FAILED", "unit_tests": "FAILED", "skipped_tests": "not run: it needs unit_tests", "simulator": "FAILED"})
        self.assertEqual(self.code, 1)
        self.assertEqual(list(self.not_passed(compile="false")), ["compile", "unit_tests", "integration_tests", "skipped_tests"])
        self.assertEqual(self.gate("site", "chaos", build="false"),
                         {"install": "passed", "build": "FAILED", "site": "passed", "chaos": "not run: it needs build"})

    def test_the_end_of_each_failed_step_is_repeated_before_the_table(self) -> None:
        self.gate(consumers="seq 100; printf 'x%.0s' {1..400}; false", site="echo broken >&2; false", chaos="echo fine", unit_tests="false")
        repeated = self.output.partition("\nfine\n")[2].partition("\nSTEP ")[0]
        self.assertEqual([line for line in repeated.splitlines() if line], [
            "== the last lines of consumers, which has failed", *map(str, range(42, 101)), "x" * 300,
            "== the last lines of site, which has failed", "broken"])

    def test_a_signal_ends_the_running_step_and_fails_the_gate(self) -> None:
        results = self.gate("skipped_tests", unit_tests=f"kill $$; exec sleep {2 * HANG_SECONDS}")
        self.assertEqual((results["integration_tests"], self.code), ("not run", 143))

    def test_only_steps_that_may_share_the_machine_do(self) -> None:
        self.gate()
        running: set[str] = set()
        for name, event in re.findall(r"(?m)^== (\w+) (begins|has ended)", self.output):
            running = running | {name} if event == "begins" else running - {name}
            self.assertLessEqual(len(running - {"simulator"}), 1 if "manual" in running else 2, running)
            self.assertLessEqual(len(running & {"format", "compile", "unit_tests"}), 1, running)
            if running & {"integration_tests", "build", "demo", "chaos"}:
                self.assertEqual(len(running), 1, running)
        self.assertIn("== chaos has ended", self.output)

    def test_the_compiler_finds_no_earlier_classes_but_those_of_proto(self) -> None:
        names = "testing/lab/target/classes/A", "proto/target/surefire-reports/A", "proto/target/classes/A", "target/long-run/A"
        files = [self.write(name) for name in names]
        self.assertEqual(self.gate("compile", real="compile")["compile"], "passed")
        self.assertEqual([file.exists() for file in files], [False, False, True, True])

    def test_the_archive_is_built_only_if_it_is_missing_or_older_than_a_source(self) -> None:
        def reason() -> str:
            self.assertEqual(self.gate("build", build='echo "reason: $(reason_to_build)"')["build"], "passed")
            return str(re.findall(r"reason: (.*)", self.output)[0])

        self.assertEqual(reason(), "there is no deploy/target/almadia-1.0.tar.gz")
        archive = self.write("deploy/target/almadia-1.0.tar.gz")
        later = (archive.stat().st_mtime + 10,) * 2
        for name in ("testing/passed.tsv", "cli/target/A", "cli/.spotless-index", "tools/__pycache__/a.pyc"):
            os.utime(self.write(name), later)
        self.assertEqual(reason(), "")
        os.utime(self.write("docs/page.md"), later)
        self.assertEqual(reason(), "docs/page.md is newer than the archive")


if __name__ == "__main__":
    unittest.main()
