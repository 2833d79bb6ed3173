# Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
"""An operator who types `prodha setup --ssh`, does what it asks for, and loses the terminal at each of its steps."""
import re

import pages
from harness.results import require

HALFWAY = 6
# The lines with which a step begins, on this machine or on another one.
STEP = re.compile(r'^\S+: (\+ |Ready|waiting for the end|stopping nodeos)')


def command_of(page):
    section = (pages.DOCUMENTATION / page).read_text().split('## Run setup\n')[1]
    return re.search(r'^prodha setup (?:.*\\\n)*.*', section, re.M)[0]


def printed_commands(output):
    """By host, or None for the wallet."""
    found, host = {}, None
    for line in output.splitlines():
        if heading := re.match(r'On (\S+), |With the wallet', line):
            host = heading[1]
        elif command := re.fullmatch(r' +((?:for from in|cleos) .*?)(?: && \\)?', line):
            found.setdefault(host, []).append(command[1])
    return found


class Operator:
    def __init__(self, desk, machines, use_wallet=None):
        self.desk, self.machines, self.use_wallet = desk, {machine.host: machine for machine in machines}, use_wallet
        self.transcript, self.stops, self.kills = '', 0, []

    def obey(self, output):
        commands = printed_commands(output)
        require('setup stops only with commands for a firewall or the wallet', commands and not self.stops, output)
        self.stops += 1
        for host, lines in commands.items():
            for line in lines:
                if host:
                    self.machines[host].finish(self.machines[host].type(line))
                else:
                    self.use_wallet(line)

    def run(self, command, after_kill=None, may_fail=False):
        """Repeats the command until it succeeds, and returns its last output. With `after_kill`, each run is killed at the
        first step at which none has been, together with its ssh."""
        self.stops = 0
        while True:
            process, output, is_killed = self.desk.type(f'{command} --yes'), '', False
            for line in process.stdout:
                output += line
                step = re.sub(r'process \d+', '', line)
                if after_kill and STEP.match(line) and step not in self.kills:
                    self.kills.append(step)
                    self.desk.run('pkill -KILL -f "^(prodha setup .*--ssh|ssh[ :])"', must=False)
                    is_killed = True
                    break
            output += self.desk.finish(process, must=False)
            self.transcript += output
            print(output if not is_killed else f'killed at {self.kills[-1][:150].strip()}', flush=True)
            if is_killed:
                after_kill()
            elif process.returncode == HALFWAY and (printed_commands(output) or not may_fail):
                self.obey(output)
            else:
                require(f'setup exits with {process.returncode}', may_fail or process.returncode == 0, output)
                return output
