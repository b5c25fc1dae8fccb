# SPDX-License-Identifier: Apache-2.0
"""The long run's verdicts and clean-up, with shell commands as parts."""

import os
import pathlib
import tempfile
import unittest

from parts import Outcome, Verdict, exit_code, run_part, table
from test_resume import ResumeTest, TimeLeftTest  # noqa: F401  (unittest runs what is imported)

HANG_SECONDS = 120


class PartsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.logs = self.folder / "logs"

    def run_shell(self, script: str, seconds_max: float = HANG_SECONDS) -> Outcome:
        return run_part(["sh", "-c", script], self.logs, seconds_max)

    def test_only_exit_code_zero_passes(self) -> None:
        verdicts = [self.run_shell(script).verdict for script in ("exit 0", "exit 11", "exit 10", "kill -9 $$")]
        self.assertEqual(verdicts, [Verdict.PASSED, Verdict.INCONCLUSIVE, Verdict.FAILED, Verdict.FAILED])

    def test_a_part_beyond_its_limit_fails_even_if_it_then_exits_with_zero(self) -> None:
        outcome = self.run_shell("trap 'exit 0' TERM; tail -f /dev/null & wait", seconds_max=0.2)
        self.assertEqual(outcome.verdict, Verdict.FAILED)
        self.assertIn("limit", outcome.summary)

    def test_a_failed_part_leaves_its_logs_and_no_data(self) -> None:
        outcome = self.run_shell('cd "$TMPDIR"; echo why >broker.log; touch 000004.log data a.err; echo "FAILED in $PWD"; echo bye; exit 1')
        self.assertFalse(pathlib.Path(outcome.summary.removeprefix("FAILED in ")).exists())
        self.assertTrue(outcome.summary.startswith("FAILED in /"))
        self.assertEqual(sorted(file.name for file in self.logs.iterdir()), ["a.err", "broker.log", "output.log"])

    def test_a_name_that_ends_in_failed_is_not_the_failure(self) -> None:
        self.assertEqual(self.run_shell("echo RELOAD_FAILED; echo 'alerts: FAILED: why'; echo bye; exit 1").summary, "alerts: FAILED: why")

    def test_a_broken_promise_comes_before_too_little_work(self) -> None:
        outcome = self.run_shell("echo 'BROKEN: 6 episodes'; echo 'proves too little: episode 6'; exit 10")
        self.assertEqual(outcome.summary, "BROKEN: 6 episodes")

    def test_a_summary_is_no_indented_detail(self) -> None:
        self.assertEqual(self.run_shell("echo 'no violation'; echo '  wrong-clock 5'").summary, "no violation")

    def test_a_summary_has_no_colours(self) -> None:
        self.assertEqual(self.run_shell(r"printf '\033[0mall is well\n\033[0m'").summary, "all is well")

    def test_no_process_outlives_its_part(self) -> None:
        pipe = self.folder / "pipe"
        os.mkfifo(pipe)
        with open(os.open(pipe, os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
            self.run_shell(f"exec 3>{pipe}; (sleep {HANG_SECONDS}; echo alive >&3) &")
            os.set_blocking(reader.fileno(), True)
            self.assertEqual(reader.read(), b"")

    def test_a_process_that_its_part_left_may_clean_up(self) -> None:
        ready, cleaned = self.folder / "ready", self.folder / "cleaned"
        os.mkfifo(ready)
        # A child of the shell would lose a signal that comes before it has dropped the trap.
        sleeper = f"sh -c 'echo >{ready}; exec sleep {HANG_SECONDS}'"
        self.run_shell(f"(trap 'touch {cleaned}; exit' TERM; {sleeper} & wait) & read line <{ready}")
        self.assertTrue(cleaned.exists())

    def test_a_run_with_an_inconclusive_part_has_not_passed(self) -> None:
        passed, failed = Outcome(Verdict.PASSED, 60, "ok"), Outcome(Verdict.FAILED, 60, "no")
        self.assertEqual([exit_code(run) for run in ([passed], [passed, Outcome.not_run()], [Outcome.not_run(), failed])], [0, 11, 1])
        self.assertIn("1 passed, 0 failed, 1 inconclusive", table({"a": passed, "b": Outcome.not_run()}, {"a": 1, "b": 1}))


if __name__ == "__main__":
    unittest.main()
