# SPDX-License-Identifier: Apache-2.0
"""Chooses the address of a client's next call."""

import functools
import random
import time
from typing import Callable, Iterable

# A learned address is asked for its cluster again after this time, and is not used after twice that.
CHECK_SECONDS = 5.0
LEARNED_MAX = 100

Probe = Callable[[str, Callable[[str], None]], None]
"""Asks an address for its cluster's id in the background. The callback gets the id if an answer comes."""


class Addresses:
    """The given addresses come first, from a random one on, so that many clients spread over them.

    Brokers also name the addresses that they advertise. Behind a load balancer or a tunnel, those may be silent or lead to another cluster.
    So a call goes there only after all given addresses have failed, and only if that address has just shown the cluster's id.

    The caller holds a lock. The answers of probes come without it, and each only assigns a field.
    """

    def __init__(self, given: Iterable[str], probe: Probe) -> None:
        self._given = [server if server.rpartition(":")[2].isdigit() else f"{server}:9400" for server in given]
        self._probe, self._turn = probe, random.randrange(len(self._given))
        self._learned: list[str] = []
        self._cluster_id = ""
        """That of the last broker that was asked at a given address."""
        self._failures = 0
        """Of given addresses, since one of them has answered."""
        self._fallback: tuple[str, float] | None = None
        """A learned address, and when it showed the cluster's id."""
        self._check_time = 0.0

    @property
    def present(self) -> str:
        fallback = self._fallback
        if fallback and self._failures > len(self._given) and time.monotonic() < fallback[1] + 2 * CHECK_SECONDS:
            return fallback[0]
        return self._given[self._turn]

    def choose(self) -> str:
        """The address of a call that begins now."""
        if (server := self.present) not in self._given and time.monotonic() >= self._check_time:
            self._check([server, *self._given])
        return server

    def has_other(self, server: str) -> bool:
        """Whether a stream can move when its broker asks for that. Otherwise it stays until the broker ends it."""
        return any(each != server for each in self._given)

    def answered(self, server: str) -> None:
        """It needs no lock."""
        if server in self._given:
            self._failures = 0

    def learn(self, teller: str, servers: Iterable[str]) -> None:
        """A stream calls it when it opens too, because a broker that is going away may no longer tell its cluster's id."""
        new = [server for server in dict.fromkeys(servers) if server and server not in self._given + self._learned]
        self._learned = (self._learned + new)[-LEARNED_MAX:]
        if (new or not self._cluster_id) and teller in self._given:
            self._probe(teller, lambda cluster_id: setattr(self, "_cluster_id", cluster_id))

    def leave(self, server: str) -> None:
        """Later calls go to the next address, unless they have left this one already."""
        if self._fallback and server == self._fallback[0]:
            self._fallback, self._check_time = None, 0.0
        elif server == self._given[self._turn]:
            self._turn, self._failures = (self._turn + 1) % len(self._given), self._failures + 1
        # The first failure may be a dropped connection, so its address gets another try too.
        if self._failures > len(self._given) and self._cluster_id and time.monotonic() >= self._check_time:
            self._check(self._learned)

    def _check(self, servers: list[str]) -> None:
        self._check_time = time.monotonic() + CHECK_SECONDS
        for server in servers:
            self._probe(server, functools.partial(self._checked, server))

    def _checked(self, server: str, cluster_id: str) -> None:
        if server in self._given:
            self._turn, self._failures = self._given.index(server), 0
        elif cluster_id == self._cluster_id:
            self._fallback = server, time.monotonic()
        elif self._fallback and server == self._fallback[0]:
            self._fallback = None
