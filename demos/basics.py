#!/usr/bin/env python3
"""`make demo`: a coalition on this machine, watched from outside.

It uses only the program's commands and their --json output, in a directory of its own. Without a terminal
it plays the scenario once, checks each step and ends with 0, or with 1 and the step that failed. On a terminal
it leaves the coalition running afterwards, until Ctrl-C, so that you can try the commands it shows.
"""
import argparse
import itertools
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).resolve().parents[1] / 'harness'))
import hosts_bed
import program
from program import PROGRAM, ROOT, Up
from tap import until

FILE = os.path.join(ROOT, "examples", "superchain.toml")
FEED = os.path.join(ROOT, "examples", "price-feed.toml")
WORKLOAD = os.path.join(ROOT, "organisms", "compute", "example.workload.toml")
PRICES = os.path.join(ROOT, "examples", "prices")


def output(*args: str) -> str:
    status, out, err = program.run(*args)
    if status != 0 and (args[0], status) != ("status", 1):  # no majority yet: callers wait
        raise AssertionError(f"coalition {' '.join(args)} ended with {status}: {err.strip() or out.strip()}")
    return out


def ask(*args: str) -> Any:
    return json.loads(output(*args, "--json"))


class Demo:
    def __init__(self, directory: str, integrator: str | None, dishonest: str | None) -> None:
        self.folder, self.integrator, self.dishonest = directory, integrator, dishonest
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
            raise AssertionError(text)

    # --- the scenario -------------------------------------------------------------

    def freeze(self) -> None:
        self.step("freeze the coalition's fingerprint from its file")
        self.frozen = ask("freeze", FILE)
        self.say(f"{os.path.relpath(FILE, ROOT)} is {self.frozen['coalition_id']}")

    def start(self) -> None:
        self.step("start it: five modules of three processes each, an issuer, a price feed, a router and a ledger, on loopback over TLS 1.3")
        self.up = Up(self.folder, FILE, ["--with", FEED, "--source", f"price-feed.eur=exec:{PRICES}"])
        self.started = True
        ready = self.up.event(lambda e: e["event"] == "ready", "the coalition to be ready")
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
        ticks = [json.loads(x) for x in output("get", self.local, "-c", "oracle", "--stream", "EUR/USD", "-n", "3", "--json").splitlines()]
        for t in ticks:
            self.say(f"tick {t['pair']} {t['price']} seq {t['seq']}")
        self.expect([t["seq"] for t in ticks] == list(range(ticks[0]["seq"], ticks[0]["seq"] + 3)), "ticks out of order")

    def modules(self) -> None:
        self.step("use each module, and the ticket issuer, with a key that nobody has seen before")
        key = os.path.join(self.dir, "visitor.key")
        output("key", "new", key)
        card = ask("atlas", "get", self.local, self.frozen["organisms"][0]["stable_id"])
        self.say(f"atlas       the {card['role']} runs at {card['endpoint_hints'][0].partition('@')[2]}")
        self.say("almanac     " + output("almanac", "tail", self.local, "-n", "1").strip())
        entry = ask("chronicle", "append", self.local, "advisory", "The demo has begun.", "--key", key)
        audit = ask("chronicle", "verify", self.local)
        self.say(f"chronicle   entry {entry['seq']} is appended; the audit of the log says {audit['verdict']}")
        output("compute", "register", self.local, "--key", key, "--cpu", "2000", "--ram", "4096", "--core-hour", "0.04")
        rent = ask("compute", "request", self.local, "--workload", WORKLOAD, "--for", "1h")
        self.say(f"compute     provider {rent['grant']['provider'][:16]} grants an hour for {rent['cost_microusd']} micro-dollars")
        draw = ask("randomness", "draw", self.local, "die", "--below", "6")
        self.say(f"randomness  round {draw['round']} rolls a {int(draw['number']) + 1}")
        ticket = ask("tickets", "request", self.local, "--key", key, "--aud", "chronicle", "--days", "1")
        self.say(f"tickets     a majority of the issuer signed ticket {ticket['claims']['jti']}")

    def integrate(self) -> None:
        if not self.integrator:
            return
        self.step("run the integrator's quickstart, compiled against the public headers")
        site = os.path.join(self.folder, "integrator-site")
        pin = ask("handshake", self.dir, "-o", site)["pin"]
        for wrong, why in (self.frozen["coalition_id"], "covers no keys, so"), ("0" * 64, "does not have the expected pin"), ("", "64 hex"):
            p = subprocess.run([self.integrator, site, wrong], capture_output=True, text=True, timeout=60)
            self.expect(p.returncode == 1 and why in p.stderr, f"the integrator did not refuse the pin {wrong!r}: {p.stderr.strip()}")
        p = subprocess.run([self.integrator, site, pin], capture_output=True, text=True, timeout=60)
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
        peer = until(self.leader, "a leader")
        victim = next(m for m in self.members if m["peer"] == peer)
        acknowledged = [self.publish(i)["version"] for i in range(3)]
        before = len(self.up.events)
        os.kill(victim["pid"], signal.SIGKILL)
        killed = time.monotonic()
        acknowledged.append(self.publish("after")["version"])
        self.say(f"process {victim['pid']} is gone; the next update was certified {int((time.monotonic() - killed) * 1000)} ms later")
        self.expect(acknowledged == sorted(set(acknowledged)), f"versions {acknowledged}")
        self.last = acknowledged[-1]
        again = self.up.event(lambda e: e["event"] == "started" and e["peer"] == peer, "the member to be started again", before)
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
        atlas = until(agree, "all three members to agree")
        self.say(f"three members at commit {atlas[0]['surfaces'][0]['index']} of the cards, log index {atlas[0]['applied']}")

    def lie(self) -> None:
        if not self.dishonest:
            return
        self.step("start a map on four hosts with majority trust; one of them turns dishonest, and writes continue")
        with hosts_bed.temporary_hosts() as hosts:
            hosts.found(["north", "south", "east", "west"], first=[self.dishonest])
            liar, = hosts.program
            hosts_bed.misbehave(liar, "censors abstains equivocates")
            self.say(f"{liar} now drops writes, signs no results, and sends each member a different block")
            for number in range(1, 5):
                began = time.monotonic()
                output("put", hosts_bed.FILE, "note", f"number {number}", "--key", "operator.key", "--timeout", "60")
                self.say(f"write {number} is certified after {int((time.monotonic() - began) * 1000)} ms")
            self.expect("number 4" in output("get", hosts_bed.FILE, "note", "--timeout", "60"), "the last write is missing")
            witness = next(host for host in hosts.nodes if host != liar)

            def is_convicted() -> bool:
                hosts_bed.put("more")  # an idle committee gives it no turn
                return hosts.peer[liar] in json.dumps(hosts.own(witness)["conflicts"])
            until(is_convicted, "evidence of the lie")
            self.say(f"no owner had to act, and {witness} holds two conflicting votes that {liar} signed")

    def stop(self) -> None:
        self.step("stop it: Ctrl-C ends every process cleanly")
        status = self.up.stop()
        self.expect(status == 0, f"`coalition up` ended with {status}")
        for e in self.up.events:
            if e["event"] == "started":
                self.expect(not os.path.exists(f"/proc/{e['pid']}"), f"process {e['pid']} is still there")

    def play(self) -> None:
        for part in (self.freeze, self.start, self.verify, self.bind, self.read, self.modules, self.integrate,
                     self.kill, self.lost, self.lie):
            part()


def stay(demo: Demo) -> None:
    print(f"""
The coalition goes on running. In another terminal:

    PATH={os.path.dirname(PROGRAM)}:$PATH
    coalition status {demo.local}
    coalition get {demo.local} -c oracle --stream EUR/USD
    coalition atlas list {demo.local}
    coalition almanac tail {demo.local}

Ctrl-C stops it.""", flush=True)
    try:
        demo.up.process.wait()
    except KeyboardInterrupt:
        pass


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--integrator", metavar="FILE", help="also run this build of examples/integrator.c")
    parser.add_argument("--dishonest", metavar="FILE", help="also run a host with this build of test/dishonest")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="coalition-demo-") as directory:
        demo = Demo(directory, options.integrator, options.dishonest and os.path.abspath(options.dishonest))
        try:
            demo.play()
            if sys.stdout.isatty():
                stay(demo)
            demo.stop()
        except (AssertionError, subprocess.TimeoutExpired, OSError, KeyError, ValueError) as e:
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
