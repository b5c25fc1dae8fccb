# SPDX-License-Identifier: Apache-2.0
"""Real brokers for tests. The command is ALMADIA, or `almadia` on the PATH."""

import math
from typing import Iterable

from ._launcher import Launcher
from ._options import seconds_of


class _Brokers:
    def __init__(self, launcher: Launcher) -> None:
        self._launcher = launcher
        self.log = launcher.log
        self.server: str = launcher.addresses["server"]
        self.kafka_server: str = launcher.addresses["kafkaServer"]
        self.http_url: str = launcher.addresses["httpUrl"]

    def stop(self) -> None:
        """Brokers also stop when this process dies."""
        self._launcher.stop()

    def __exit__(self, *_: object) -> None:
        self.stop()


class DevBroker(_Brokers):
    """Runs `almadia server --dev` on free ports."""

    def __init__(self, *flags: str) -> None:
        super().__init__(Launcher("the broker", ["server", "--dev", "--for-tests", *flags]))

    def __enter__(self) -> "DevBroker":
        return self


class DevCluster(_Brokers):
    """Runs `almadia chaos cluster`: by default three brokers, with the ids 1 to 3. A method returns when its fault is in effect.

    `server` and `kafka_server` have the addresses of all brokers in the order of their ids, separated by commas.
    """

    def __init__(self, *flags: str) -> None:
        super().__init__(Launcher("the cluster", ["chaos", "cluster", *flags]))
        self.http_urls: list[str] = self._launcher.addresses["httpUrls"]

    def isolate(self, broker: int) -> None:
        """Cuts its links to the other brokers. Clients still reach it."""
        self._launcher.ask(f"isolate {broker}")

    def split(self, one: Iterable[int], other: Iterable[int]) -> None:
        """Cuts the links between two sets of brokers."""
        self._launcher.ask(f"split {','.join(map(str, one))} {','.join(map(str, other))}")

    def delay(self, broker: int, seconds: float) -> None:
        """Delays all that it sends."""
        self._launcher.ask(f"delay {broker} {math.ceil(seconds_of('seconds', seconds) * 1000)}ms")

    def lose_answers(self, broker: int) -> None:
        """Clients' writes through it take effect, and their answers are dropped."""
        self._launcher.ask(f"lose-answers {broker}")

    def heal(self) -> None:
        """Ends cuts, delays and lost answers. It starts and resumes no broker."""
        self._launcher.ask("heal")

    def kill(self, broker: int) -> None:
        self._launcher.ask(f"kill {broker}")

    def start(self, broker: int) -> None:
        """Starts a killed broker with its data and addresses."""
        self._launcher.ask(f"start {broker}")

    def pause(self, broker: int) -> None:
        """Freezes its process. Its connections stay open."""
        self._launcher.ask(f"pause {broker}")

    def resume(self, broker: int) -> None:
        self._launcher.ask(f"resume {broker}")

    def wait(self) -> None:
        """Waits until the brokers that reach a majority are ready, and every partition has a leader."""
        self._launcher.ask("wait")

    def recover(self) -> None:
        """Ends all faults, and waits until the cluster is whole."""
        self.heal()
        for broker in range(1, len(self.http_urls) + 1):
            self.start(broker)
            self.resume(broker)
        self.wait()

    def __enter__(self) -> "DevCluster":
        return self
