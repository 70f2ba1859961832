/** Outages of the package web, with what `baton status` must say about each. They run in the simulator and on the kernel. */

import { expect } from 'vitest';
import type { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { parseFault, type Scenario } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { consoleScenario } from '../../companion/console/network.js';

export const NODES = ['alpha', 'beta', 'gamma'];
export const VIRTUAL_IP = '10.77.0.100';
export const ADDRESS = { address: VIRTUAL_IP, net: 'public' };
const PROGRAM = { exec: { start: ['/lab/program', 'start'], stop: ['/lab/program', 'halt'] } };
export const WITH_PROGRAM = { exclusive: false, resources: [PROGRAM, ADDRESS] };
const HTTP_CHECKS = [{ http: 'http://127.0.0.1:8080/' }];
export const EXCLUSIVE = { ...WITH_PROGRAM, exclusive: true };

export interface Outage {
  title: string;
  web?: object;
  /** Each step is a fault, `heal FAULT`, `wait SECONDS`, or `NODE: ARGUMENTS` for a baton command. */
  steps: string[];
  /** The node whose status is read. The default is beta. */
  on?: string;
  /** What the first line must say. */
  cause: RegExp;
  /** The first command in the output. It is absent if no command can help. */
  command?: string;
  condition?: RegExp;
  /** The steps that make the condition true. */
  repair?: string[];
}

const failingStarts = (code: number): string[] => ['alpha', 'beta'].map((it) => `program-fail ${it} web start ${code}`);
const healed = (faults: string[]): string[] => faults.map((fault) => `heal ${fault}`);
const unplugged = (node: string): string[] => [`cut ${node}.eth1`, `cut ${node}.eth0`];

export const OUTAGES: Outage[] = [
  {
    title: 'the active node is dead and the standby is halted',
    steps: ['beta: node halt beta', 'power-off alpha'],
    cause: /alpha is offline.*took beta out of service/,
    command: 'baton node run beta',
    condition: /^First try to bring alpha back online\. .* a script took beta .* Only if that reason no longer applies/,
  },
  {
    title: 'the program fails on all nodes',
    web: WITH_PROGRAM,
    steps: [...failingStarts(2), 'beta: package move web', 'wait 16'],
    cause: /program has failed on alpha and beta/,
    command: 'baton package reset-failed web',
    condition: /fixed the program/,
    repair: healed(failingStarts(2)),
  },
  {
    title: 'a failure has disabled the package',
    web: WITH_PROGRAM,
    steps: [...failingStarts(1), 'beta: package move web'],
    cause: /forbids a retry, so baton disabled the package/,
    command: 'baton package reset-failed web',
    condition: /fixed the program/,
    repair: healed(failingStarts(1)),
  },
  {
    title: 'stopAfterMoves is reached',
    web: { stopAfterMoves: 1 },
    steps: [...unplugged('alpha'), 'wait 4', ...healed(unplugged('alpha')), 'wait 2', 'power-off beta'],
    on: 'alpha',
    cause: /beta is offline.*stopAfterMoves/,
    command: 'baton package reset-failed web',
  },
  {
    title: 'failover is manual and the node is dead',
    web: { failover: 'manual' },
    steps: ['power-off alpha'],
    cause: /alpha is offline.*failover: manual/,
    command: 'baton package start web',
  },
  {
    title: 'failover is manual and the node is unplugged',
    web: { failover: 'manual' },
    steps: unplugged('alpha'),
    cause: /eth0 and eth1 on alpha are down.*failover: manual/,
    command: 'baton package move web',
  },
  {
    title: 'the package is disabled and its node is dead',
    steps: ['beta: package disable web', 'power-off alpha'],
    cause: /disabled/,
    command: 'baton package enable web',
  },
  {
    title: 'the standby is locked',
    steps: ['beta: node lock beta --reason stale', 'power-off alpha'],
    cause: /alpha is offline.*beta is locked/,
    command: 'baton node unlock beta',
    condition:
      /^First try to bring alpha back online\. Node beta is locked by .* \(stale\)\. Only if that reason no longer/,
  },
  {
    title: 'the package is stopped and locked',
    steps: ['beta: package halt web', 'beta: package lock web'],
    cause: /an operator stopped/,
    command: 'baton package unlock web && baton package start web',
  },
  {
    title: 'the cluster is stopped',
    steps: ['beta: cluster halt'],
    cause: /an operator stopped the cluster/,
    command: 'baton cluster run',
  },
  {
    title: 'storage waits for manual fencing',
    web: EXCLUSIVE,
    steps: ['power-off alpha'],
    on: 'gamma',
    cause: /alpha is offline.*shared storage/,
    command: 'baton node fenced alpha',
    condition: /^Only if you are certain that alpha is powered off/,
  },
  {
    title: 'a stop was unclean',
    web: EXCLUSIVE,
    steps: ['program-fail alpha web halt 2', 'beta: package move web'],
    on: 'alpha',
    cause: /did not stop completely on alpha/,
    command: 'baton package clear web',
    condition: /^Only if you are certain/,
  },
  {
    title: 'the node dies in maintenance mode',
    steps: ['beta: cluster halt --keep-packages', 'power-off alpha'],
    cause: /maintenance mode.*alpha/,
    command: 'baton node fenced alpha && baton cluster run',
    condition: /^Only if you are certain that alpha is powered off/,
  },
  {
    title: 'the quorum is lost',
    steps: ['power-off gamma', 'power-off alpha'],
    cause: /no quorum, because alpha is offline and gamma is offline/,
    command: 'baton cluster run --force',
    condition: /^Only if you are certain that alpha and gamma are powered off/,
  },
  {
    title: 'the standby interface is locked',
    web: { nodes: ['alpha'] },
    steps: ['alpha: link lock eth1', 'cut alpha.eth0'],
    on: 'alpha',
    cause: /eth0 on alpha is down \(no carrier\); eth1 on alpha is locked/,
    command: 'baton link unlock eth1',
  },
  {
    title: 'an interface is administratively down',
    web: { nodes: ['alpha'] },
    steps: ['cut alpha.eth1', 'admin-down alpha.eth0'],
    cause: /eth0 on alpha is down \(admin down\)/,
    command: 'ip link set eth0 up',
  },
  {
    title: 'a package with programs is unreachable',
    web: { ...WITH_PROGRAM, checks: HTTP_CHECKS },
    steps: ['wait 3', 'block-service alpha', 'wait 6'],
    cause: /DOWN: .*10\.77\.0\.100/,
    command: 'baton package move web',
  },
  {
    title: 'the package is unreachable on every node',
    web: { checks: HTTP_CHECKS },
    steps: ['wait 3', 'block-service beta', 'block-service alpha', 'wait 20'],
    cause: /DOWN: .*10\.77\.0\.100.*baton has stopped trying/,
    command: 'baton package reset-failed web',
    condition: /another node can serve/,
    repair: ['heal block-service alpha'],
  },
  {
    title: 'both nodes are unplugged',
    steps: [...unplugged('beta'), ...unplugged('alpha')],
    cause: /eth0 and eth1 on alpha are down \(no carrier\)/,
  },
  {
    title: 'the only node is dead',
    web: { nodes: ['alpha'] },
    steps: ['power-off alpha'],
    cause: /alpha is offline; no other node is allowed/,
  },
  {
    title: 'the halted standby is unplugged too',
    steps: ['beta: node halt beta', ...unplugged('beta'), 'power-off alpha'],
    cause: /alpha is offline.*eth1 on beta are down/,
  },
  {
    title: 'the node that is asked has lost every cable',
    web: { nodes: ['alpha'] },
    steps: [...unplugged('alpha'), 'cut alpha.hb0'],
    on: 'alpha',
    cause: /hb0 on alpha are down \(no carrier\), so alpha has no quorum/,
  },
];

export function outageScenario(web: object = {}, others: object = {}): Scenario {
  const scenario = consoleScenario(NODES, {
    packages: { web: { nodes: ['alpha', 'beta'], resources: [ADDRESS], ...web }, ...others },
  });
  scenario.topology.clients['client']!.probes = [VIRTUAL_IP];
  return scenario;
}

export async function takeSteps(lab: SimulatorLab | NamespacesLab, steps: readonly string[] = []): Promise<void> {
  for (const step of steps) {
    const [first = '', ...rest] = step.split(' ');
    if (first === 'wait') {
      await lab.runUntil(lab.now() + 1000 * Number(rest[0]));
    } else if (first === 'heal') {
      await lab.clearFault(parseFault(rest.join(' ')));
    } else if (!first.endsWith(':')) {
      await lab.injectFault(parseFault(step));
    } else {
      const { code, stderr } = await lab.runCommand(first.slice(0, -1), rest);
      // The moves in these steps are meant to fail.
      if (rest[1] !== 'move') expect(code, stderr).toBe(0);
    }
  }
}

/** Finds the first command in the output as a reader would, with the node and the condition that precede it. */
export function firstCommand(output: string): { command: string; node: string | undefined; condition: string } {
  const [, before = '', quoted, plain] =
    /^(.*?)(?:`([^`]+)`|: ((?:baton|systemctl|ip) (?!is ).*)$)/m.exec(output) ?? [];
  return {
    command: quoted ?? plain ?? '',
    node: /un on (\S+)$/.exec(before)?.[1],
    condition: before.replace(/^ *What to do: /, ''),
  };
}

export function expectAdvice(output: string, { cause, command, condition }: Outage): void {
  expect(output.split('\n')[0], output).toMatch(cause);
  if (command === undefined) expect(firstCommand(output).command, output).toMatch(/^$|^baton why /);
  else expect(firstCommand(output).command, output).toBe(command);
  if (condition) expect(firstCommand(output).condition).toMatch(condition);
  for (const line of output.split('\n').filter((it) => /node fenced|--force|package clear/.test(it))) {
    expect(line).toMatch(/if you are certain/i);
  }
}
