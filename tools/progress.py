# SPDX-License-Identifier: Apache-2.0
"""What the long run remembers in one checkout, so that the next run can resume."""

import dataclasses
import json
import os
import pathlib
from typing import Any, NamedTuple


class Pass(NamedTuple):
    seed: int
    command: str
    summary: str
    date: str
    seconds: int


@dataclasses.dataclass
class Progress:
    """The seed, the passes and the failures belong to one tree. The misses outlast it."""

    tree: str | None
    seed: int
    passes: dict[str, Pass] = dataclasses.field(default_factory=dict)
    # The seed with which a part failed last, even if it has passed since.
    failures: dict[str, int] = dataclasses.field(default_factory=dict)
    # The date on which a part last ended without a pass.
    misses: dict[str, str] = dataclasses.field(default_factory=dict)


def load(file: pathlib.Path, tree: str | None, new_seed: int) -> Progress:
    """The progress on this tree. If the tree is unknown, nothing has passed on it."""
    try:
        stored = parse(json.loads(file.read_bytes()))
    except FileNotFoundError:
        return Progress(tree, new_seed)
    except (OSError, ValueError, LookupError, TypeError, AttributeError) as problem:
        print(f"long-run: {file} cannot be read ({problem}), so all parts run again")
        return Progress(tree, new_seed)
    return stored if tree and stored.tree == tree else Progress(tree, new_seed, misses=stored.misses)


def parse(fields: Any) -> Progress:
    stored = Progress(**fields)
    stored.passes = {name: Pass(*each) for name, each in stored.passes.items()}
    numbers = [stored.seed, *stored.failures.values(), *(n for each in stored.passes.values() for n in (each.seed, each.seconds))]
    dates = [*stored.misses.values(), *(each.date for each in stored.passes.values())]
    if not all(isinstance(number, int) for number in numbers) or not all(isinstance(date, str) for date in dates):
        raise ValueError("a seed, a time or a date is wrong")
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
