# SPDX-License-Identifier: Apache-2.0
"""What tools/release builds, used outside the checkout as its manual says."""

import argparse
import os
import pathlib
import re
import shutil
import subprocess
import tarfile

from cluster import TOP, Cluster, demand
from kafka_cluster import Program, wait_for
from languages import package_environment, run

RELEASE = TOP / "target/release"


def commands(page: pathlib.Path) -> list[str]:
    """The page's indented lines, and the lines of its fenced blocks that follow a prompt."""
    parts = re.split(r"(?m)^```.*\n", page.read_text().replace("\\\n", ""))
    return [line for index, part in enumerate(parts) for line in re.findall(r"(?m)^\$ (.*)" if index % 2 else r"(?m)^    (.*)", part)]


def follow_page(cluster: Cluster, home: pathlib.Path, page: str) -> int:
    """Runs each command in one shell. The demo is stopped once it has passed its checks."""
    script, lines = ["set -e", "trap 'kill $(jobs -p) 2>/dev/null || true; wait' EXIT"], commands(home / page)
    for line in lines:
        command, _, code = line.partition("# exits with ")
        if "almadia demo" in line:
            script += [f"{line} </dev/null >demo.log 2>&1 &", "until grep -q 'records a second' demo.log; do sleep 1; done",
                       "kill $!; wait $! || true"]
        elif "server --dev" in line:
            script += [f"{line} &", "./almadia cluster health --wait --timeout 90s"]
        else:
            script += [f"{command} || (($? == {code}))" if code else line]
    environment = {name: value for name, value in os.environ.items() if name not in ("ALMADIA_SERVER", "ALMADIA_CLASS_PATH")}
    Program(cluster.directory, pathlib.Path(page).stem, ["bash", "-c", "\n".join(script)], cwd=home, env=environment).finish(600)
    return len(lines)


def outlives_a_broker(cluster: Cluster, home: pathlib.Path, name: str, *command: object) -> None:
    events = (home / "examples/data/orders.jsonl").read_bytes().splitlines(keepends=True)
    program = Program(cluster.directory, name, [*command, name], stdin=subprocess.PIPE,
                      env={**os.environ, "ALMADIA_SERVER": cluster.servers()})
    cluster.helpers.append(program.process)
    consume = "consume", name, "--from-beginning", "--until-end", "-f", "%k %v\n"
    assert program.process.stdin
    with program.process.stdin as source:
        source.writelines(events[:2500])
        source.flush()
        wait_for(lambda: cluster.cli(*consume, "-n", "1", check=False).stdout, "it writes", program)
        source.writelines(events[2500:3500])
        source.flush()
        cluster.kill(1)
        source.writelines(events[3500:])
    read = program.finish()
    stored = cluster.cli(*consume, server=cluster.endpoint(2)).stdout.splitlines()
    demand(len(set(stored)) == len(stored) == len(set(read)) == len(events), f"{name}: {len(stored)} stored and {len(read)} read")
    cluster.start(1)
    cluster.wait_healthy()


def packages(cluster: Cluster, _: argparse.Namespace) -> str:
    work = cluster.directory
    subprocess.run([TOP / "tools/release"], stdin=subprocess.DEVNULL, check=True, timeout=1200)
    with tarfile.open(next(RELEASE.glob("almadia-*.tar.gz"))) as archive:
        archive.extractall(work / "archive")
    home = next((work / "archive").iterdir())
    count = sum(follow_page(cluster, home, page) for page in ("README.md", "docs/quick-start.md"))

    cluster.start()
    cluster.wait_healthy()
    sources = {"wheel": next(RELEASE.glob("*.whl")), "git": f"git+file://{TOP}#subdirectory=clients/python",
               "archive": home / "clients/python"}
    for name, source in sources.items():
        python = work / f"venv-{name}/bin/python"
        run(package_environment()[0], "-m", "venv", "--system-site-packages", "--without-pip", python.parents[1])
        run(python, "-m", "pip", "install", "--quiet", "--no-index", "--no-build-isolation", source)
        outlives_a_broker(cluster, home, f"python-{name}", python, home / "examples/python/orders.py")
    run(python, "-m", "pytest", "-q", shutil.copytree(TOP / "clients/python/tests", work / "tests"), "-k", "null_empty", cwd=work,
        env={**os.environ, "ALMADIA": str(home / "almadia")})
    run("npm", "install", "--loglevel=error", next(home.glob("clients/node/almadia-*.tgz")), cwd=home / "examples/node")
    outlives_a_broker(cluster, home, "node", "node", home / "examples/node/orders.js")
    cluster.stop()

    # The user's local repository only lends its libraries, and the user's cache gets no copy of this build's broker.
    local = f"-Dmaven.repo.local={work}/repository", f"-Dmaven.repo.local.tail={pathlib.Path.home()}/.m2/repository"
    maven = Program(work, "maven", ["mvn", "-B", "test", *local], cwd=home / "examples/testing",
                    env={**os.environ, "XDG_CACHE_HOME": str(work / "cache")})
    ready = [line for line in maven.finish(600) if line.startswith("ready after")]
    return f"{count} commands of the archive's pages work; four installations outlive a broker; the testkit's broker was {ready[0]}"
