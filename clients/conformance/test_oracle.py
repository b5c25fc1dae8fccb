#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The oracle of the random programs can fail, and a failed program can be repeated. The broker here is two variables."""

import unittest

import grammar
from jobs import Failed
from oracle import Oracle, Place, Progress

INPUTS = [(0, 0), (0, 1), (1, 0)]
ALL_COMMITTED = Progress({0: 2, 1: 1})


class OracleTest(unittest.TestCase):
    def setUp(self) -> None:
        self.progress = Progress()
        self.outputs: list[Place] = []
        self.oracle = Oracle(lambda: self.progress, lambda: self.outputs, wait_seconds=0)
        for partition, _ in INPUTS:
            self.oracle.add_input(partition)

    def settle(self, progress: Progress, outputs: list[Place]) -> None:
        self.progress, self.outputs = progress, outputs
        self.oracle.wait("all is committed", self.oracle.is_settled)

    def test_stored_and_committed_inputs_pass_even_if_repeated(self) -> None:
        self.settle(ALL_COMMITTED, INPUTS * 2)
        self.settle(Progress(accepted=3), INPUTS * 2)

    def test_a_missing_output_fails_and_is_named(self) -> None:
        with self.assertRaisesRegex(Failed, r"1 inputs before .* no output, such as \[\(0, 0\)\]"):
            self.settle(ALL_COMMITTED, INPUTS[1:])

    def test_a_commit_fails_before_its_output_even_if_that_comes_later(self) -> None:
        def store_late() -> bool:
            self.outputs = INPUTS
            return True

        self.progress = Progress({0: 1})
        with self.assertRaisesRegex(Failed, "a commit has passed unfinished work"):
            self.oracle.wait("the output is stored", store_late)

    def test_an_output_and_its_commit_may_come_during_a_check(self) -> None:
        def finish_and_commit() -> Progress:
            self.outputs = INPUTS
            return ALL_COMMITTED

        self.oracle.read_progress = finish_and_commit
        self.oracle.check()

    def test_a_repeated_output_does_not_make_up_for_an_accepted_job_without_one(self) -> None:
        with self.assertRaisesRegex(Failed, "unfinished work is accepted"):
            self.settle(Progress(accepted=3), INPUTS[1:] * 2)

    def test_a_partition_or_job_that_stands_still_fails(self) -> None:
        for progress in Progress({0: 2}), Progress({0: 1, 1: 1}), Progress(accepted=2):
            with self.assertRaisesRegex(Failed, "progress resumes"):
                self.settle(progress, INPUTS)

    def test_a_skipped_input_needs_a_commit_but_no_output(self) -> None:
        self.oracle.add_input(1, needs_output=False)
        with self.assertRaisesRegex(Failed, "progress resumes"):
            self.settle(ALL_COMMITTED, INPUTS)
        self.settle(Progress({0: 2, 1: 2}), INPUTS)


class GrammarTest(unittest.TestCase):
    PROGRAMS = [grammar.draw(seed, "node") for seed in range(200)]

    def test_the_printed_line_and_the_seed_each_give_the_program_again(self) -> None:
        for seed, program in enumerate(self.PROGRAMS):
            self.assertEqual((grammar.parse(str(program)), grammar.draw(seed, "node")), (program, program))

    def test_every_word_is_drawn(self) -> None:
        words = {word for program in self.PROGRAMS for word in str(program).replace("+", " ").split()}
        self.assertEqual(words, {"node", *grammar.READS, *grammar.COMMITS, *grammar.SENDS, *grammar.LOOP_STEPS})

    def test_a_step_that_the_program_cannot_take_is_refused(self) -> None:
        with self.assertRaisesRegex(ValueError, "seek is not one of"):
            grammar.parse("node worker auto send seek")


if __name__ == "__main__":
    unittest.main()
