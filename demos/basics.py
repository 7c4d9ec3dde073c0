#!/usr/bin/env python3
"""The demo: a coalition on this machine, watched from outside.

It runs the program as its users do (only its commands and their --json output), in a
directory of its own. Without a terminal it plays the scenario once, checks each step
and ends with 0, or with 1 and the step that failed. On a terminal it leaves the
coalition running afterwards, until Ctrl-C, so that you can try the commands it shows.
"""
import itertools
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from typing import Any

Event = dict[str, Any]  # a line of `coalition up --json`

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
BUILD = os.path.join(ROOT, sys.argv[1] if len(sys.argv) > 1 else "build")
PROGRAM = os.path.join(BUILD, "programs", "coalition", "coalition")
INTEGRATOR = os.path.join(BUILD, "examples", "integrator")
FILE = os.path.join(ROOT, "examples", "superchain.toml")
FEED = os.path.join(ROOT, "examples", "price-feed.toml")
WORKLOAD = os.path.join(ROOT, "organisms", "compute", "example.workload.toml")
PRICES = os.path.join(ROOT, "examples", "prices")


class Failed(Exception):
    pass


def run(*args: str) -> str:
    """Runs the program; its standard output."""
    p = subprocess.run([PROGRAM, *args], capture_output=True, text=True, timeout=60)
    if p.returncode != 0 and (args[0], p.returncode) != ("status", 1):  # no majority yet: callers wait
        raise Failed(f"coalition {' '.join(args)} ended with {p.returncode}: {p.stderr.strip() or p.stdout.strip()}")
    return p.stdout


def ask(*args: str) -> Any:
    return json.loads(run(*args, "--json"))


class Up:
    """`coalition up`, and what it says, line by line."""

    def __init__(self, directory: str) -> None:
        self.directory = directory
        self.events: list[Event] = []
        self.changed = threading.Condition()
        self.process = subprocess.Popen(
            [PROGRAM, "up", FILE, "--with", FEED, "--source", f"price-feed.eur=exec:{PRICES}", "--dir", directory,
             "--json"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        assert self.process.stdout
        for line in self.process.stdout:
            with self.changed:
                self.events.append(json.loads(line))
                self.changed.notify_all()
        with self.changed:
            self.events.append({"event": "end"})
            self.changed.notify_all()

    def wait(self, wanted: Callable[[Event], object], seconds: float, what: str) -> Event:
        """The first event that wanted() likes, also among those that came already."""
        deadline = time.monotonic() + seconds
        with self.changed:
            seen = 0
            while True:
                for e in self.events[seen:]:
                    if wanted(e):
                        return e
                    if e["event"] == "end":
                        assert self.process.stderr
                        raise Failed(f"`coalition up` ended while waiting for {what}: {self.process.stderr.read()}")
                seen = len(self.events)
                left = deadline - time.monotonic()
                if left <= 0 or not self.changed.wait(left):
                    raise Failed(f"waited {seconds} s for {what}")

    def count(self) -> int:
        with self.changed:
            return len(self.events)

    def stop(self) -> int:
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGINT)
        try:
            return self.process.wait(20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            raise Failed("`coalition up` did not end within 20 s of Ctrl-C")


def until(condition: Callable[[], Any], seconds: float, what: str) -> Any:
    """Polls condition() until it gives something true."""
    deadline = time.monotonic() + seconds
    while True:
        found = condition()
        if found:
            return found
        if time.monotonic() > deadline:
            raise Failed(f"waited {seconds} s for {what}")
        time.sleep(0.1)


class Demo:
    def __init__(self, directory: str) -> None:
        self.dir = os.path.join(directory, "state")
        self.local = os.path.join(self.dir, "local.toml")
        self.number = 0
        self.started = False

    def step(self, text: str) -> None:
        self.number += 1
        self.text = text
        print(f"{self.number:2}. {text}", flush=True)

    def say(self, text: str) -> None:
        print(f"      {text}", flush=True)

    def expect(self, condition: bool, text: str) -> None:
        if not condition:
            raise Failed(text)

    # --- the scenario -------------------------------------------------------------

    def freeze(self) -> None:
        self.step("freeze the coalition's fingerprint from its file")
        self.frozen = ask("freeze", FILE)
        self.say(f"{os.path.relpath(FILE, ROOT)} is {self.frozen['coalition_id']}")

    def start(self) -> None:
        self.step("start it: five modules of three processes each, an issuer and a price feed, on loopback over TLS 1.3")
        self.up = Up(self.dir)
        self.started = True
        ready = self.up.wait(lambda e: e["event"] == "ready", 60, "the coalition to be ready")
        self.expect(ready["coalition_id"] == self.frozen["coalition_id"], "the running coalition has another fingerprint")
        self.members = [e for e in self.up.events if e["event"] == "started"]
        self.say(f"ready after {ready['ms']} ms; first committed card after {ready['first_card_ms']} ms")
        for component, members in itertools.groupby(self.members, lambda m: str(m["component"])):
            self.say(f"{component:<16} " + ", ".join(f"process {m['pid']} at {m['address']}" for m in members))
        self.expect(len({m["peer"] for m in self.members}) == len(self.members), "two processes share a key")
        self.expect(sum(m["component"] == "atlas" for m in self.members) == 3, "the Atlas committee is not three processes")

    def verify(self) -> None:
        self.step("check the file an integrator gets: same fingerprint, other anchors")
        v = ask("verify", self.local, self.frozen["coalition_id"])
        self.expect(v["ok"], f"verify: {v}")
        self.expect(ask("freeze", self.local)["anchors_digest"] != self.frozen["anchors_digest"],
                    "the anchors are those of the published file")

    def bind(self) -> None:
        self.step("bind through that one file with a fresh key")
        b = ask("bind", self.local)
        for c in b["coalitions"][0]["components"]:
            if c["state"] == "ready":
                for s in c["surfaces"]:
                    self.say(f"{c['component']:<16} {s['kind']:<6} {s['name']:<10} read: {s['read']}")
        bound = {c["component"]: c for c in b["coalitions"][0]["components"] if c["state"] == "ready"}
        self.expect(set(self.frozen["modules"]) <= set(bound), f"only {list(bound)} were bound")
        self.expect(any(c["stable_id"] == self.frozen["organisms"][0]["stable_id"] for c in bound.values()),
                    "the price feed was not bound")

    def read(self) -> None:
        self.step("read member cards and price ticks, each covered by a certificate of the committee")
        cards = ask("atlas", "list", self.local)["cards"]
        for c in cards:
            self.say(f"card {c['role']:<10} {c['member_id']} version {c['version']} {c['status']}")
        self.expect(len(cards) == len(self.frozen["lattices"]) + len(self.frozen["organisms"]), f"{len(cards)} cards")
        ticks = [json.loads(x) for x in run("stream", "tail", self.local, "oracle", "EUR/USD", "-n", "3", "--json").splitlines()]
        for t in ticks:
            self.say(f"tick {t['pair']} {t['price']} seq {t['seq']}")
        self.expect([t["seq"] for t in ticks] == list(range(ticks[0]["seq"], ticks[0]["seq"] + 3)), "ticks out of order")

    def modules(self) -> None:
        self.step("use each module, and the ticket issuer, with a key that nobody has seen before")
        key = os.path.join(self.dir, "visitor.key")
        run("key", "new", key)
        card = ask("atlas", "get", self.local, self.frozen["organisms"][0]["stable_id"])
        self.say(f"atlas       the {card['role']} runs at {card['endpoint_hints'][0].partition('@')[2]}")
        self.say("almanac     " + run("almanac", "tail", self.local, "-n", "1").strip())
        entry = ask("chronicle", "append", self.local, "advisory", "The demo has begun.", "--key", key)
        audit = ask("chronicle", "verify", self.local)
        self.say(f"chronicle   entry {entry['seq']} is appended; the audit of the log says {audit['verdict']}")
        run("compute", "register", self.local, "--key", key, "--cpu", "2000", "--ram", "4096", "--core-hour", "0.04")
        rent = ask("compute", "request", self.local, "--workload", WORKLOAD, "--for", "1h")
        self.say(f"compute     provider {rent['grant']['provider'][:16]} grants an hour for {rent['cost_microusd']} micro-dollars")
        draw = ask("randomness", "draw", self.local, "die", "--below", "6")
        self.say(f"randomness  round {draw['round']} rolls a {int(draw['number']) + 1}")
        ticket = ask("tickets", "request", self.local, "--key", key, "--aud", "chronicle", "--days", "1")
        self.say(f"tickets     a majority of the issuer signed ticket {ticket['claims']['jti']}")

    def integrate(self) -> None:
        self.step("run the integrator's quickstart, compiled against the public headers")
        p = subprocess.run([INTEGRATOR, self.local], capture_output=True, text=True, timeout=60)
        for line in p.stdout.splitlines():
            self.say(line)
        self.expect(p.returncode == 0, f"the integrator ended with {p.returncode}: {p.stderr.strip()}")

    def leader(self) -> str | None:
        s = ask("status", self.local)
        for n in s["nodes"]:
            for c in n.get("components", []):
                if c["component"] == "atlas" and c["state"] == "leading":
                    return str(n["peer"])
        return None

    def publish(self, version: int | str) -> Any:
        member = self.frozen["lattices"][0]["stable_id"]
        return ask("atlas", "publish", self.local, "--member", member, "--key", os.path.join(self.dir, "operator.key"),
                   "--hint", f"demo:{version}", "--timeout", "20")

    def kill(self) -> None:
        self.step("kill one committee member, the leader, with -9, in the middle of card updates")
        peer = until(self.leader, 20, "a leader")
        victim = next(m for m in self.members if m["peer"] == peer)
        acknowledged = [self.publish(i)["version"] for i in range(3)]
        before = self.up.count()
        os.kill(victim["pid"], signal.SIGKILL)
        killed = time.monotonic()
        acknowledged.append(self.publish("after")["version"])
        self.say(f"process {victim['pid']} is gone; the next update was certified {int((time.monotonic() - killed) * 1000)} ms later")
        self.expect(acknowledged == sorted(set(acknowledged)), f"versions {acknowledged}")
        self.last = acknowledged[-1]
        again = self.up.wait(lambda e: e["event"] == "started" and e["peer"] == peer and self.up.events.index(e) >= before,
                             30, "the member to be started again")
        self.say(f"its supervisor started it again as process {again['pid']}")

    def lost(self) -> None:
        self.step("nothing is lost: every acknowledged card is there, and all three members agree")
        card = ask("atlas", "get", self.local, self.frozen["lattices"][0]["stable_id"])
        self.expect(card["version"] == self.last, f"the card has version {card['version']}, {self.last} was acknowledged")

        def agree() -> Any:
            s = ask("status", self.local)
            atlas = [c for n in s["nodes"] for c in n.get("components", []) if c["component"] == "atlas"]
            indices = {(c["applied"], c["surfaces"][0]["index"]) for c in atlas}
            return len(atlas) == 3 and len(indices) == 1 and atlas
        atlas = until(agree, 30, "all three members to agree")
        self.say(f"three members at commit {atlas[0]['surfaces'][0]['index']} of the cards, log index {atlas[0]['applied']}")

    def stop(self) -> None:
        self.step("stop it: Ctrl-C ends every process cleanly")
        status = self.up.stop()
        self.expect(status == 0, f"`coalition up` ended with {status}")
        for e in self.up.events:
            if e["event"] == "started":
                self.expect(not os.path.exists(f"/proc/{e['pid']}"), f"process {e['pid']} is still there")

    def play(self) -> None:
        for part in (self.freeze, self.start, self.verify, self.bind, self.read, self.modules, self.integrate,
                     self.kill, self.lost):
            part()


def stay(demo: Demo) -> None:
    print(f"""
The coalition goes on running. In another terminal:

    {os.path.relpath(PROGRAM)} status {demo.local}
    {os.path.relpath(PROGRAM)} stream tail {demo.local} oracle EUR/USD
    {os.path.relpath(PROGRAM)} atlas list {demo.local}
    {os.path.relpath(PROGRAM)} almanac tail {demo.local}

Ctrl-C stops it.""", flush=True)
    try:
        demo.up.process.wait()
    except KeyboardInterrupt:
        pass


def main() -> int:
    with tempfile.TemporaryDirectory(prefix="coalition-demo-") as directory:
        demo = Demo(directory)
        try:
            demo.play()
            if sys.stdout.isatty():
                stay(demo)
            demo.stop()
        except (Failed, subprocess.TimeoutExpired, OSError, KeyError, ValueError) as e:
            print(f"FAILED at step {demo.number} ({demo.text}): {e}", flush=True)
            if demo.started and demo.up.process.poll() is None:
                demo.up.process.send_signal(signal.SIGTERM)
                demo.up.process.wait(30)
            return 1
        except KeyboardInterrupt:
            if demo.started:
                demo.up.stop()
            return 130
    print("demo: all steps done")
    return 0


sys.exit(main())
