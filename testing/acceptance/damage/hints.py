# SPDX-License-Identifier: Apache-2.0
"""An operator who knows nothing but the product's messages, and runs the first command that a message names."""

import re

from damage.rig import Rig

COMMAND = re.compile(r"almadia (repair(?= --data)|partitions give-up [\w./-]+(?: \d+)?|partitions unsafe-recover --lost \d+(?:,\d+)*)")
NEXT_STEP = re.compile(r"to do it: almadia (.*)")
BROKER = re.compile(r"[bB]roker (\d+)")
# The second one says that the command has lost data.
SUCCESSES = (0, 7)


class Operator:
    def __init__(self, rig: Rig) -> None:
        self.rig = rig
        self.commands: list[str] = []
        self.accepted_plans = ""

    def follow(self, messages: list[str]) -> bool:
        """Returns whether a command has changed anything."""
        before = len(self.commands)
        hints = [(command[1], message) for message in messages if (command := COMMAND.search(message))]
        if brokers := {int(BROKER.findall(message)[0]) for command, message in hints if command == "repair"}:
            self.rig.stop(*brokers)
            for broker in sorted(brokers):
                self.run("repair", ["repair", "--data", str(self.rig.data / str(broker))])
            self.rig.start(*brokers)
        else:
            for words in (command.split() for command in sorted(dict(hints))):
                if len(self.commands) == before:
                    self.run(words[1], words)
        return len(self.commands) > before

    def run(self, name: str, words: list[str]) -> None:
        """Asks for the plan, and confirms it as the plan says."""
        plan = self.rig.cli(*words, "--dry-run")[1]
        if (step := NEXT_STEP.search(plan)) and self.rig.cli(*step[1].split())[0] in SUCCESSES:
            self.commands.append(name)
            self.accepted_plans += plan

    def has_accepted_end_of(self, topic: str) -> bool:
        """Whether a plan has said that this topic loses its last records, or is removed."""
        rows = re.findall(rf"^{topic}\b.*", self.accepted_plans, re.MULTILINE)
        return (any(" none " not in row or "last writes of any other" in self.accepted_plans for row in rows) if rows
                else "its topic is lost" in self.accepted_plans)
