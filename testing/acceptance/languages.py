# SPDX-License-Identifier: Apache-2.0
"""What programs in other languages need to speak to brokers: stubs and libraries."""

import os
import pathlib
import shutil
import subprocess

from cluster import TOP, Failed

PROTOS = TOP / "proto/src/main/proto"


def run(*command, **options):
    done = subprocess.run([str(part) for part in command], stdin=subprocess.DEVNULL, timeout=300, check=False, **options)
    if done.returncode != 0:
        raise Failed(f"exit code {done.returncode} of: {' '.join(map(str, command))}")


def tool(name, hint):
    found = shutil.which(name)
    if not found:
        raise Failed(f"no {name} found ({hint})")
    return found


def python_environment(folder):
    """A Python that has gRPC, and an environment in which it finds stubs, which are made in the folder."""
    stubs = pathlib.Path(folder) / "stubs"
    stubs.mkdir()
    plugin = tool("grpc_python_plugin", "Debian: apt install protobuf-compiler-grpc")
    names = sorted(path.relative_to(PROTOS) for path in PROTOS.glob("almadia/v1/*.proto"))
    run(tool("protoc", "Debian: apt install protobuf-compiler libprotobuf-dev"), "-I", PROTOS, *names,
        f"--python_out={stubs}", f"--grpc_out={stubs}", f"--plugin=protoc-gen-grpc={plugin}")
    return find_python(), {**os.environ, "PYTHONPATH": str(stubs)}


def package_environment() -> tuple[str, dict[str, str]]:
    """A Python that has gRPC, or the one that PYTHON names, and an environment in which it finds the package `almadia`."""
    return os.environ.get("PYTHON") or find_python(), {**os.environ, "PYTHONPATH": str(TOP / "clients/python/src")}


def find_python(modules="grpc, google.protobuf", packages="python3-grpcio python3-protobuf"):
    """The first Python that has the modules: a version manager's may stand before the system's and lack them."""
    for each in ("python3", "/usr/bin/python3"):
        probe = subprocess.run([each, "-c", f"import {modules}"], stderr=subprocess.DEVNULL, check=False)
        if probe.returncode == 0:
            return each
    raise Failed(f"no python3 with {modules} (Debian: apt install {packages})")


def node_environment():
    """An environment in which Node finds the libraries of the examples."""
    tool("node", "Node 26 or newer")
    run(TOP / "clients/build")
    return {**os.environ, "NODE_PATH": str(TOP / "examples/node/node_modules")}


def install_js_tools(library):
    """Installs the packages of tools/js unless the library is there."""
    if not (TOP / "tools/js/node_modules" / library).is_dir():
        run("npm", "--prefix", TOP / "tools/js", "install", "--no-save", "--no-audit", "--no-fund", "--loglevel=error")


def class_path():
    """What the command was built with, Micrometer included. ALMADIA_CLASS_PATH names that of another build."""
    tool("java", "a JDK 25 or newer")
    return os.environ.get("ALMADIA_CLASS_PATH") or f"{TOP / 'cli/target/classes'}:{(TOP / 'cli/target/class-path').read_text().strip()}"
