# SPDX-License-Identifier: Apache-2.0
"""A random program is a line of words, such as "node batches auto send seek join kill". It copies each input to an output topic.

The first word names the client. The next three say how the program reads, commits and sends:

loop       takes one record at a time
batches    takes lists of records
handler    has a handler for four partitions at a time
worker     has a handler for four jobs of a queue group at a time

auto       leaves the commits to the client
manual     collects its records. It sends the outputs of each 25, and then commits those records by name
callback   is like manual, and also does that in the revocation callback

send       calls the client's `send`, and awaits it if the language does
buffered   only queues the output, in a producer of its own
waited     waits for the result of each output

The other words are steps. Most are the value of one input, and the first member that gets it does this:

commit     sends the output, and commits
crash      queues 4 MB before the output, commits, and ends its process at once
refuse     sends an output that the broker refuses
slow       works for 2 s. A job's handler returns without an output if it is cancelled meanwhile
seek       seeks back to this record, and leaves the batch
rewind     seeks to five records before this one, and leaves the batch
skip       sends the output, seeks past the next three records, which need none, and leaves the batch
pause      pauses all its partitions. Another thread or task resumes them when the next step that is not `join` waits
raise      throws before the output. The program then does what is usual in its language, so that the record comes again
break      leaves the loop before the output, and enters a loop again
close      closes only the client, and begins again with a new one. Handlers are at work meanwhile
drop       leaves the loop without closing the consumer, opens a new one, and lets the garbage collector run

Two such steps with a plus between them, as in `refuse+seek`, are neighbours in one partition. The second then meets what the first began.

The remaining steps happen to the program:

join       starts another member, while inputs arrive
kill       kills the member that took the last step. If it was the only one, a new member starts
stop       lets that member close and end, likewise
settle     waits until all inputs are committed. Each program ends with that
"""

import random
from typing import NamedTuple

CLIENTS = ["java", "python", "asyncio", "node"]
READS = ["loop", "batches", "handler", "worker"]
COMMITS = ["auto", "manual", "callback"]
SENDS = ["send", "buffered", "waited"]

EVENTS = ["join", "kill", "stop", "settle"]
JOB_STEPS = ["refuse", "slow", "raise", "close", *EVENTS]
HANDLER_STEPS = [*JOB_STEPS, "commit", "crash", "seek", "rewind", "skip", "pause"]
LOOP_STEPS = [*HANDLER_STEPS, "break", "drop"]
# These steps leave a member in a state that an event should meet, so the event often follows them.
LIKELY_NEXT = {"pause": ["join"], "slow": ["stop", "kill", "join"], "commit": ["kill", "join"], "skip": ["settle"]}
DRAWS_MIN, DRAWS_MAX = 3, 7


def steps_for(reads: str, commits: str) -> list[str]:
    steps = {"worker": JOB_STEPS, "handler": HANDLER_STEPS}.get(reads, LOOP_STEPS)
    # A callback that commits refers to its consumer, so the program cannot drop that.
    return [step for step in steps if (step, commits) != ("drop", "callback")]


def may_pair(first: str, second: str) -> bool:
    return first not in (*EVENTS, "crash", second) and second not in EVENTS


class Program(NamedTuple):
    client: str
    reads: str
    commits: str
    sends: str
    steps: tuple[str, ...]

    def __str__(self) -> str:
        return " ".join([self.client, self.reads, self.commits, self.sends, *self.steps])


def draw(seed: int, client: str) -> Program:
    dice = random.Random(f"{seed} {client}")
    [reads] = dice.choices(READS, [2, 2, 2, 1])
    [commits] = dice.choices(COMMITS, [1, 0, 0] if reads == "worker" else [4, 1, 1])
    [sends] = dice.choices(SENDS, [2, 2, 1])
    steps = []
    for step in dice.choices(steps_for(reads, commits), k=dice.randint(DRAWS_MIN, DRAWS_MAX)):
        steps.append(step)
        if step in LIKELY_NEXT and dice.random() < 0.5:
            steps.append(dice.choice(LIKELY_NEXT[step]))
    words = steps[:1]
    for step in steps[1:]:
        is_paired = "+" not in words[-1] and may_pair(words[-1], step) and dice.random() < 0.5
        words.append(f"{words.pop()}+{step}" if is_paired else step)
    return Program(client, reads, commits, sends, tuple(words))


def parse(text: str) -> Program:
    """Raises ValueError for a line that is no program."""
    client, reads, commits, sends, *steps = text.split()
    choices = [(client, CLIENTS), (reads, READS), (commits, COMMITS[:1] if reads == "worker" else COMMITS), (sends, SENDS)]
    for first, *others in (step.split("+") for step in steps):
        if len(others) > 1 or (others and not may_pair(first, others[0])):
            raise ValueError(f"{first} and {', '.join(others)} cannot be neighbours")
        choices += [(word, steps_for(reads, commits)) for word in (first, *others)]
    for word, known in choices:
        if word not in known:
            raise ValueError(f"{word} is not one of {', '.join(known)}")
    return Program(client, reads, commits, sends, tuple(steps))
