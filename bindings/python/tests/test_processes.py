"""Goal: the command behaves as ottla's own, and a killed pytest leaves no process and no directory."""

import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from support import until

KILLED = """
import os, subprocess, sys

def test_waits(kafka_broker, kafka_cluster):
    kafka_cluster.pause(2)
    if (child := os.fork()) == 0:
        kafka_broker.close()
        kafka_broker.create_topic("from-the-child")
        os._exit(0)
    os.waitpid(child, 0)
    assert kafka_broker.topics() == ["from-the-child"]
    # Both children live until the outer test closes their stdin.
    subprocess.Popen(["/bin/cat"], close_fds=False)
    if os.fork() != 0:
        pids = [kafka_broker._process.ready["pid"], kafka_cluster._process.ready["pid"]]
        print("PIDS", *pids, *(node.pid for node in kafka_cluster.nodes), flush=True)
    sys.stdin.read()
    os._exit(0)
"""


def has_ended(pid: str) -> bool:
    state = subprocess.run(["/bin/ps", "-o", "stat=", "-p", pid], capture_output=True, text=True).stdout.strip()
    return state == "" or state.startswith("Z")


def test_the_environment_has_only_the_command_ottla() -> None:
    assert shutil.which("node") is None
    assert [path.name for path in Path(sys.executable).parent.glob("kafka*")] == []
    assert subprocess.run(["ottla", "kafka-topics", "--no-such-option"], capture_output=True).returncode == 1
    assert subprocess.run(["ottla", "exec", "--", "/bin/sh", "-c", "exit 7"]).returncode == 7


def test_serve_gets_signals_and_suggests_commands_that_work() -> None:
    command = ["ottla", "serve", "--ephemeral", "--port", "0"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as broker:
        try:
            assert broker.stderr is not None
            hint = next(line.split() for line in broker.stderr if "topics create" in line or "slowly" in line)
            assert hint[:2] == ["ottla", "topics"]
        finally:
            broker.send_signal(signal.SIGTERM)
        assert broker.wait(60) == 0


def test_kill_leaves_nothing(pytester: pytest.Pytester, tmp_path: Path) -> None:
    pytester.makepyfile(KILLED)
    command = [sys.executable, "-m", "pytest", "-s", "-o", "ottla_brokers=2"]
    env = {**os.environ, "TMPDIR": str(tmp_path)}

    def directories() -> list[str]:
        # Two directories belong to the user, not to a run: the list of running brokers, and Node's compiled code.
        return [path.name for path in tmp_path.iterdir() if not path.name.startswith(("ottla-running", "node-compile"))]

    with subprocess.Popen(command, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as run:
        assert run.stdout is not None
        pids = next(line for line in run.stdout if "PIDS" in line).split("PIDS")[1].split()
        assert (len(directories()), [has_ended(pid) for pid in pids]) == (2, [False] * 4)
        run.kill()
        until(lambda: all(has_ended(pid) for pid in pids))
        until(lambda: directories() == [])
