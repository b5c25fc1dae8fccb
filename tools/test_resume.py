# SPDX-License-Identifier: Apache-2.0
"""How the long run resumes and records its passes, in a small checkout with shell commands as parts. test_parts.py runs these tests too."""

import fcntl
import json
import multiprocessing
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

from passed import LastPass
from resume import LOCK, PROGRESS, main, time_left
from source_tree import PASSED, read_tree

HANG_SECONDS = 120


def step(name: str, *arguments: str) -> list[str]:
    """Notes that it ran, and then runs its script."""
    return ["sh", "-c", f"echo {name} >>target/ran; . target/{name}", *arguments]


def run_in(top: pathlib.Path, words: tuple[str, ...]) -> None:
    """The long run, in a process of its own. The parts `a` and `b` take the seed, and `c` does not."""
    os.chdir(top)
    sys.argv[1:] = words
    sys.stdout = sys.stderr = open("target/output", "w", buffering=1)
    sys.exit(main("", lambda seed: {"a": step("a", str(seed)), "b": step("b", str(seed)), "c": step("c")}, build))


def build() -> None:
    subprocess.run(step("build"), check=True)


@unittest.skipUnless(shutil.which("git"), "this machine lacks git")
class ResumeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        # A hook's GIT_DIR would lead git to the real checkout.
        environment = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
        self.enterContext(unittest.mock.patch.dict(os.environ, environment, clear=True))
        self.shell("git init -q --template=; mkdir target testing; echo target >.gitignore; echo one >source; git add -A")

    def shell(self, script: str) -> None:
        subprocess.run(["sh", "-ec", script], cwd=self.top, check=True, timeout=HANG_SECONDS)

    def commit(self, script: str = ":") -> str:
        settings = "-c user.name=a -c user.email=a@example.org -c commit.gpgsign=false"
        self.shell(f"{script}; git add -A; git {settings} commit -qm a --allow-empty")
        return subprocess.check_output(["git", "rev-parse", "HEAD"], cwd=self.top, text=True)[:12]

    def write_passes(self, *passes: tuple[str, str, int, int]) -> None:
        """Each has a part, a commit, a year and seconds."""
        lines = [f"{name}\t{commit}\t{year}-01-01T00:00:00Z\t{seconds}\n" for name, commit, year, seconds in passes]
        (self.top / PASSED).write_text("".join(lines))

    def recorded(self) -> list[list[str]]:
        """The part and the commit of each line."""
        return [line.split("\t")[:2] for line in (self.top / PASSED).read_text().splitlines() if not line.startswith("#")]

    def long_run(self, *words: str, **scripts: str) -> str:
        """Returns the steps that ran."""
        for name in ("ran", "build", "a", "b", "c"):
            (self.top / "target" / name).write_text(scripts.get(name, ""))
        process = multiprocessing.get_context("fork").Process(target=run_in, args=(self.top, words), daemon=True)
        process.start()
        process.join(HANG_SECONDS)
        self.code, self.output = process.exitcode, (self.top / "target/output").read_text()
        self.assertNotIn("Traceback", self.output)
        return " ".join((self.top / "target/ran").read_text().split())

    def row(self, name: str) -> list[str]:
        """The result and the seed in the table."""
        return re.split(r"  +", next(line for line in self.output.splitlines() if line.startswith(f"{name}  ")))[1:3]

    def test_only_parts_that_passed_are_skipped_and_the_others_keep_the_seed(self) -> None:
        self.assertEqual(self.long_run(b="exit 1", c="exit 11"), "build a b c")
        seed = self.row("a")[1]
        self.assertEqual(self.long_run(), "build b c")
        self.assertEqual([self.row(name) for name in "abc"], [["passed earlier", seed], ["passed", seed], ["passed", seed]])
        self.assertEqual((self.long_run(), self.code), ("", 0))

    def test_a_failed_part_meets_its_seed_again_and_its_pass_names_the_failure(self) -> None:
        self.long_run("a", "--seed", "5", a="exit 1")
        self.long_run("b", "--seed", "6")
        self.long_run()
        self.assertEqual([self.row(name) for name in "abc"], [["passed", "5"], ["passed earlier", "6"], ["passed", "6"]])
        self.long_run()
        self.assertIn("FAILED before, with seed 5", self.output)

    def test_a_given_seed_accepts_only_passes_with_the_same_command(self) -> None:
        self.long_run("--seed", "5")
        self.assertEqual(self.long_run("--seed", "5"), "")
        self.assertEqual(self.long_run("--seed", "0"), "build a b")

    def test_a_failure_ends_an_earlier_pass(self) -> None:
        self.long_run("--seed", "5")
        self.long_run("a", "--seed", "6", a="exit 1")
        self.assertEqual(self.long_run(), "build a")

    def test_again_runs_everything_with_a_new_seed_and_can_be_resumed(self) -> None:
        self.long_run("--seed", "-1")
        self.assertEqual(self.long_run("--again", b=f"kill $PPID; exec sleep {HANG_SECONDS}"), "build a b")
        self.assertEqual(self.code, 11)
        self.assertNotEqual(self.row("a")[1], "-1")
        self.assertEqual(self.long_run(), "build b c")

    def test_a_killed_run_keeps_its_passes_and_is_not_resumed_beside_its_part(self) -> None:
        # The killed run cannot remove its part's directory.
        self.enterContext(unittest.mock.patch.object(tempfile, "tempdir", str(self.top / "target")))
        os.mkfifo(self.top / "target/pipe")
        with open(self.top / "target/pipe", "r+b", buffering=0) as pipe:
            self.long_run("--seed", "5", b="exec 9<target/pipe; kill -9 $PPID; read line <&9")
            self.assertEqual((self.long_run(), self.code), ("", 1))
            self.assertIn("still running", self.output)
            pipe.write(b"\n")
        with open(self.top / LOCK, "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
        self.assertEqual(self.long_run(), "build b c")
        self.assertEqual(self.row("b"), ["passed", "5"])

    def test_another_tree_runs_everything_and_knows_the_times(self) -> None:
        self.commit()
        self.long_run("a", "b")
        self.assertIn("time left: unknown for 2 parts", self.output)
        self.shell("echo two >source")
        self.assertEqual(self.long_run(), "build a b c")
        self.assertRegex(self.output, r"time left: about \d+ minutes? for 2 parts, and unknown for 1 part ")

    def test_a_change_during_the_run_keeps_only_the_passes_before_it_even_if_it_is_undone(self) -> None:
        self.shell("touch -t 202001010000 source")
        self.assertEqual(self.long_run(b="echo two >source; echo one >source"), "build a b c")
        self.assertIn("the sources changed (source)", self.output.splitlines()[-1])
        self.assertEqual(self.long_run(), "build b c")

    def test_a_change_during_the_build_keeps_no_pass(self) -> None:
        self.long_run(build="touch new")
        self.assertEqual(self.long_run("--list"), "")
        self.assertNotIn("passed earlier", self.output)
        self.shell("rm new")
        self.assertEqual(self.long_run(), "build a b c")

    def test_a_list_and_a_failed_build_forget_nothing(self) -> None:
        self.long_run("a")
        self.long_run("--again", "--list")
        self.assertEqual((self.long_run("--again", build="exit 1"), self.code), ("build", 1))
        self.long_run("--list")
        self.assertEqual(self.output.count("# passed earlier"), 1)

    def test_without_git_nothing_is_skipped(self) -> None:
        self.shell("rm -rf .git")
        self.long_run()
        self.assertEqual(self.long_run(), "build a b c")
        self.assertIn("no part is skipped", self.output)

    def test_a_damaged_file_is_reported_and_replaced(self) -> None:
        self.long_run("a")
        whole = (self.top / PROGRESS).read_text()
        wrong: list[dict[str, object]] = [{"seed": "x"}, {"passes": []}, {"misses": {"a": None}}, {"passes": {"a": [1, "", "", "", None]}}]
        for damaged in (whole[:-9], "[]", *(json.dumps({**json.loads(whole), **fields}) for fields in wrong)):
            (self.top / PROGRESS).write_text(damaged)
            self.assertEqual(self.long_run("a"), "build a", damaged)
            self.assertIn("cannot be read", self.output)
        self.assertEqual(self.long_run("a"), "")

    def test_a_file_that_cannot_be_written_ends_no_run_and_hides_no_failure(self) -> None:
        self.long_run()
        (self.top / PROGRESS).with_suffix(".new").mkdir()
        self.assertEqual(self.long_run("--again", a="exit 1"), "build a b c")
        self.assertIn("cannot be written", self.output)
        self.assertEqual(self.long_run("a"), "build a")

    def test_only_passes_are_recorded_and_the_record_is_no_source(self) -> None:
        first = self.commit()
        self.write_passes(("gone", first, 2001, 1), ("b", "0" * 12, 2001, 1), ("b", "1" * 12, 2000, 1))
        self.assertEqual(self.long_run("c", "b", "a", b="exit 11"), "build c b a")
        self.assertEqual(self.recorded(), [["a", first], ["b", "0" * 12], ["c", first]])
        second = self.commit()
        self.assertEqual(self.long_run(), "build b")
        self.assertEqual(self.recorded(), [["a", first], ["b", second], ["c", first]])

    def test_a_pass_on_changed_sources_counts_only_for_a_commit_of_those_changes(self) -> None:
        for change in ("echo two >source", "touch new"):
            self.commit("rm -f testing/*")
            self.shell(change)
            self.long_run("a")
            self.assertFalse((self.top / PASSED).exists())
            commit = self.commit()
            self.assertEqual((self.long_run("a"), self.recorded()), ("", [["a", commit]]))

    def test_a_pass_after_a_change_during_the_run_is_not_recorded(self) -> None:
        commit = self.commit()
        self.long_run(b="echo two >source")
        self.assertEqual(self.recorded(), [["a", commit]])

    def test_a_damaged_record_is_reported_and_kept(self) -> None:
        self.commit()
        self.assertEqual((self.long_run(a=f"echo ======= >{PASSED}"), self.code), ("build a b c", 0))
        self.assertIn("cannot be updated", self.output)
        self.assertEqual((self.long_run("--again"), self.code, self.recorded()), ("", 1, [["======="]]))
        self.assertIn("line 1 of testing/passed.tsv", self.output)
        self.shell(f"rm {PASSED}")
        self.assertEqual((self.long_run(), len(self.recorded())), ("", 3))

    def test_the_list_marks_each_part_without_a_pass_after_the_newest_release(self) -> None:
        older, release = self.commit(), self.commit()
        for version, commit in (("0.9.0", older), ("0.10.0", release)):
            self.shell(f"mkdir -p testing/compat/{version}")
            (self.top / "testing/compat" / version / "release.json").write_text(json.dumps({"commit": commit}))
        later = self.commit()
        self.write_passes(("a", later, 2001, 90), ("b", release, 2001, 6))
        self.long_run("--list")
        self.assertRegex(self.output, rf"\na +{later} 2001-01-01  1.5 min, 0 commits ago .*\nb +stale .* 1 commit ago .*\nc +stale +never ")
        self.assertRegex(self.output, r"stale: 2 of 3 parts, .* 0.10.0\n$")
        self.write_passes(("a", "0" * 12, 2001, 90))
        self.long_run("--list")
        self.assertRegex(self.output, r"\na +stale .* not in this history ")

    def test_a_failure_makes_a_part_stale_until_it_passes_again(self) -> None:
        commit = self.commit()
        self.write_passes(*((name, commit, 2001, 1) for name in "abc"))
        self.long_run("a", a="exit 1")
        self.commit("echo two >source")
        self.long_run("--list")
        self.assertRegex(self.output, r"\nnot passed in their last run here: a\nstale: 1 of 3 parts")
        self.long_run("a")
        self.long_run("--list")
        self.assertIn("stale: 0 of 3 parts", self.output)

    def test_the_oldest_run_first_and_a_part_that_does_not_fit_does_not_count(self) -> None:
        commit = self.commit()
        self.write_passes(("a", commit, 2002, 60), ("b", commit, 2001, 7200))
        self.assertEqual((self.long_run("b", "--oldest", "60"), self.code), ("", 11))
        self.assertEqual((self.long_run("--oldest", "60"), self.code), ("build c a", 0))
        self.assertIn("too short for 1 part", self.output)
        self.assertEqual(self.long_run("a", "b", "--again", "--oldest", "600"), "build b a")

    def test_a_part_that_does_not_pass_runs_once_and_then_waits_for_the_others(self) -> None:
        commit = self.commit()
        self.write_passes(("b", commit, 2002, 1), ("c", commit, 2001, 1))
        self.assertEqual((self.long_run("a", "--oldest", "60", a="exit 11"), self.code), ("build a", 11))
        self.commit("echo two >source")
        self.assertEqual((self.long_run("--oldest", "60", a="exit 1"), self.code), ("build c b a", 1))

    def test_the_time_that_a_part_has_taken_is_not_left_for_the_next(self) -> None:
        self.write_passes(*((name, "0" * 12, 2001, 60) for name in "abc"))
        # The clock shows one hour for each step that has run.
        with unittest.mock.patch("resume.time") as clock:
            clock.monotonic = lambda: 3600 * len((self.top / "target/ran").read_text().split())
            self.assertEqual((self.long_run("--oldest", "150"), self.code), ("build a b", 0))

    def digest_after(self, script: str) -> str:
        self.shell(script)
        tree = read_tree(self.top)
        assert tree
        return tree.digest

    def test_each_change_of_the_sources_makes_another_tree(self) -> None:
        changes = [":", "echo two >source", "chmod +x source", "touch new", "echo x >new", "mv new newer", "rm source",
                   "ln -s here link", "ln -sf there link"]
        self.assertEqual(len({self.digest_after(change) for change in changes}), len(changes))

    def test_the_index_and_ignored_files_make_no_other_tree(self) -> None:
        changes = ["touch new; rm source", "git add -A", "touch target/built", "touch -t 202001010000 new"]
        self.assertEqual(len({self.digest_after(change) for change in changes}), 1)

    def test_sources_inside_another_checkout_are_unknown(self) -> None:
        self.assertIsNone(read_tree(self.top / "target"))


class TimeLeftTest(unittest.TestCase):
    def test_it_is_the_sum_of_the_measured_times_and_guesses_no_others(self) -> None:
        last = {name: LastPass("", "", seconds) for name, seconds in {"a": 600, "b": 90, "c": 6000}.items()}
        self.assertEqual([time_left(names, last) for names in (["a", "b"], ["a", "x", "y"], ["x"])], [
            "time left: about 12 minutes for 2 parts",
            "time left: about 10 minutes for 1 part, and unknown for 2 parts without a measured time",
            "time left: unknown for 1 part without a measured time"])
