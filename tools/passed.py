# SPDX-License-Identifier: Apache-2.0
"""The committed record of each part's last pass, and how old a pass is in the history of the checkout."""

import json
import pathlib
import re
import subprocess
import time
from typing import Container, NamedTuple

from source_tree import COMMIT_DIGITS, PASSED, git

HEAD_LINE = "# part\tcommit\tdate\tseconds"
LINE = re.compile(rf"(\S+)\t([0-9a-f]{{{COMMIT_DIGITS}}})\t(\d{{4}}-\d\d-\d\dT\d\d:\d\d:\d\dZ)\t(\d+)")
DESCRIPTION_WIDTH = 56


class LastPass(NamedTuple):
    commit: str
    # As `now` writes it, so a later date is a greater text.
    date: str
    seconds: int


class Damaged(Exception):
    """The file has a line that is no pass, such as a mark of a merge conflict."""


def now() -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def read() -> dict[str, LastPass]:
    """Of several lines for one part the newest counts, so a merge may keep both sides."""
    passes: dict[str, LastPass] = {}
    lines = PASSED.read_text(encoding="utf-8", errors="replace").splitlines() if PASSED.exists() else []
    for number, line in enumerate(lines, 1):
        if fields := LINE.fullmatch(line):
            name, commit, date, seconds = fields.groups()
            if name not in passes or date > passes[name].date:
                passes[name] = LastPass(commit, date, int(seconds))
        elif line not in ("", HEAD_LINE):
            raise Damaged(f"line {number} of {PASSED} does not have a part, a commit, a date and seconds between tabs")
    return passes


def update(new: dict[str, LastPass], parts: Container[str], draft: pathlib.Path) -> None:
    """Adds the passes, and drops those of parts that no longer exist. A run that is killed meanwhile leaves the old file or the new one."""
    lines = ["\t".join(map(str, (name, *last))) for name, last in sorted({**read(), **new}.items()) if name in parts]
    draft.write_text("\n".join([HEAD_LINE, *lines, ""]), encoding="utf-8")
    draft.replace(PASSED)


class History:
    """The commits that lead to HEAD."""

    def __init__(self, top: pathlib.Path) -> None:
        self.top = top
        self.commits = self.list_commits("HEAD")
        self.after_release, self.wanted = self.commits, "a commit of this history"
        if files := list(top.glob("testing/compat/[0-9]*/release.json")):
            newest = max(files, key=lambda file: [int(number) for number in file.parent.name.split(".")])
            release = json.loads(newest.read_bytes())["commit"]
            self.after_release = self.list_commits("--ancestry-path", f"{release}..HEAD")
            self.wanted = f"a commit after the release {newest.parent.name}"

    def list_commits(self, *selection: str) -> set[str]:
        try:
            return {commit[:COMMIT_DIGITS] for commit in git(self.top, "rev-list", *selection, "--").split()}
        except (OSError, subprocess.CalledProcessError):
            print(f"long-run: git cannot list the commits of {selection[-1]}, so no pass counts")
            return set()

    def is_stale(self, last: LastPass | None) -> bool:
        return not last or last.commit not in self.after_release

    def describe(self, last: LastPass | None) -> str:
        if not last:
            return "never"
        age = "not in this history"
        if last.commit in self.commits:
            commits = len(self.list_commits(f"{last.commit}..HEAD"))
            age = f"{commits} commit{'' if commits == 1 else 's'} ago"
        return f"{last.commit} {last.date.partition('T')[0]} {last.seconds / 60:4.1f} min, {age}"
