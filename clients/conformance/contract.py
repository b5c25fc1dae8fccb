# SPDX-License-Identifier: Apache-2.0
"""The scenarios of the client contract in which the brokers are well. Each has a group and topics of its own."""

from collections import Counter
from typing import Any

from jobs import Cluster, JsonApi, demand, same
from members import NUMBERS, Driver, Group, Member

# Longer than any wait here, so a scenario that depends on such a timeout fails.
NEVER_SECONDS = 600


class Contract(Group):
    SCENARIOS = ["processed", "exception", "stopped", "close", "seek", "rewind", "pause", "handover", "revocation", "uncommitted", "slow",
                 "stalled", "overdue", "concurrency", "latest", "pattern", "stable_id", "idle", "backlog", "balance", "at_most_once",
                 "exactly_once"]
    # The styles of the scenarios that not every client has. The Go example runs only those that name it.
    STYLES = {"processed": ("-", "go"), "stopped": ("-handler",), "stalled": ("-handler",), "concurrency": ("-handler",),
              "idle": ("python", "asyncio", "node"), "at_most_once": ("java",), "exactly_once": ("-loop",), "handover": ("-", "go"),
              "silence": ("-", "go"), "restart": ("-", "go"), "producer": ("-loop",), "leaderless": ("-loop",)}

    def __init__(self, api: JsonApi, name: str, style: str, servers: str, driver: Driver, seed: int) -> None:
        super().__init__(api, name, self.launch_member)
        self.style, self.servers, self.driver, self.seed = style, servers, driver, seed

    @classmethod
    def applies(cls, name: str, style: str, cluster: Cluster) -> bool:
        return any(part in style for part in cls.STYLES.get(name, ("-",))) and (name != "leaderless" or len(cluster.ids) > 1)

    def launch_member(self, group: str, topics: str, **options: object) -> Member:
        options = {"handler": 2, **options} if self.style.endswith("-handler") else options
        member = Member(self.driver, f"{self.name}.{next(NUMBERS)}")
        self.driver.tell("start", member.name, self.servers, group, topics, *(f"{option}={value}" for option, value in options.items()))
        return member

    def end(self) -> None:
        self.wait_committed()
        for member in self.members:
            if not member.has_ended():
                self.stop(member)

    def processed(self) -> None:
        """Records come once and in order, and are committed while the member runs."""
        self.topic()
        self.put(["ok"] * 50)
        member = self.join()
        self.end()
        same(member.offsets(), list(range(50)), "processed")

    def exception(self) -> None:
        """The record that failed comes again, before all later ones."""
        self.topic()
        self.put(["ok"] * 30 + ["fail"] + ["ok"] * 30 + ["fail"] + ["ok"] * 600)
        member = self.join()
        self.end()
        same(member.offsets(), list(range(662)), "processed")

    def stopped(self) -> None:
        """A handler gets its failed record again until it succeeds. Meanwhile the member shows that, and its other partition goes on."""
        self.topic(partitions=2)
        failing = self.put(["ok", "broken", "ok"])[1]
        member = self.join()
        self.wait("the member is stalled", lambda: "MEMBER_STATE_STALLED" in self.member_states())
        other = self.put(["ok"], partition=1)
        self.wait("the other partition goes on", lambda: other[0] in member.places())
        self.wait("the record has come again", lambda: member.places("begin").count(failing) > 2)

        def lists_stopped() -> bool:
            member.tell("list")
            return bool(member.said("stopped"))

        self.wait("the member lists a stopped partition", lists_stopped)
        same(member.said("stopped")[0], [self.name, "0"], "stopped")
        demand(self.name in self.driver.program.err.read_text(), "the log does not name the stopped partition")
        member.tell("release")
        self.wait("the member is well again", lambda: self.member_states() == ["MEMBER_STATE_CONNECTED"])
        self.end()
        self.demand_each_once()

    def close(self) -> None:
        """A commit in the revocation callback of a close does not count the record at which the program has failed."""
        self.topic()
        self.put(["ok"] * 5)
        member = self.join(manual=1)
        self.wait("the first records are done", lambda: len(member.places()) == 5)
        self.put(["quit", "ok"])
        self.wait("the member has ended", member.has_ended)
        same(member.said("revoke"), [[self.name, "0"]], "revoked")
        same(self.committed(), {(self.name, 0): 5}, "committed")

    def seek(self) -> None:
        self.topic()
        self.put(["ok"] * 20 + ["back-5"] + ["ok"] * 600)
        member = self.join()
        self.end()
        same(member.offsets(), [*range(20), *range(15, 621)], "processed")

    def rewind(self) -> None:
        """Neither a commit nor a close passes the target of a seek."""
        self.topic()
        self.put(["ok"] * 20 + ["rewind"] + ["ok"] * 20)
        self.wait("the member has ended", self.join().has_ended)
        same(self.committed(), {(self.name, 0): 20}, "committed")

    def pause(self) -> None:
        """A second group shows that the records could have come."""
        self.topic()
        self.put(["ok"])
        member = self.join()
        self.wait_committed()
        member.tell("pause")
        self.wait("the member has paused", lambda: member.said("paused"))
        self.put(["ok"] * 10)
        witness = self.launch(f"{self.name}.witness", self.name)
        self.wait("the other group has read all", lambda: len(witness.places()) == 11)
        self.stop(witness)
        same(member.offsets("begin"), [0], "delivered during the pause")
        member.tell("resume")
        self.end()
        same(member.offsets(), list(range(11)), "processed")

    def share(self, **options: Any) -> None:
        """A second member joins while the first one is at work."""
        self.topic(partitions=2)
        for partition in 0, 1:
            self.put(["slow-20"] * 100, partition)
        self.wait("the first member has begun", self.join(**options).places)
        self.join(**options)
        self.wait_settled(2)
        later = self.put(["ok"], 0) + self.put(["ok"], 1)
        self.wait("the last records are done", lambda: set(later) <= set(self.done()))
        for member in self.members:
            self.stop(member)
        same(len(set(self.done())), 202, "processed")
        self.demand_each_once()

    def handover(self) -> None:
        """A join repeats nothing."""
        self.share()

    def revocation(self) -> None:
        """The callback runs before the move, so its commit counts."""
        self.share(manual=1, revoke_timeout=NEVER_SECONDS)
        self.wait_committed()

    def uncommitted(self) -> None:
        """With manual commits and no callback, a member hands a partition over at once. The next owner repeats its records."""
        self.topic(partitions=2)
        for partition in 0, 1:
            self.put(["ok"] * 5, partition)
        first = self.join(never_commits=1, revoke_timeout=NEVER_SECONDS)
        self.wait("the first member has done all", lambda: len(first.places()) == 10)
        second = self.join()
        self.wait("the second member has repeated a partition", lambda: second.offsets() == list(range(5)))
        self.stop(first)
        self.end()

    def at_most_once(self) -> None:
        """A join loses nothing. Commits run ahead of the work here, so only the count at the end tells."""
        self.unread = {(self.name, partition, offset) for partition in (0, 1) for offset in range(101)}
        self.share(at_most_once=1)

    def slow(self) -> None:
        """A record that takes longer than the session timeout and the resume window costs no partition."""
        self.topic()
        self.put(["ok", "slow-9000", "ok"])
        member = self.join(session_timeout=4, resume_window=1)
        self.wait_committed()
        same(member.said("revoke"), [], "revoked")
        self.end()
        same(member.offsets("begin"), [0, 1, 2], "delivered")

    def stalled(self) -> None:
        """A partition that hangs for a minute shows in the group, although the member's other partition is busy."""
        self.topic(partitions=2)
        self.put(["hold"])
        member = self.join()
        self.wait("the member is stalled", lambda: self.put(["ok"], partition=1) and "MEMBER_STATE_STALLED" in self.member_states())
        member.tell("release")
        self.end()

    def overdue(self) -> None:
        """After the revoke timeout, the partition moves with the record that its member still holds."""
        self.topic(partitions=2)
        held = self.put(["hold"], 0) + self.put(["hold"], 1)
        first = self.join(revoke_timeout=1)
        self.wait("the first member holds a record", lambda: first.places("begin"))
        second = self.join()
        self.wait("the second member has a record", lambda: set(held) & set(second.places("begin")))
        for member in self.members:
            member.tell("release")
        self.end()

    def concurrency(self) -> None:
        """Two partitions are handled at a time, and one record of each."""
        self.topic(partitions=2)
        held = [self.put(["hold", "ok"], partition)[0] for partition in (0, 1)]
        member = self.join()
        self.wait("both records are held", lambda: len(member.places("begin")) >= 2)
        same(sorted(member.places("begin")), held, "begun")
        member.tell("release")
        self.end()

    def latest(self) -> None:
        """It counts from the subscription, also for a topic that is younger than the group."""
        self.topic()
        self.put(["ok"])
        self.join()
        self.end()
        younger = self.topic(".younger")
        self.unread = set(self.put(["ok"] * 5, suffix=".younger"))
        member = self.join(younger, latest=1)
        self.wait("the start is stored", lambda: (younger, 0) in self.committed())
        wanted = self.put(["ok"], suffix=".younger")
        self.end()
        same(member.places(), wanted, "processed")

    def pattern(self) -> None:
        self.topic(".a")
        self.put(["ok"], suffix=".a")
        self.join(f"{self.name}.*")
        self.wait_committed()
        self.topic(".b")
        self.put(["ok"], suffix=".b")
        self.end()

    def stable_id(self) -> None:
        """A member that closes and comes back under its id gets its partitions back."""
        self.topic(partitions=2)
        one, _ = (self.join(member_id=name, resume_window=NEVER_SECONDS) for name in ("one", "two"))
        self.wait_settled(2)
        owners = self.column("memberId")
        self.stop(one)
        self.wait("the member is away", lambda: "MEMBER_STATE_AWAY" in self.member_states())
        self.join(member_id="one", resume_window=NEVER_SECONDS)
        self.wait_settled(2)
        same(self.column("memberId"), owners, "owners")
        self.end()

    def idle(self) -> None:
        """The idle timeout does not end a member while a partition with records waits for one that is away."""
        self.topic()
        first = self.join(member_id="first", resume_window=5)
        self.wait_settled(1)
        self.stop(first)
        self.wait("the group has noticed", lambda: self.state() and "MEMBER_STATE_CONNECTED" not in self.member_states())
        self.put(["ok"] * 10)
        self.wait("the second member has ended", (second := self.join(idle=1)).has_ended)
        same(second.offsets(), list(range(10)), "processed")

    def backlog(self) -> None:
        """A backlog holds up no other topic. It would take a minute."""
        topics = [self.topic(), self.topic(".urgent")]
        self.put(["slow-20"] * 3000)
        self.wait("the member has begun", (member := self.join(",".join(topics))).places)
        [urgent] = self.put(["ok"], suffix=".urgent")
        self.wait("the other topic's record is done", lambda: urgent in member.places())
        demand((before := member.places().index(urgent)) < 2000, f"{before} records of the backlog came first")
        self.stop(member)

    def balance(self) -> None:
        """Each topic is spread over the members."""
        topics = [self.topic(suffix, 3) for suffix in (".a", ".b")]
        for count in 1, 2, 3:
            self.join(",".join(topics))
            self.wait_settled(count)
        shares = Counter((topic, member) for (topic, _), member in self.column("memberId").items())
        same(list(shares.values()), [1] * 6, f"the shares {shares}")
        self.end()

    def exactly_once(self) -> None:
        """A record that fails between its two results leaves both or none."""
        self.topic()
        self.put(["ok", "ok", "fail", "ok"])
        self.join(output=(output := self.topic(".results")))
        self.end()
        expected = [f"{side} {offset}" for offset in range(4) for side in ("debit", "credit")]
        self.wait("the results are stored", lambda: len(self.api.read(output)) >= len(expected))
        same([record["value"] for record in self.api.read(output)], expected, "results")
