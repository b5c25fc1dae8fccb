#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds and runs a program and a JUnit test with the libraries that applications choose: under each supported BOM, without one, with the
oldest supported versions, and as one jar. ALMADIA must name bin/almadia of an unpacked archive, whose Maven repository it uses.
"""

import argparse
import dataclasses
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import zipfile
from xml.etree import ElementTree

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[2]
sys.path.insert(0, str(TOP / "testing/acceptance"))
from cluster import ALMADIA, QUICK_COMPILER, Cluster, Failed, demand, use_quick_compiler  # noqa: E402
from secured_broker import SecuredBroker  # noqa: E402

# The oldest supported versions, which the manual states. No supported BOM may manage an older one.
OLDEST = (
    "com.google.protobuf:protobuf-bom:4.33.2",
    "io.grpc:grpc-bom:1.81.0",
    "io.netty:netty-bom:4.1.135.Final",
    "com.google.guava:guava:33.6.0-android",
    "com.github.luben:zstd-jni:1.5.7-16",
    "at.yawk.lz4:lz4-java:1.11.4",
    "org.slf4j:slf4j-api:2.0.17",
    "io.micrometer:micrometer-bom:1.15.12",
    "io.opentelemetry:opentelemetry-bom:1.49.0",
    "org.junit:junit-bom:5.12.2",
)
BOMS = {
    "org.springframework.boot:spring-boot-dependencies": ("3.5.16", "4.0.11", "4.1.4", "4.2.1"),
    "io.quarkus:quarkus-bom": ("3.33.5.1", "3.40.2.1", "4.0.2.1"),
    "com.google.cloud:libraries-bom": ("26.97.0",),
}
# Java 24 and later warn without these flags. The manual names them.
FOR_ZSTD = "--enable-native-access=ALL-UNNAMED"
FOR_OLDER_LIBRARIES = "--sun-misc-unsafe-memory-access=allow"

JAVA_17 = sorted(pathlib.Path("/usr/lib/jvm").glob("java-17-*/bin/java"))[:1]
QUICK = (QUICK_COMPILER, "-XX:+UseSerialGC")
ONLY_WARNINGS = ("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", f"-Djava.util.logging.config.file={HERE}/logging.properties")
ROOT_POM = ElementTree.parse(TOP / "pom.xml")


@dataclasses.dataclass(frozen=True)
class Project:
    name: str
    managed: tuple[str, ...] = ()
    # Dependencies before the client. Their service files win in one jar.
    first: tuple[str, ...] = ()
    # The plugin that makes one jar, its goal and its configuration.
    merger: tuple[str, str, str] | None = None
    # The provider that this jar must have lost, or the project would prove nothing.
    lost: str = ""


def latest(library: str) -> str:
    """The version that the client brings."""
    properties = {each.tag.split("}")[1]: each.text or "" for each in ROOT_POM.findall("{*}properties/*")}
    return properties.get(f"client.{library}.version") or properties[f"{library}.version"]


PROJECTS = (
    Project("oldest", OLDEST),
    Project("latest"),
    *(Project(f"{bom.split(':')[1]}-{version}", (f"{bom}:{version}",)) for bom, versions in BOMS.items() for version in versions),
    Project("assembly", lost="DnsNameResolverProvider", merger=("assembly", "single", """
        <finalName>all</finalName><appendAssemblyId>false</appendAssemblyId>
        <descriptorRefs><descriptorRef>jar-with-dependencies</descriptorRef></descriptorRefs>""")),
    Project("shade", lost="PickFirstLoadBalancerProvider", merger=("shade", "shade", "<outputFile>target/all.jar</outputFile>"),
            first=(f"io.grpc:grpc-util:{latest('grpc')}", f"io.grpc:grpc-core:{latest('grpc')}")),
)


def dependency(coordinates: str, more: str = "") -> str:
    tags = "".join(f"<{tag}>{text}</{tag}>" for tag, text in zip(("groupId", "artifactId", "version"), coordinates.split(":")))
    is_bom = re.search(r"-(bom|dependencies):", coordinates)
    return f"<dependency>{tags}{'<type>pom</type><scope>import</scope>' if is_bom else more}</dependency>"


def plugin(name: str, configuration: str = "", goal: str = "") -> str:
    """The plugin in the version with which Almadia is built."""
    version = ROOT_POM.findtext(f".//{{*}}pluginManagement//{{*}}plugin[{{*}}artifactId='maven-{name}-plugin']/{{*}}version")
    execution = f"<executions><execution><phase>package</phase><goals><goal>{goal}</goal></goals></execution></executions>" if goal else ""
    return f"""<plugin><artifactId>maven-{name}-plugin</artifactId><version>{version}</version>
        <configuration>{configuration}</configuration>{execution}</plugin>"""


def write_pom(folder: pathlib.Path, content: str) -> None:
    folder.mkdir(exist_ok=True)
    (folder / "pom.xml").write_text(f"""<project><modelVersion>4.0.0</modelVersion>
        <groupId>org.example</groupId><artifactId>{folder.name}</artifactId><version>1</version>{content}</project>""")


def pom_of(project: Project, repository: pathlib.Path) -> str:
    version = ROOT_POM.findtext("{*}version")
    # The first BOM that manages a library decides, so these apply only where the project's own says nothing.
    defaults = [f"{group}:{name}-bom:{latest(name)}" for name, group in
                (("micrometer", "io.micrometer"), ("opentelemetry", "io.opentelemetry"), ("junit", "org.junit"))
                if f"{group}:{name}-bom:" not in " ".join(project.managed)]
    main = (*project.first, f"dev.almadia:almadia-client:{version}", "io.micrometer:micrometer-core", "io.opentelemetry:opentelemetry-api",
            f"org.slf4j:slf4j-simple:{latest('slf4j')}")
    test = (f"dev.almadia:almadia-testkit:{version}", "org.junit.jupiter:junit-jupiter")
    jvm = f"<jvm>{JAVA_17[0]}</jvm>" if JAVA_17 and project.managed == OLDEST else ""
    plugins = [plugin("resources"), plugin("compiler", "<release>17</release>"), plugin("jar"),
               plugin("surefire", f"<failIfNoTests>true</failIfNoTests><argLine>{' '.join(QUICK)}</argLine>{jvm}"),
               plugin("dependency", "<includeScope>runtime</includeScope><outputFile>class-path</outputFile>", "build-classpath")]
    if project.merger:
        name, goal, configuration = project.merger
        plugins.append(plugin(name, configuration, goal))
    return f"""<repositories><repository><id>almadia</id><url>{repository.as_uri()}</url></repository></repositories>
        <dependencyManagement><dependencies>{"".join(map(dependency, (*project.managed, *defaults)))}</dependencies></dependencyManagement>
        <dependencies>{"".join(map(dependency, main))}{"".join(dependency(each, "<scope>test</scope>") for each in test)}</dependencies>
        <build><sourceDirectory>{HERE}/src/main/java</sourceDirectory><testSourceDirectory>{HERE}/src/test/java</testSourceDirectory>
        <plugins>{"".join(plugins)}</plugins></build>"""


def run(what: str, *command: object, seconds: int = 300) -> str:
    """Returns both outputs of a command that must succeed."""
    try:
        done = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=seconds, env={**os.environ, "MAVEN_OPTS": " ".join(QUICK)})
    except subprocess.TimeoutExpired as late:
        raise Failed(f"{what} did not end within {seconds} s:\n{(late.output or b'').decode(errors='replace')}") from None
    demand(done.returncode == 0, f"{what} failed:\n{done.stdout}")
    return done.stdout


def build_and_test(projects: tuple[Project, ...], work: pathlib.Path) -> None:
    repository = pathlib.Path(ALMADIA).resolve().parents[1] / "maven"
    demand(repository.is_dir(), f"{repository} is missing; set ALMADIA to bin/almadia of an unpacked archive")
    for project in projects:
        write_pom(work / project.name, pom_of(project, repository))
    write_pom(work, f"<packaging>pom</packaging><modules>{''.join(f'<module>{each.name}</module>' for each in projects)}</modules>")
    # The user's repository saves downloads. It is linked without dev/, where an installed client would hide the archive's.
    (work / "tail").mkdir()
    for group in pathlib.Path.home().glob(".m2/repository/*"):
        if group.name != "dev":
            (work / "tail" / group.name).symlink_to(group)
    run("Maven", "mvn", "-q", "-B", "-f", work, f"-Dmaven.repo.local={work}/local", f"-Dmaven.repo.local.tail={work}/tail", "package",
        seconds=300 * len(projects))


def check_versions(project: Project, jars: list[str]) -> None:
    def numbers(version: str) -> list[int]:
        return [int(each) for each in re.findall(r"\d+", version)]

    for group, artifact, oldest in (each.split(":") for each in OLDEST):
        folder = f"/{group.replace('.', '/')}/{'' if artifact.endswith('-bom') else artifact + '/'}"
        versions = {pathlib.Path(jar).parent.name for jar in jars if folder in jar}
        demand(len(versions) <= 1, f"{project.name} mixes the versions {sorted(versions)} of {group}")
        for version in versions:
            demand(numbers(version) >= numbers(oldest), f"{project.name} has {group} {version}, older than {oldest}; lower OLDEST")
            if project.name in ("oldest", "latest"):
                wanted = oldest if project.managed else latest(artifact.split("-")[0])
                demand(version == wanted, f"{project.name} has {group} {version}, not {wanted}")


def run_programs(project: Project, folder: pathlib.Path, cluster: Cluster, broker: SecuredBroker) -> None:
    jars = (folder / "class-path").read_text().split(os.pathsep)
    check_versions(project, jars)
    path = os.pathsep.join([f"{folder}/target/classes", *jars])
    if project.merger:
        path = f"{folder}/target/all.jar"
        with zipfile.ZipFile(path) as jar:
            services = b"".join(jar.read(name) for name in jar.namelist() if name.startswith("META-INF/services/io.grpc."))
        demand(project.lost.encode() not in services, f"{project.name} has kept {project.lost}")
    runs: list[tuple[object, ...]] = [("java", FOR_ZSTD, *([FOR_OLDER_LIBRARIES] if project.managed else []), "Service")]
    if project.name == "latest":
        runs += [(java, "FirstExample") for java in ("java", *JAVA_17)]
    if project.name == "oldest":
        runs += [(java, "Service") for java in JAVA_17]
    for number, (java, *words) in enumerate(runs):
        what = f"{project.name}: {java} {' '.join(map(str, words))}"
        topic = f"{project.name}-{number}"
        broker.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": 1})
        output = run(what, java, *QUICK, *ONLY_WARNINGS, "-cp", path, *words,
                     cluster.endpoint(1), cluster.directory / "certs/admin", topic)
        demand(not output, f"{what} printed:\n{output}")
        print(f"{what}: passed without a warning", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--oldest", action="store_true", help="only the oldest supported versions")
    projects = PROJECTS[:1] if parser.parse_args().oldest else PROJECTS
    use_quick_compiler()
    if not JAVA_17:
        print("Java 17 is not in /usr/lib/jvm, so nothing runs on it", flush=True)
    with tempfile.TemporaryDirectory(prefix="almadia-compat-") as name:
        work = pathlib.Path(name)
        build_and_test(projects, work)
        missing = run("Links.java", "java", *QUICK, HERE / "Links.java", *(work / each.name / "class-path" for each in projects))
        demand(not missing, f"the libraries lack what the client refers to:\n{missing}")
        print(f"{len(projects)} projects are built and tested, and their libraries have all that the client refers to", flush=True)
        with Cluster(work / "broker", count=1) as cluster:
            broker = SecuredBroker(cluster)
            for project in projects:
                run_programs(project, work / project.name, cluster, broker)


if __name__ == "__main__":
    try:
        main()
    except Failed as failure:
        sys.exit(f"FAILED: {failure}")
