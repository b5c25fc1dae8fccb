# SPDX-License-Identifier: Apache-2.0
"""The test cluster, against a script. clients/conformance/kits/run.py has real brokers."""

import pathlib
import subprocess
import sys

import pytest

from almadia import _launcher
from almadia.testing import DevBroker, DevCluster
from scripted import HANG_SECONDS

RECOVERY = ["heal", "start 1", "resume 1", "start 2", "resume 2", "wait"]


@pytest.fixture
def commands(monkeypatch: pytest.MonkeyPatch, tmp_path: pathlib.Path) -> pathlib.Path:
    monkeypatch.setenv("ALMADIA", str(pathlib.Path(__file__).parents[2] / "conformance/kits/scripted-almadia"))
    monkeypatch.setenv("COMMANDS", str(tmp_path / "commands"))
    return tmp_path / "commands"


def test_each_fault_is_one_command_and_a_refused_one_fails_alone(commands: pathlib.Path) -> None:
    with DevCluster("--brokers", "2") as cluster:
        assert (cluster.server, cluster.kafka_server, cluster.http_urls) == ("a,b", "c,d", ["e", "f"])
        with pytest.raises(RuntimeError, match="`kill 9` failed: there is no broker 9"):
            cluster.kill(9)
        cluster.isolate(2)
        cluster.split([1], [2, 3])
        cluster.delay(2, 0.2)
        cluster.lose_answers(1)
        cluster.pause(1)
    assert commands.read_text().splitlines() == [
        "chaos cluster --brokers 2", "kill 9", "isolate 2", "split 1 2,3", "delay 2 200ms", "lose-answers 1", "pause 1"]


def test_a_command_that_does_not_start_shows_its_error(commands: pathlib.Path) -> None:
    with pytest.raises(RuntimeError, match="did not start: unknown flag"):
        DevCluster("--wrong")


def test_a_silent_cluster_is_stopped(commands: pathlib.Path, monkeypatch: pytest.MonkeyPatch) -> None:
    with DevCluster() as cluster:
        monkeypatch.setattr(_launcher, "ANSWER_SECONDS", 0)
        with pytest.raises(RuntimeError, match="did not answer `kill 7` within"):
            cluster.kill(7)
        with pytest.raises(RuntimeError, match="the cluster is stopped"):
            cluster.heal()


def test_the_next_test_gets_a_recovered_cluster_or_a_new_one(commands: pathlib.Path, almadia_broker: DevBroker,
                                                             environment: dict[str, str]) -> None:
    tests = commands.with_name("test_kills.py")
    tests.write_text("".join(f"def test_{broker}(almadia_cluster): almadia_cluster.kill({broker})\n" for broker in (1, 8, 2)))
    done = subprocess.run([sys.executable, "-m", "pytest", "-p", "almadia.pytest_plugin"], cwd=tests.parent, capture_output=True, text=True,
                          env={**environment, "SERVER": almadia_broker.server, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}, timeout=HANG_SECONDS)
    assert "did not answer `kill 8`: out of memory" in done.stdout and "2 passed" in done.stdout
    assert commands.read_text().splitlines() == ["chaos cluster", "kill 1", *RECOVERY, "kill 8", "chaos cluster", "kill 2", *RECOVERY]
