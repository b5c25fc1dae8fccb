# SPDX-License-Identifier: Apache-2.0
"""Tells whether a checkout still has the same sources: all files that git tracks or would add, committed or not.

The record of passes is no source, because the long run writes it.
"""

import hashlib
import os
import pathlib
import stat
import subprocess
from typing import NamedTuple

PASSED = pathlib.Path("testing/passed.tsv")
SOURCES = "--", ".", f":!{PASSED}"
COMMIT_DIGITS = 12


class SourceTree(NamedTuple):
    # Of the files' names, contents and execute bits. A commit does not change it.
    digest: str
    # By file name. They also show a change that was undone.
    written_ns: dict[str, int]
    # The commit that has exactly these sources. None if a change is not committed.
    commit: str | None

    def changes(self, later: "SourceTree") -> list[str]:
        """The files that were written, added or deleted."""
        names = sorted({name for name, _ in self.written_ns.items() ^ later.written_ns.items()})
        return names or ([] if self.digest == later.digest else ["a file's content or mode"])


def git(top: pathlib.Path, *words: str) -> str:
    return os.fsdecode(subprocess.run(["git", "--no-optional-locks", "-C", top, *words], capture_output=True, check=True).stdout)


def read_tree(top: pathlib.Path) -> SourceTree | None:
    """None if git does not know the sources, or if one cannot be read."""
    digest, written_ns = hashlib.sha256(), {}
    try:
        # Sources without git may lie in an ignored folder of another checkout.
        if not top.samefile(git(top, "rev-parse", "--show-toplevel").removesuffix("\n")):
            return None
        for name in sorted(set(git(top, "ls-files", "-z", "--cached", "--others", "--exclude-standard", *SOURCES).split("\0")[:-1])):
            file = top / name
            if os.path.lexists(file):
                status = file.lstat()
                content = os.fsencode(file.readlink()) if file.is_symlink() else file.read_bytes() if file.is_file() else b""
                digest.update(repr((name, stat.S_IFMT(status.st_mode), status.st_mode & stat.S_IXUSR, len(content))).encode() + content)
                written_ns[name] = status.st_mtime_ns
        has_changes = git(top, "status", "--porcelain", "--untracked-files=normal", *SOURCES)
        commit = None if has_changes else git(top, "rev-parse", "HEAD")[:COMMIT_DIGITS]
    except (OSError, subprocess.CalledProcessError):
        return None
    return SourceTree(digest.hexdigest(), written_ns, commit)
