# SPDX-License-Identifier: Apache-2.0
"""Kafka's published jars. Maven fetches them once into its local repository."""

import hashlib
import os
import pathlib
import tempfile

from cluster import TOP
from languages import run, tool

VERSION = "4.4.0"
CACHE = TOP / "target/kafka-suites"
GOAL = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath"
# Kafka's jars bring no logger. This one writes to standard error.
LOGGER = "org.slf4j:slf4j-simple:1.7.36"
JVM = ["-Xmx512m", "-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=240m", "-XX:+UseSerialGC",
       "-Dorg.slf4j.simpleLogger.showDateTime=true"]


def artifact(name: str, version: str = VERSION) -> str:
    return f"org.apache.kafka:{name}:{version}"


def jars(*artifacts: str, transitive: bool = True) -> str:
    """The class path of the artifacts, each given as group:name:version or group:name:version:classifier."""
    exclusions = "" if transitive else "<exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>"
    dependencies = ""
    for each in artifacts:
        fields = zip(("groupId", "artifactId", "version", "classifier"), each.split(":"))
        dependencies += f"<dependency>{''.join(f'<{tag}>{value}</{tag}>' for tag, value in fields)}{exclusions}</dependency>\n"
    folder = CACHE / hashlib.sha256(dependencies.encode()).hexdigest()[:12]
    listing = folder / "class-path"
    if not listing.exists() or not all(pathlib.Path(jar).is_file() for jar in listing.read_text().split(os.pathsep)):
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "pom.xml").write_text(
            "<project><modelVersion>4.0.0</modelVersion><groupId>dev.almadia</groupId><artifactId>kafka-suite</artifactId>"
            f"<version>1</version><dependencies>\n{dependencies}</dependencies></project>\n")
        run(tool("mvn", "Debian: apt install maven"), "-B", "-q", "-ntp", "-f", folder / "pom.xml", GOAL,
            f"-Dmdep.outputFile={listing}")
    return listing.read_text()


def java(class_path: str, *arguments: object) -> list[str]:
    """The command for a JVM that starts fast. The arguments are further options, the main class and its arguments."""
    # Java ignores TMPDIR, which the long run empties, and a killed JVM leaves its files behind.
    return ["java", *JVM, f"-Djava.io.tmpdir={tempfile.gettempdir()}", "-cp", class_path, *map(str, arguments)]


def compiled(directory: pathlib.Path, class_path: str, *sources: object) -> str:
    """Compiles files of this folder into DIRECTORY/classes, and returns the class path with that in front."""
    classes = directory / "classes"
    run("javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none", "-nowarn", "-cp", class_path, "-d", classes,
        *(TOP / "testing/acceptance" / str(source) for source in sources))
    return f"{classes}{os.pathsep}{class_path}"
