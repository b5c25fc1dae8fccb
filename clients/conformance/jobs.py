#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks that all clients treat jobs, record ids, delays and failures alike. They share one broker.

A client takes part through its jobs driver, which gets the broker in ALMADIA_SERVER. It prints whole lines, unbuffered, and leaves the
client's warnings on standard error. FAILURE stands for "REASON OUTCOME" of an AlmadiaError, from `send` itself or from its result.
`almadia queues work` is the client "command", with job.sh as its handler. All topics exist.
To send without waiting, asyncio and Node use `send_buffered`, or several calls of `send` at once.
The client's timeout is the default, or the seconds in the variable JOBS_TIMEOUT.

send PREFIX PART...    does these parts in turn, each with a new producer. The topics are PREFIX-ids, PREFIX-plain, and so on.
  ids       Sends the values a, b, a, c, b to -ids without keys and without waiting. Each but c has its value as record id. A second
            producer then sends a, d in the same way. Prints "ids VALUE PARTITION OFFSET new|duplicate" for each, in order. Reads the
            topic to its end, and prints "read VALUE RECORD_ID|-". Sends x and y with ids to -plain, and waits for them.
  delay     Sends these values, and prints "delay VALUE stored" or "delay VALUE FAILURE" for each: soon to -later with a delay of 600 s;
            fixed to -later, to be delivered 1,200 s from now; late to -later with a delay of 7,200 s; unheard to -plain with a delay of
            600 s; seconds to -later with the hand-made header almadia-deliver-at: 1700000000.
  bad       Sends to -compact without waiting, with the key k: good-0, long-id (a record id of 200 bytes), good-1, no-key (without the
            key), good-2, large (its value is 200,000 x), good-3. Prints "bad NAME stored" or "bad NAME FAILURE" for each, in order.
  recreate  Sends before to -again and waits. Deletes the topic, and creates it with one partition. Sends after with the same producer,
            and prints "recreate stored" or "recreate FAILURE".
  shared    With a new client, four threads or tasks each send 25 of the values 0 to 99 to -shared, through the client and without
            waiting. Closes that client.
  exit      With a new client, sends the values 0 to 99 to -exit, and with a second producer unseen, without a key, to -compact. The
            program then ends normally, and has not flushed, closed or looked at a result. This part comes alone.

deadline TOPIC         No broker runs. Starts ten sends on one producer at once, from threads if `send` blocks. Prints
                       "deadline OUTCOME MILLISECONDS" for each, with the time since the first began.

work GROUP NAME=VALUE...
  Works on the topic GROUP in the queue group GROUP. The options are concurrency, job_timeout and stop_timeout in whole seconds, and
  until_empty=1. SIGTERM stops the worker. If the worker ends with an error, the driver writes it to standard error and exits with 1.
  Otherwise the program ends by itself. The handler prints "begin VALUE DELIVERY_COUNT last|- RECORD_ID|-", acts on the value up to
  its first "-", and prints "end VALUE" however it ends:
  ok        returns
  slow      returns after 0.6 s
  crash     ends the process after 0.3 s with the code 9, without any cleanup
  postpone  postpones the job by 0.2 s, unless the working directory has the file GROUP.go
  fail      throws an error with the message "outer", whose cause has the message "inner"
  garbled   throws an error whose message is the lone surrogate U+D800 and 5,000 times U+00E9
  hang      waits until it is cancelled, and then throws
  deaf      never ends, and ignores its cancellation

batches TOPIC GROUP [VALUE]
  Reads batches of at most 10 records, with a wait of 0.5 s, until SIGTERM. Prints "batch VALUE VALUE ..." for each. At the batch with
  VALUE it prints nothing, waits 1.5 s, and ends the process with the code 9, without any cleanup.

manual TOPIC GROUP
  Reads without automatic commits until SIGTERM. Prints "got VALUE RECORD_ID|-" for each record. After each tenth one it commits, and
  then prints "committed".
"""

import argparse
import base64
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import time
from typing import Any, Callable, Iterable

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "testing/acceptance"))
from cluster import ALMADIA, QUICK_COMPILER, TOP, Cluster, Failed, demand, use_quick_compiler  # noqa: E402
from json_api import JsonApi  # noqa: E402
from kafka_cluster import Program, wait_for  # noqa: E402
from languages import class_path, node_environment, package_environment, run  # noqa: E402

CLIENTS = ["java", "python", "asyncio", "node", "command"]
SENDS = ["ids", "delay", "bad", "recreate", "shared", "exit"]
SCENARIOS = [*SENDS, "failures", "crash", "final", "deaf", "batches", "manual", "outage"]
HOUR_MS = 3_600_000
# The client's timeout in the outage, which lasts longer.
TIMEOUT_SECONDS = 2


def driver_of(client: str, work: pathlib.Path, java_class: str, stem: str,
              checkout: pathlib.Path = TOP) -> tuple[list[object], dict[str, str]]:
    """The command and the environment of a driver that uses the client of this checkout."""
    if client == "java":
        libraries = class_path() if checkout == TOP else (checkout / "testing/lab/target/class-path").read_text().strip()
        run("javac", f"-J{QUICK_COMPILER}", "-encoding", "UTF-8", "-proc:none", "-cp", libraries, "-d", work, HERE / f"{java_class}.java")
        options = [QUICK_COMPILER, "-XX:+UseSerialGC", "-Dfile.encoding=UTF-8", "-Dstdout.encoding=UTF-8", "-cp", f"{work}:{libraries}"]
        # The command's class path has a logging setup that shows nothing. Without a provider, warnings go to standard error.
        options += ["-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider", "-Dslf4j.internal.verbosity=ERROR"]
        return ["java", *options, java_class], dict(os.environ)
    if client == "node":
        return ["node", HERE / f"{stem}.js"], {**node_environment(), "NODE_PATH": str(checkout / "examples/node/node_modules")}
    python, environment = package_environment()
    environment["PYTHONPATH"] = str(checkout / "clients/python/src")
    return [python, "-uX", "utf8", HERE / (f"{stem}.py" if client == "python" else f"{stem}_aio.py")], environment


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def header(record: Any, name: str) -> str:
    return str(next((each["value"] for each in record.get("headers", ()) if each["key"] == name), ""))


def same(found: object, expected: object, what: str) -> None:
    demand(found == expected, f"{what}: {found} in place of {expected}")


def words(program: Program, first: str) -> list[list[str]]:
    """The other words of each line that starts with this one."""
    return [line.split()[1:] for line in program.lines() if line.split()[:1] == [first]]


def log_of(program: Program) -> str:
    return program.err.read_text(errors="replace")


class Jobs:
    """The scenarios of one client. Its name is the prefix of its topics and groups."""

    scenarios = SCENARIOS
    crash_code = 9

    def __init__(self, cluster: Cluster, client: str) -> None:
        self.cluster, self.client, self.api = cluster, client, JsonApi(cluster)
        self.command, self.environment = self.driver()

    def driver(self) -> tuple[list[object], dict[str, str]]:
        return driver_of(self.client, self.cluster.directory, "JobsDriver", "jobs_driver")

    def start(self, *arguments: object, timeout: int = 0) -> Program:
        environment = {**self.environment, "ALMADIA_SERVER": self.cluster.servers(), **({"JOBS_TIMEOUT": str(timeout)} if timeout else {})}
        name = f"{self.client}-{arguments[0]}-{len(self.cluster.helpers)}"
        program = Program(self.cluster.directory, name, [*self.command, *arguments], env=environment)
        self.cluster.helpers.append(program.process)
        return program

    def ends(self, program: Program, *codes: int, seconds: int = 60) -> None:
        try:
            code = program.process.wait(seconds)
        except subprocess.TimeoutExpired:
            program.kill()
            raise Failed(f"{program.name} still ran after {seconds} s:\n{program.tail()}") from None
        demand(code in codes, f"{program.name} ended with {code}:\n{program.tail()}")

    def stop(self, program: Program, *other_codes: int) -> None:
        """The limit is far above the stop timeouts here, and does not exceed the default one."""
        program.process.terminate()
        self.ends(program, 0, 128 + signal.SIGTERM, *other_codes, seconds=20)

    def wait(self, program: Program, condition: str, probe: Callable[[], object]) -> None:
        try:
            wait_for(probe, condition, program, seconds=60)
        except Failed as failed:
            program.kill()
            raise Failed(f"{failed}\n{program.tail()}") from None

    def topic(self, name: str, partitions: int = 1, **config: object) -> str:
        topic = f"{self.client}-{name}"
        self.api.call("TopicService/CreateTopic", topic={"topic": topic, "partitions": partitions, "config": config})
        return topic

    def queue(self, name: str, *jobs: str, lease_ms: int = 30_000) -> str:
        group = self.topic(name)
        config = {"deadLetterTopic": self.topic(f"{name}.dead"), "maxDeliveries": 2, "backoffMinMs": 100, "leaseMs": lease_ms}
        self.api.call("QueueService/CreateQueueGroup", group=group, topics=[group], config=config)
        self.put(group, jobs)
        return group

    def put(self, topic: str, values: Iterable[object]) -> None:
        if records := [{"value": encoded(str(value)), "recordId": encoded(f"id-{value}")} for value in values]:
            self.api.call("ProducerService/Produce", topic=topic, batch={"records": {"records": records}})

    def values(self, name: str) -> list[str]:
        return [record["value"] for record in self.api.read(f"{self.client}-{name}")]

    def receive(self, group: str, count: int) -> list[Any]:
        return list(self.api.call("QueueService/Receive", group=group, topic=group, maxRecords=count, maxWaitMs=10_000).get("records", ()))

    def dead_letters(self, group: str) -> dict[str, str]:
        """The message of each, once the queue is empty."""
        def is_empty() -> bool:
            return not int(self.api.call("QueueService/GetQueueGroup", group=group)["group"]["queues"][0]["stats"].get("backlog", 0))

        wait_for(is_empty, f"{group} is empty", seconds=30)
        return {record["value"]: header(record, "__dlq.errors.message") for record in self.api.read(f"{group}.dead")}

    def send(self, parts: list[str]) -> None:
        """One process does these parts, and the scenarios of their names check them."""
        for name in "plain", "again", "shared", "exit":
            self.topic(name)
        self.topic("ids", 3, dedupWindowMs=HOUR_MS)
        self.topic("compact", compaction="COMPACTION_ON", maxBatchBytes=100_000)
        later = self.topic("later", retentionTimeMs=HOUR_MS)
        self.api.call("QueueService/CreateQueueGroup", group=later, topics=[later], config={"scheduled": True})
        self.sent_from = time.time()
        self.sender = self.start("send", self.client, *parts)
        self.ends(self.sender, 0)
        self.sent_until = time.time()

    def ids(self) -> None:
        stored = self.api.read(f"{self.client}-ids")
        same(sorted(record["value"] for record in stored), list("abcd"), "stored")
        places = {record["value"]: [str(record["partition"]), str(record["offset"])] for record in stored}
        expected = [[value, *places[value], "duplicate" if value in "abacbad"[:at] else "new"] for at, value in enumerate("abacbad")]
        same(words(self.sender, "ids"), expected, "acknowledged")
        same(sorted(words(self.sender, "read")), [["a", "a"], ["b", "b"], ["c", "-"], ["d", "d"]], "read")
        same(self.values("plain"), ["x", "y"], "stored with the default window")
        same(sum("dedup.window" in line for line in log_of(self.sender).splitlines()), 0, "warnings that name dedup.window")

    def delay(self) -> None:
        refused = ["INVALID_ARGUMENT", "NOT_APPLIED"]
        expected = [["soon", "stored"], ["fixed", "stored"], ["late", *refused], ["unheard", *refused], ["seconds", "stored"]]
        same(words(self.sender, "delay"), expected, "results")
        times = {record["value"]: header(record, "almadia-deliver-at") for record in self.api.read(f"{self.client}-later")}
        same(list(times), ["soon", "fixed", "seconds"], "stored")
        for value, seconds in ("soon", 600), ("fixed", 1200):
            demand(self.sent_from <= int(times[value]) / 1000 - seconds <= self.sent_until, f"{value} is due at {times[value]}")
        demand("almadia-deliver-at" in log_of(self.sender), "a time in seconds got no warning")

    def bad(self) -> None:
        results = {name: result for name, *result in words(self.sender, "bad")}
        same(results.pop("large", [])[-1:], ["NOT_APPLIED"], "the large record")
        good = [f"good-{number}" for number in range(4)]
        refused = {"long-id": ["RECORD_ID_TOO_LONG", "NOT_APPLIED"], "no-key": ["KEY_REQUIRED", "NOT_APPLIED"]}
        same(results, {**dict.fromkeys(good, ["stored"]), **refused}, "results")
        same(self.values("compact"), good, "stored")

    def recreate(self) -> None:
        same(words(self.sender, "recreate"), [["stored"]], "the result")
        same(self.values("again"), ["after"], "stored")

    def shared(self) -> None:
        same(sorted(map(int, self.values("shared"))), list(range(100)), "stored")

    def exit(self) -> None:
        """It has a process of its own, whose log names no other failure. The exit code shows the loss too, except in Java."""
        self.ends(sender := self.start("send", self.client, "exit"), 0 if self.client == "java" else 1)
        same(list(map(int, self.values("exit"))), list(range(100)), "stored")
        demand("KEY_REQUIRED" in log_of(sender), f"a record was lost in silence:\n{sender.tail()}")

    def failures(self) -> None:
        """Postponing never counts, a time limit does, errors keep their causes, and the worker ends when all is finished."""
        group = self.queue("failures", "ok", "postpone", "fail", "garbled", "hang")
        worker = self.start("work", group, "concurrency=4", "job_timeout=1", "until_empty=1")

        def deliveries(value: str) -> list[list[str]]:
            return [begun[1:3] for begun in words(worker, "begin") if begun[0] == value]

        self.wait(worker, "a job is postponed four times", lambda: len(deliveries("postpone")) > 4)
        (self.cluster.directory / f"{group}.go").touch()
        self.ends(worker, 0)
        same({count for count, _ in deliveries("postpone")}, {"1"}, "delivery counts of the postponed job")
        demand(["ok", "1", "-", "id-ok"] in words(worker, "begin"), f"the job lacks its record id: {worker.lines()}")
        for value in "fail", "hang":
            same(deliveries(value), [["1", "-"], ["2", "last"]], f"deliveries of {value}")
        dead = self.dead_letters(group)
        same(sorted(dead), ["fail", "garbled", "hang"], "dead letters")
        demand(re.search(r"\w: outer; caused by [\w.]+: inner", dead["fail"]), f"the cause is missing in: {dead['fail']}")
        demand(500 < dead["garbled"].count("\u00e9") and len(dead["garbled"]) <= 1000, f"a long error became: {dead['garbled']}")
        demand("The job exceeded its time limit of 1 s" in dead["hang"], f"the time limit is missing in: {dead['hang']}")
        demand("inner" in log_of(worker), "the log lacks the cause")

    def crash(self) -> None:
        """The leases of three jobs expire, so each has its last delivery alone. One of them crashes its worker."""
        group = self.queue("crash", "slow-0", "crash", "slow-1", lease_ms=2000)
        same(len(self.receive(group, 3)), 3, "leased")
        self.put(group, ["slow-2", "slow-3"])
        for code in self.crash_code, 0:
            self.ends(worker := self.start("work", group, "concurrency=8", "until_empty=1"), code)
            running: dict[str, bool] = {}
            for verb, value, *rest in map(str.split, worker.lines()):
                if verb == "begin":
                    running[value] = rest[0] == "2"
                    demand(len(running) == 1 or not any(running.values()), f"a last delivery had company: {worker.lines()}")
                else:
                    del running[value]
        same(list(self.dead_letters(group)), ["crash"], "dead letters")

    def final(self) -> None:
        """A job that has only thrown has crashed nobody, so its last delivery does not wait for the worker's other jobs."""
        worker = self.start("work", self.queue("final", "hang", "fail"), "concurrency=4", "stop_timeout=1")
        self.wait(worker, "the last delivery has ended", lambda: words(worker, "end").count(["fail"]) == 2)
        begun = sorted(each[:3] for each in words(worker, "begin"))
        same(begun, [["fail", "1", "-"], ["fail", "2", "last"], ["hang", "1", "-"]], "begun")
        self.stop(worker)

    def deaf(self) -> None:
        """A worker that has lost all slots to handlers ends, so that a supervisor restarts it."""
        self.ends(worker := self.start("work", self.queue("deaf", "deaf"), "concurrency=1", "job_timeout=1"), 1)
        demand("time limit" in log_of(worker), f"the error does not name the time limit:\n{worker.tail()}")

    def batches(self) -> None:
        self.put(topic := self.topic("batches"), range(35))
        self.ends(first := self.start("batches", topic, topic, 15), 9)
        second = self.start("batches", topic, topic)
        self.wait(second, "the last record is read", lambda: any("34" in batch for batch in words(second, "batch")))
        self.stop(second)
        printed = words(first, "batch") + words(second, "batch")
        same({int(value) for batch in printed for value in batch}, set(range(35)), "inserted")
        demand(1 < max(map(len, printed)) <= 10, f"the batches are {printed}")

    def manual(self) -> None:
        self.put(topic := self.topic("manual"), range(25))
        first = self.start("manual", topic, topic)
        self.wait(first, "all is read", lambda: len(words(first, "got")) == 25)
        time.sleep(1.5)  # An automatic commit would come within a second.
        first.kill()
        second = self.start("manual", topic, topic)
        self.put(topic, range(25, 30))
        self.wait(second, "the last record is read", lambda: ["29", "id-29"] in words(second, "got"))
        self.stop(second)
        same([int(value) for value, _ in words(second, "got")], list(range(20, 30)), "read after the crash")

    def before_outage(self) -> None:
        self.lasting = self.queue("lasting", "ok-before")
        self.worker = self.start("work", self.lasting, "concurrency=2", "stop_timeout=2", timeout=TIMEOUT_SECONDS)
        self.stuck = self.start("work", self.queue("stuck", "hang", "deaf"), "concurrency=3", "stop_timeout=1")
        for program in self.worker, self.stuck:
            self.wait(program, f"{program.name} has begun", lambda: len(program.lines()) >= 2)
        if "batches" in self.scenarios:
            self.stream = self.topic("stream")
            self.put(self.stream, ["before"])
            self.consumer = self.start("batches", self.stream, self.stream, timeout=TIMEOUT_SECONDS)
            self.wait(self.consumer, "the consumer has begun", self.consumer.lines)

    def in_outage(self) -> None:
        """A stop is bounded, and ten sends share one timeout where a line of them would take ten."""
        sender = self.start("deadline", self.stream, timeout=TIMEOUT_SECONDS)
        self.stop(self.stuck, 1)
        self.ends(sender, 0)
        same([outcome for outcome, _ in words(sender, "deadline")], ["NOT_APPLIED"] * 10, "outcomes without a broker")
        demand(max(int(ms) for _, ms in words(sender, "deadline")) < 4000 * TIMEOUT_SECONDS, f"sends waited in line: {sender.lines()}")

    def after_outage(self) -> None:
        """Both go on. A stop then lets one job finish, and gives the other back without counting its delivery."""
        if "batches" in self.scenarios:
            self.put(self.stream, ["after"])
            self.wait(self.consumer, "the consumer goes on", lambda: any("after" in batch for batch in words(self.consumer, "batch")))
            demand(log_of(self.consumer), "the consumer did not log the outage")
            self.stop(self.consumer)
        self.put(self.lasting, ["hang", "slow"])
        self.wait(self.worker, "the worker goes on", lambda: {"hang", "slow"} <= {begun[0] for begun in words(self.worker, "begin")})
        demand(log_of(self.worker), "the worker did not log the outage")
        self.stop(self.worker)
        left = [(job["record"]["value"], job["deliveryCount"]) for job in self.receive(self.lasting, 10)]
        same(left, [(encoded("hang"), 1)], "jobs after the stop")


class CommandJobs(Jobs):
    """`almadia queues work`. It kills a handler that ignores its cancellation, so it loses no slot."""

    scenarios = ["failures", "crash", "final", "outage"]
    crash_code = -signal.SIGKILL
    FLAGS = {"concurrency": "--parallel={}", "job_timeout": "--job-timeout={}s", "stop_timeout": "--grace={}s",
             "until_empty": "--until-empty"}

    def driver(self) -> tuple[list[object], dict[str, str]]:
        return [ALMADIA, "queues"], dict(os.environ)

    def start(self, *arguments: object, timeout: int = 0) -> Program:
        verb, group, *options = map(str, arguments)
        flags = [self.FLAGS[name].format(value) for name, value in (option.split("=") for option in options)]
        return super().start(verb, group, group, *flags, f"--timeout={timeout or 10}s", "--postpone=200ms", "--", HERE / "job.sh")

    def in_outage(self) -> None:
        self.stop(self.stuck)


def try_jobs(cluster: Cluster, clients: list[str], scenarios: list[str]) -> list[str]:
    """Returns the failures. One does not keep the other scenarios from running."""
    failures = []

    def passes(jobs: Jobs, name: str, *arguments: object) -> bool:
        try:
            getattr(jobs, name)(*arguments)
        except Failed as failed:
            failures.append(f"{jobs.client}, {name}: {failed}")
            return False
        print(f"{jobs.client}: {name} passed", flush=True)
        return True

    everyone = [(CommandJobs if client == "command" else Jobs)(cluster, client) for client in clients]
    for jobs in everyone:
        parts = [name for name in SENDS if name in scenarios and name in jobs.scenarios]
        has_sent = bool(parts) and passes(jobs, "send", [name for name in parts if name != "exit"])
        for name in scenarios:
            if name != "outage" and name in jobs.scenarios and (has_sent or name not in SENDS):
                passes(jobs, name)
    if ready := [jobs for jobs in everyone if "outage" in scenarios and passes(jobs, "before_outage")]:
        cluster.kill(1)
        for jobs in ready:
            passes(jobs, "in_outage")
        cluster.start()
        cluster.wait_ready()
        for jobs in ready:
            passes(jobs, "after_outage")
    return failures


def check_jobs(folder: pathlib.Path, clients: list[str], scenarios: list[str]) -> None:
    with Cluster(folder, count=1) as cluster:
        cluster.start()
        cluster.wait_ready()
        failures = try_jobs(cluster, clients, scenarios)
        demand(not failures, "\n".join(failures))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", default=",".join(CLIENTS))
    parser.add_argument("--only", default=",".join(SCENARIOS), help="default: %(default)s")
    args = parser.parse_args()
    if unknown := (set(args.only.split(",")) - set(SCENARIOS)) | (set(args.clients.split(",")) - set(CLIENTS)):
        parser.error(f"unknown: {', '.join(sorted(unknown))}")
    use_quick_compiler()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    with tempfile.TemporaryDirectory(prefix="almadia-jobs-") as folder:
        try:
            check_jobs(pathlib.Path(folder), args.clients.split(","), args.only.split(","))
        except Failed as failed:
            sys.exit(f"conformance: {failed}")


if __name__ == "__main__":
    main()
