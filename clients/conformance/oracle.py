# SPDX-License-Identifier: Apache-2.0
"""The one judge of all random programs: every input's output is stored, no commit passes unfinished work, and progress resumes.

It believes only the broker. An input is finished when its output is stored, whatever the program thinks.
"""

from typing import Callable, Iterable, NamedTuple

from jobs import demand, wait_for

Place = tuple[int, int]
"""A partition and an offset of the input topic."""

WAIT_SECONDS = 90


class Progress(NamedTuple):
    """A consumer group has committed offsets, and a queue group counts its accepted jobs."""

    committed: dict[int, int] = {}
    accepted: int = 0


class Oracle:
    def __init__(self, read_progress: Callable[[], Progress], read_outputs: Callable[[], Iterable[Place]],
                 wait_seconds: float = WAIT_SECONDS) -> None:
        """`read_outputs` returns the inputs whose outputs are stored. It may leave out those that it has returned before."""
        self.read_progress, self.read_outputs, self.wait_seconds = read_progress, read_outputs, wait_seconds
        self.ends: dict[int, int] = {}
        self.finished: set[Place] = set()
        self.progress = Progress()

    def add_input(self, partition: int, needs_output: bool = True) -> Place:
        place = partition, self.ends.get(partition, 0)
        self.ends[partition] = place[1] + 1
        if not needs_output:
            self.finished.add(place)
        return place

    def check(self) -> None:
        """The commits are read first, so an input that is finished meanwhile cannot look lost."""
        committed, accepted = self.progress = self.read_progress()
        self.finished.update(self.read_outputs())
        lost = sorted({(partition, offset) for partition, end in committed.items() for offset in range(end)} - self.finished)
        demand(not lost, f"a commit has passed unfinished work: {len(lost)} inputs before {committed} have no output, such as {lost[:3]}")
        demand(accepted <= len(self.finished), f"unfinished work is accepted: {accepted} jobs, but {len(self.finished)} have an output")

    def is_settled(self) -> bool:
        """Whether the last check found all inputs committed. It has then found all their outputs too."""
        return self.ends.items() <= self.progress.committed.items() or self.progress.accepted == sum(self.ends.values())

    def wait(self, condition: str, probe: Callable[[], object]) -> None:
        def checked() -> object:
            self.check()
            return probe()

        wait_for(checked, f"progress resumes, so that {condition}", seconds=self.wait_seconds)
