# SPDX-License-Identifier: Apache-2.0
"""What the runs against real brokers share: load clients, processor time, memory, the disk, the machine, tables."""

import concurrent.futures
import json
import mmap
import os
import pathlib
import platform
import shutil
import statistics
import subprocess
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
sys.path.insert(0, str(TOP / "testing/acceptance"))
from cluster import ALMADIA, Failed  # noqa: E402

KIB = 1024
MIB = 1024 * KIB

# Seconds at the beginning of a producer's run that do not count where two systems are compared: the client connects and fills its buffer.
WARM = 1


class Load:
    """A running load client. Not at a lower priority, as clients of the acceptance runs are."""

    def __init__(self, command, stderr=subprocess.PIPE):
        self.command = [str(part) for part in command]
        self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr, text=True)

    def output(self):
        lines = self.process.stdout.readlines()
        said = self.process.stderr.read() if self.process.stderr else ""
        if self.process.wait() != 0:
            raise Failed(f"{' '.join(self.command)}: exit {self.process.returncode}\n{''.join(lines)}{said}")
        return "".join(lines)

    def end(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()


def bench(cluster, *args):
    """A running `almadia bench`."""
    return Load([cluster.client, "bench", *args, "--server", cluster.servers(), "--timeout", "30s", "-o", "json"])


def figures(load):
    return json.loads(load.output())


def cpu_seconds(pids):
    ticks = 0
    for pid in pids:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
        ticks += int(fields[11]) + int(fields[12])
    return ticks / os.sysconf("SC_CLK_TCK")


def machine_seconds():
    """Processor time of everything on this machine, and what others took of it."""
    user, nice, system, _, _, irq, softirq, steal = map(int, pathlib.Path("/proc/stat").read_text().split()[1:9])
    return (user + nice + system + irq + softirq + steal) / os.sysconf("SC_CLK_TCK")


def stolen_seconds():
    """How long the host of a virtual machine has kept its processors waiting."""
    return int(pathlib.Path("/proc/stat").read_text().split()[8]) / os.sysconf("SC_CLK_TCK")


def disk_bytes(directory):
    total = 0
    for folder, _, names in os.walk(directory):
        for name in names:
            try:
                total += os.stat(os.path.join(folder, name)).st_blocks * 512
            except FileNotFoundError:
                pass  # it went meanwhile
    return total


def settle():
    """What one left unwritten in the system's memory must not be written in the turn of the next."""
    os.sync()


def forget(directory):
    """Drops a directory's files from the system's memory, so that they are read from the disk."""
    os.sync()
    for folder, _, names in os.walk(directory):
        for name in names:
            try:
                file = os.open(os.path.join(folder, name), os.O_RDONLY)
            except FileNotFoundError:
                continue
            os.posix_fadvise(file, 0, 0, os.POSIX_FADV_DONTNEED)
            os.close(file)


class PageCache:
    """Keeps the page cache full, as it is on a broker that has run for a while.

    A virtual machine may return free memory to its host. The first write to such a page is slow, which would count against a system
    that writes through the page cache.
    """

    FREE_BYTES = 400 * MIB

    def __init__(self):
        self.holes = tempfile.TemporaryFile(dir="/var/tmp")  # TMPDIR may be in memory, where holes fill no cache.
        self.position = 0

    def fill(self):
        """Reads as many holes of a file as there is free memory. They take no disk space."""
        free = int(pathlib.Path("/proc/meminfo").read_text().split("MemFree:")[1].split()[0]) * KIB
        end = self.position + max(0, free - self.FREE_BYTES)
        self.holes.truncate(end)
        with open(os.devnull, "wb") as sink:
            while self.position < end:
                self.position += os.sendfile(sink.fileno(), self.holes.fileno(), self.position, end - self.position)

    def is_used(self):
        return self.position > 0

    def empty(self):
        self.holes.truncate(0)
        self.position = 0


def sync_ms(directory):
    """Median of an append of 4 KiB and its fdatasync: what the disk alone takes."""
    took = []
    path = pathlib.Path(directory) / "sync"
    with open(path, "wb", buffering=0) as file:
        for _ in range(300):
            start = time.monotonic()
            file.write(b"x" * 4096)
            os.fdatasync(file.fileno())
            took.append((time.monotonic() - start) * 1000)
    path.unlink()
    return statistics.median(took)


def disk_limit(directory, seconds=6):
    """The MB/s that three writers together get into new files, past the page cache and with a sync every 4 MiB."""
    def write(file):
        piece, direct = mmap.mmap(-1, 4 * MIB), os.open(file, os.O_WRONLY | os.O_CREAT | os.O_DIRECT)
        piece.write(os.urandom(len(piece)))
        while time.monotonic() < start + seconds:
            os.write(direct, piece)
            os.fdatasync(direct)
        os.close(direct)
        return os.path.getsize(file)

    settle()
    with tempfile.TemporaryDirectory(dir=directory) as place, concurrent.futures.ThreadPoolExecutor(3) as pool:
        start = time.monotonic()
        return sum(pool.map(write, (f"{place}/{number}" for number in range(3)))) / 1e6 / (time.monotonic() - start)


class SyncWatch(threading.Thread):
    """Syncs a plain file 50 times a second. Its longest sync shows whether the disk itself has stalled."""

    def __init__(self, directory):
        super().__init__(daemon=True)
        self.file = tempfile.TemporaryFile(dir=directory, buffering=0)
        self.stopped = threading.Event()
        self.longest = 0.0
        self.start()

    def run(self):
        while not self.stopped.wait(0.02):
            start = time.monotonic()
            os.pwrite(self.file.fileno(), b"x" * 4096, 0)
            os.fdatasync(self.file.fileno())
            self.longest = max(self.longest, time.monotonic() - start)

    def end(self):
        """The longest sync in milliseconds."""
        self.stopped.set()
        self.join()
        self.file.close()
        return self.longest * 1000


def await_quiet_disk(directory, seconds_max=60):
    """Waits until no sync stalls for some time, or gives up.

    A Linux guest returns freed memory to its host every two seconds, and its virtual disk may stall meanwhile.
    """
    end = time.monotonic() + seconds_max
    while time.monotonic() < end:
        watch = SyncWatch(directory)
        time.sleep(2.3)
        if watch.end() < 25:
            return


def asked(*command):
    done = subprocess.run(command, capture_output=True, text=True, check=False, cwd=TOP)
    return (done.stdout or done.stderr).strip()


def machine(directory):
    """Lines for a report: where and with what it was measured."""
    model = [line.split(":", 1)[1].strip() for line in pathlib.Path("/proc/cpuinfo").read_text().splitlines() if line.startswith("model name")]
    memory = int(pathlib.Path("/proc/meminfo").read_text().split()[1]) / MIB
    disk = asked("df", "--output=source,fstype,size", "-h", str(directory)).splitlines()[-1].split()
    java = os.environ.get("JAVA_HOME")
    return {
        "date": time.strftime("%Y-%m-%d %H:%M %Z"),
        "machine": f"{os.cpu_count()} cores ({model[0] if model else platform.machine()}), {memory:.0f} GiB",
        "system": f"{platform.system()} {platform.release()}, {disk[1]} on {disk[0]} ({disk[2]})",
        "Java": asked(f"{java}/bin/java" if java else "java", "-version").splitlines()[0],
        "Almadia": asked("git", "describe", "--always", "--dirty") or "?",
        "command": " ".join([pathlib.Path(sys.argv[0]).resolve().relative_to(TOP).as_posix(), *sys.argv[1:]]),
    }


def facts(lines):
    return "\n".join(f"- {name}: {f'`{text}`' if name == 'command' else text}" for name, text in lines.items())


def table(headings, rows):
    """Markdown."""
    return "\n".join(["| " + " | ".join(headings) + " |", "|" + "---|" * len(headings),
                      *("| " + " | ".join(str(cell) for cell in row) + " |" for row in rows)])


def median(results, field):
    return statistics.median(result[field] for result in results)


def need_space(directory, gibibytes):
    free = shutil.disk_usage(directory).free / MIB / KIB
    if free < gibibytes:
        raise Failed(f"{directory} has {free:.0f} GiB free, {gibibytes} are needed; TMPDIR says where to run")


def write(out, files):
    """Writes a report and its charts to a directory."""
    out = pathlib.Path(out)
    out.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (out / name).write_text(text)
    print("written: " + ", ".join(str(out / name) for name in files), flush=True)
