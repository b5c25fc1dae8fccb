# SPDX-License-Identifier: Apache-2.0
"""TCP relays on loopback in front of the brokers' internal ports. They cut links between brokers without privileges. Linux only."""

import contextlib
import itertools
import os
import pathlib
import socket
import threading

from cluster import Cluster

HOST = "127.0.0.1"


class Relays:
    """Create it before the brokers start. A cut link is silent; its bytes arrive late when it heals, if the connection still exists."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.is_up = {frozenset(pair): threading.Event() for pair in itertools.combinations_with_replacement(cluster.ids, 2)}
        self.heal()
        self.listeners = {broker: socket.create_server((HOST, 0)) for broker in cluster.ids}
        for broker, listener in self.listeners.items():
            cluster.relayed[broker] = listener.getsockname()[1]
            threading.Thread(target=self.accept, args=(broker,), daemon=True).start()

    def cut(self, one: int, other: int) -> None:
        self.is_up[frozenset((one, other))].clear()

    def heal(self) -> None:
        for link in self.is_up.values():
            link.set()

    def close(self) -> None:
        """Stops accepting. Open connections end with their brokers."""
        self.heal()
        for listener in self.listeners.values():
            listener.shutdown(socket.SHUT_RDWR)
            listener.close()

    def accept(self, broker: int) -> None:
        with contextlib.suppress(OSError):  # close() was called
            while True:
                connection, _ = self.listeners[broker].accept()
                threading.Thread(target=self.serve, args=(connection, broker), daemon=True).start()

    def serve(self, incoming: socket.socket, broker: int) -> None:
        with incoming, contextlib.suppress(OSError):  # one of the two brokers is down
            link = self.is_up[frozenset((self.caller(incoming), broker))]
            with socket.create_connection((HOST, self.cluster.internal[broker])) as outgoing:
                back = threading.Thread(target=self.copy, args=(outgoing, incoming, link), daemon=True)
                back.start()
                self.copy(incoming, outgoing, link)
                back.join()

    def copy(self, source: socket.socket, target: socket.socket, link: threading.Event) -> None:
        with contextlib.suppress(OSError):  # a reset ends the connection as a close does
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while data := source.recv(1 << 16):
                link.wait()
                target.sendall(data)
        link.wait()
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def caller(self, incoming: socket.socket) -> int:
        """Finds the broker whose process has the other end of the connection."""
        ports = (f"{incoming.getpeername()[1]:04X}", f"{incoming.getsockname()[1]:04X}")
        rows = (line.split() for table in pathlib.Path("/proc/net").glob("tcp*") for line in table.read_text().splitlines())
        sockets = {f"socket:[{row[9]}]" for row in rows if (row[1][-4:], row[2][-4:]) == ports}
        for broker, process in list(self.cluster.processes.items()):
            for descriptor in pathlib.Path(f"/proc/{process.pid}/fd").glob("*"):
                with contextlib.suppress(OSError):  # closed in the meantime
                    if os.readlink(descriptor) in sockets:
                        return broker
        raise ConnectionError("no running broker has this connection")
