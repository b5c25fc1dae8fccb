#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The public names and signatures of the Python and Node packages, and whether today's keep those of the releases.

  testing/compat/packages.py make VERSION CLIENTS    writes VERSION/python.txt and node.txt from that folder; `record` calls it
  testing/compat/packages.py check                   compares the packages in clients/ with all of them; clients/test calls it

A line is something that a program may use, or with "must be given" something that it has to supply. Lines of the first kind may be
added. Those of the second kind may go, and be added only to new functions and types. The Node package must be built.
PYTHON names an interpreter with grpcio, protobuf and pytest.
"""

import os
import pathlib
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
MUST = " must be given"
LISTERS = {"python": [os.environ.get("PYTHON", "/usr/bin/python3"), "-B", str(HERE / "python_lines.py")],
           "node": ["node", str(HERE / "node_lines.js")]}


def lines_of(language: str, clients: pathlib.Path) -> set[str]:
    return set(subprocess.run([*LISTERS[language], clients / language], stdout=subprocess.PIPE, text=True, check=True).stdout.splitlines())


def breaks(released: set[str], today: set[str]) -> list[str]:
    gone = [f"no longer: {line}" for line in released - today if not line.endswith(MUST)]
    demanded = [f"new: {line}" for line in today - released if line.endswith(MUST) and line.partition(": ")[0] in released]
    return sorted(gone + demanded)


def passes(language: str) -> bool:
    today, files = lines_of(language, HERE.parents[1] / "clients"), sorted(HERE.glob(f"*/{language}.txt"))
    problems = [] if files else [f"no release has a {language}.txt"]
    for file in files:
        problems += [f"{file.parent.name}: {each}" for each in breaks(set(file.read_text(encoding="utf-8").splitlines()), today)]
    print(f"released {language} package: {'FAILED; see docs/compatibility.md' if problems else 'ok'}", *problems, sep="\n  ")
    return not problems


def main() -> None:
    match sys.argv[1:]:
        case ["make", version, clients]:
            for language in LISTERS:
                lines = sorted(lines_of(language, pathlib.Path(clients).resolve()))
                (HERE / version / f"{language}.txt").write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
        case ["check"]:
            if not all([passes(language) for language in LISTERS]):
                sys.exit(1)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
