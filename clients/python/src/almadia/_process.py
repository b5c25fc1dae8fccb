# SPDX-License-Identifier: Apache-2.0
"""What the process does to gRPC: forks, gevent, and its end.

A forked child can use gRPC only if the library was shut down at the fork. Otherwise it shares the parent's sockets and lacks its threads,
so calls hang past their deadlines. The library shuts down when its last channel is closed. So a fork first closes all channels if
they are idle, and waits for that. Both processes then connect again at their next call. If that fails, the child refuses all calls.
"""

import atexit
import contextlib
import logging
import os
import pathlib
import sys
import threading
import time
import weakref
from typing import Any

import grpc

from . import errors

# The library takes about a second to end its threads.
SHUTDOWN_SECONDS = 5.0
# Their names, as Linux cuts them. Python has no other way to see the library's state.
GRPC_THREADS = {"event_engine", "grpc_global_tim", "timer_manager", "lifeguard", "default-executo", "resolver-execut", "grpc_shutdown"}
TASKS = pathlib.Path("/proc/self/task")
# gRPC before 1.62 never closes its epoll set, so forked processes would take each other's events. Its poller `poll` shares nothing.
KEEPS_EPOLL = tuple(map(int, grpc.__version__.split(".")[:2])) < (1, 62)
# While all calls fail at once, gRPC takes a step towards a new connection only so often. With its default of 5 s, a consumer would notice
# its broker's return after the resume window. gRPC reads the variable when it starts.
BACKUP_POLL_MS = 200
FORK_ADVICE = ("fork before the first call, or while no consumer, reader, worker or other user of gRPC runs (Linux only); or start the "
               "child with multiprocessing's method 'spawn', or gunicorn without --preload")

lock = threading.RLock()
"""Guards the channels of all connections. A fork holds it."""
connections: set[Any] = set()
"""Those that have had a channel, and are not closed."""
producers: set[Any] = set()
"""Those that are not closed."""
ledgers: weakref.WeakSet[Any] = weakref.WeakSet()

_has_used_grpc = _has_gevent = _has_shared_poller = _has_fork_hook = False
_is_held = _is_running_at_fork = _is_broken = _has_waited_in_vain = False


def prepare_call() -> None:
    """Raises an error if gRPC cannot work here. The caller holds the lock."""
    global _has_used_grpc, _has_gevent, _has_shared_poller
    if _is_broken:
        raise refusal("This process was forked while its parent used gRPC, which cannot work after such a fork", FORK_ADVICE)
    if (eventlet := sys.modules.get("eventlet.patcher")) and eventlet.is_monkey_patched("thread"):
        raise refusal("gRPC would freeze this process, because eventlet has patched its threads", "use gevent, threads or asyncio")
    if not _has_used_grpc:
        os.environ.setdefault("GRPC_CLIENT_CHANNEL_BACKUP_POLL_INTERVAL_MS", str(BACKUP_POLL_MS))
    if KEEPS_EPOLL and not _has_used_grpc and TASKS.is_dir():
        if "GRPC_POLL_STRATEGY" not in os.environ and not _is_grpc_running():
            os.environ["GRPC_POLL_STRATEGY"] = "poll"
        _has_shared_poller = os.environ.get("GRPC_POLL_STRATEGY") != "poll"
    if not _has_gevent and (gevent := sys.modules.get("gevent.monkey")) and gevent.is_module_patched("threading"):
        from grpc.experimental.gevent import init_gevent
        init_gevent()
        _has_gevent = True
    _has_used_grpc = True


def add_connection(connection: object) -> None:
    """It has just created a channel. The caller holds the lock."""
    global _has_fork_hook
    connections.add(connection)
    # Later hooks run first. With GRPC_ENABLE_FORK_SUPPORT, gRPC adds one at its first channel, after which no channel can be closed.
    if not _has_fork_hook and TASKS.is_dir():
        os.register_at_fork(before=_disconnect_before_fork)
        _has_fork_hook = True


def refusal(message: str, advice: str) -> errors.AlmadiaError:
    return errors.make(message, "FAILED_PRECONDITION", outcome="NOT_APPLIED", advice=advice)


def _is_grpc_running() -> bool:
    if _has_gevent or _has_shared_poller or not TASKS.is_dir():
        return _has_used_grpc
    for task in TASKS.iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
            if (task / "comm").read_text(errors="replace").strip() in GRPC_THREADS:
                return True
    return False


def _disconnect_before_fork() -> None:
    global _has_waited_in_vain
    # A program that keeps gRPC busy by other means must not pay for this at each fork.
    if _is_broken or _has_gevent or _has_shared_poller or _has_waited_in_vain or any(each.is_listening() for each in list(connections)):
        return
    deadline = time.monotonic() + SHUTDOWN_SECONDS
    for producer in list(producers):
        producer._rest(deadline)
    _hold()
    if all([each.maybe_disconnect() for each in connections]):
        while _is_grpc_running() and time.monotonic() < deadline:
            time.sleep(0.01)
    _has_waited_in_vain = time.monotonic() >= deadline


def _before_fork() -> None:
    global _is_running_at_fork
    _hold()
    _is_running_at_fork = True  # In case the look fails.
    _is_running_at_fork = _is_grpc_running()


def _hold() -> None:
    """Keeps other threads from connecting until the fork is over."""
    global _is_held
    lock.acquire()
    if _is_held:
        lock.release()
    _is_held = True


def _after_fork_in_parent() -> None:
    global _is_held
    _is_held = False
    lock.release()


def _after_fork_in_child() -> None:
    global lock, _is_held, _is_broken, _has_used_grpc
    lock, _is_held = threading.RLock(), False
    _is_broken |= _is_running_at_fork
    _has_used_grpc = False
    for ledger in list(ledgers):
        ledger.reset()
    inherited = [each._leave_parent() for each in (*connections, *producers)]
    if _is_running_at_fork and inherited:
        # Freeing the parent's calls, even at the exit, would cancel them on its sockets, or wait for its threads.
        import ctypes
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(inherited))


def _before_threads_end() -> None:
    """multiprocessing runs no atexit functions, and from Python 3.12 those cannot start the threads of a new stream."""
    for producer in list(producers):
        producer._drain()
    # A forked child of multiprocessing is about to call os._exit, unless it has threads to wait for.
    module = sys.modules.get("multiprocessing")
    if module and module.parent_process() and module.get_start_method(allow_none=True) != "spawn":
        if all(thread.daemon or thread is threading.current_thread() for thread in threading.enumerate()) and _close_producers():
            _exit_at_once()


def _at_exit() -> None:
    """It is registered at the import, so the program's own atexit functions can still send."""
    # After an uncaught exception, the exit code shows a failure already.
    if _close_producers() and not hasattr(sys, "last_value"):
        _fail_exit()


def _close_producers() -> bool:
    """Returns whether one has failed."""
    has_failed = False
    for producer in list(producers):
        try:
            producer._close_at_exit()
        except BaseException as error:
            has_failed = True
            logging.getLogger("almadia").error("The program ends with records that may not be stored: %s", str(error) or repr(error))
            if not isinstance(error, Exception):  # Ctrl-C has ended the wait.
                break
    return has_failed


def _fail_exit() -> None:
    """Python has fixed its exit code by now. The C library changes it last, so Python still closes the program's files."""
    try:
        import ctypes
        library = ctypes.CDLL(None)
        library["__cxa_atexit"](library["_exit"], ctypes.c_void_p(1), None)
    except (AttributeError, ImportError, OSError, TypeError):  # Windows has no such library.
        _exit_at_once()


def _exit_at_once() -> None:
    for stream in filter(None, (sys.stdout, sys.stderr)):
        stream.flush()
    os._exit(1)


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent, after_in_child=_after_fork_in_child)
atexit.register(_at_exit)
with contextlib.suppress(AttributeError, RuntimeError):  # concurrent.futures uses this hook too. It refuses during the exit.
    getattr(threading, "_register_atexit")(_before_threads_end)
