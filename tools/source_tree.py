# SPDX-License-Identifier: Apache-2.0
"""Tells whether a checkout still has the same sources: all files that git tracks or would add, committed or not."""

import hashlib
import os
import pathlib
import stat
import subprocess
from typing import NamedTuple


class SourceTree(NamedTuple):
    # Of the files' names, contents and execute bits. A commit does not change it.
    digest: str
    # By file name. They also show a change that was undone.
    written_ns: dict[str, int]

    def changes(self, later: "SourceTree") -> list[str]:
        """The files that were written, added or deleted."""
        names = sorted({name for name, _ in self.written_ns.items() ^ later.written_ns.items()})
        return names or ([] if self.digest == later.digest else ["a file's content or mode"])


def read_tree(top: pathlib.Path) -> SourceTree | None:
    """None if git does not know the sources, or if one cannot be read."""
    def git(*words: str) -> str:
        return os.fsdecode(subprocess.run(["git", "-C", top, *words], capture_output=True, check=True).stdout)

    digest, written_ns = hashlib.sha256(), {}
    try:
        # Sources without git may lie in an ignored folder of another checkout.
        if not top.samefile(git("rev-parse", "--show-toplevel").removesuffix("\n")):
            return None
        for name in sorted(set(git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")[:-1])):
            file = top / name
            if os.path.lexists(file):
                status = file.lstat()
                content = os.fsencode(file.readlink()) if file.is_symlink() else file.read_bytes() if file.is_file() else b""
                digest.update(repr((name, stat.S_IFMT(status.st_mode), status.st_mode & stat.S_IXUSR, len(content))).encode() + content)
                written_ns[name] = status.st_mtime_ns
    except (OSError, subprocess.CalledProcessError):
        return None
    return SourceTree(digest.hexdigest(), written_ns)
