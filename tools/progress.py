# SPDX-License-Identifier: Apache-2.0
"""What the long run remembers from one run to the next, and the time that remains."""

import dataclasses
import json
import math
import os
import pathlib
from typing import Any, NamedTuple


class Pass(NamedTuple):
    seed: int
    command: str
    summary: str


@dataclasses.dataclass
class Progress:
    """The seed, the passes and the failures belong to one tree. The times outlast it."""

    tree: str | None
    seed: int
    passes: dict[str, Pass] = dataclasses.field(default_factory=dict)
    # The seed with which a part failed last, even if it has passed since.
    failures: dict[str, int] = dataclasses.field(default_factory=dict)
    # Of each part's last pass. A part that fails may end at any time.
    seconds: dict[str, float] = dataclasses.field(default_factory=dict)

    def time_left(self, names: list[str]) -> str:
        unknown = sum(name not in self.seconds for name in names)
        minutes = math.ceil(sum(self.seconds.get(name, 0) for name in names) / 60)
        measured = f"about {count(minutes, 'minute')} for {count(len(names) - unknown, 'part')}"
        unmeasured = f"unknown for {count(unknown, 'part')} without a measured time"
        return "time left: " + (measured if not unknown else unmeasured if unknown == len(names) else f"{measured}, and {unmeasured}")


def count(number: int, thing: str) -> str:
    return f"{number} {thing}{'' if number == 1 else 's'}"


def load(file: pathlib.Path, tree: str | None, new_seed: int) -> Progress:
    """The progress on this tree. If the tree is unknown, nothing has passed on it."""
    try:
        stored = parse(json.loads(file.read_bytes()))
    except FileNotFoundError:
        return Progress(tree, new_seed)
    except (OSError, ValueError, LookupError, TypeError, AttributeError) as problem:
        print(f"long-run: {file} cannot be read ({problem}), so all parts run again")
        return Progress(tree, new_seed)
    return stored if tree and stored.tree == tree else Progress(tree, new_seed, seconds=stored.seconds)


def parse(fields: Any) -> Progress:
    stored = Progress(**fields)
    stored.passes = {name: Pass(*each) for name, each in stored.passes.items()}
    seeds = [stored.seed, *stored.failures.values(), *(each.seed for each in stored.passes.values())]
    if not all(isinstance(seed, int) for seed in seeds) or not all(0 <= each < math.inf for each in stored.seconds.values()):
        raise ValueError("a seed or a time is wrong")
    if not stored.passes.keys() <= stored.seconds.keys():
        raise ValueError("a pass has no time")
    return stored


def save(file: pathlib.Path, progress: Progress) -> None:
    """A run that is killed meanwhile leaves the old file or the new one."""
    draft = file.with_suffix(".new")
    try:
        with open(draft, "w", encoding="utf-8") as out:
            json.dump(dataclasses.asdict(progress), out, indent=1)
            out.flush()
            os.fsync(out.fileno())
        draft.replace(file)
    except OSError as problem:
        print(f"long-run: {file} cannot be written ({problem}), so the next run starts anew")
        # The old file may list a pass of a part that has just failed.
        if file.is_file():
            file.unlink()
