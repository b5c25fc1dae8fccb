#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the Python and Node test kits on real brokers: the manual's code blocks as they are written, and test_faults.py.

PYTHON names an interpreter with grpcio, protobuf, pytest and confluent_kafka, and ALMADIA the command.
"""

import os
import pathlib
import re
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[2]
NODE_IMPORTS = "import assert from 'node:assert/strict';\nimport { test } from 'node:test';\n"


def blocks_of(language: str) -> list[str]:
    """Leaves out a block behind a comment: it is a file that the page's own commands run."""
    blocks: list[str] = []
    for page in ("docs/testing.md", "docs/network-partitions.md"):
        text = (TOP / page).read_text(encoding="utf-8")
        blocks += re.findall(rf"(?<!-->\n)^```{language}\n(.*?)^```", text, re.M | re.S) or sys.exit(f"{page} has no {language} block")
    return blocks


def passes(*command: str | pathlib.Path) -> bool:
    environment = {"ALMADIA": str(TOP / "almadia"), **os.environ, "PYTHONPATH": str(TOP / "clients/python/src")}
    # Inside its own folder, Node finds the package by its name.
    return subprocess.run(command, cwd=TOP / "clients/node", env=environment, stdin=subprocess.DEVNULL).returncode == 0


def main() -> int:
    results = [passes(TOP / "clients/build")]
    with tempfile.TemporaryDirectory(prefix="almadia-kits-") as folder:
        tests = pathlib.Path(folder, "test_kit.py")
        tests.write_text("\n".join([*blocks_of("python"), (HERE / "test_faults.py").read_text(encoding="utf-8")]), encoding="utf-8")
        results.append(passes(os.environ.get("PYTHON", "/usr/bin/python3"), "-m", "pytest", "-v", "-p", "almadia.pytest_plugin",
                              "--rootdir", folder, tests))
    results += [passes("node", "--input-type=module", "--eval", NODE_IMPORTS + block) for block in blocks_of("js")]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
