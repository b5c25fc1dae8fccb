# SPDX-License-Identifier: Apache-2.0
"""The releases that testing/compat/ records, and their builds."""

import json
import os
import pathlib
import subprocess
from typing import NamedTuple

from cluster import TOP


class Release(NamedTuple):
    version: str
    commit: str
    feature_level: int
    # Of a data directory.
    newest_format: int

    def command(self) -> str:
        """The `almadia` of this release, built from its commit once and kept. ALMADIA_RELEASED names that of the previous release."""
        if self == PREVIOUS and (given := os.environ.get("ALMADIA_RELEASED")):
            return given
        home = pathlib.Path.home() / ".cache" / "almadia" / f"released-{self.commit[:7]}"
        command = home / "almadia"
        if not command.exists():
            home.mkdir(parents=True, exist_ok=True)
            archive = subprocess.run(["git", "-C", str(TOP), "archive", self.commit], stdout=subprocess.PIPE, check=True)
            subprocess.run(["tar", "-x", "-C", str(home)], input=archive.stdout, check=True)
            # Today's JDK warns of things that the release's own JDK accepted.
            pom = home / "pom.xml"
            pom.write_text(pom.read_text(encoding="utf-8").replace("<arg>-Werror</arg>", ""), encoding="utf-8")
        subprocess.run([str(command), "version"], stdout=subprocess.DEVNULL, timeout=900, check=True)
        return str(command)


def read_release(path: pathlib.Path) -> Release:
    fields = json.loads(path.read_text(encoding="utf-8"))
    return Release(path.parent.name, fields["commit"], fields["featureLevel"], fields["newestFormat"])


# The oldest comes first.
RELEASES = {release.version: release for release in sorted(map(read_release, TOP.glob("testing/compat/*/release.json")),
                                                           key=lambda release: [*map(int, release.version.split("."))])}
*_, BEFORE_PREVIOUS, PREVIOUS = RELEASES.values()
