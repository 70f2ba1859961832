/**
 * Asks the simulator three questions about packages: whether the address leaves a dead service, whether the last server
 * serves, and whether an operator can move it. The answers depend on which simulated kernel answers for the address.
 */

import { parseFault } from '../../../drivers/scenario/scenario.js';
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import type { Package } from '../../base/cluster.js';
import type { Ms } from '../../base/time.js';
import { preferredNode } from '../../core/placement/candidates/priorities.js';
import { floatingAddressesOfPackage } from '../../core/takeover/floating/floating-address.js';
import { maxHealthCheckDetectionMs, reproduceClusterState } from './reproduce-state.js';
import { buildWhatIfScenario, createSimulator } from './simulation-run.js';
import type { WhatIfSituation } from './situation.js';
import { toLabFaults } from './user-faults.js';

/** A package with a virtual IP and several nodes, and how its checks behave. Checks are numbered from 1. */
export interface QuestionedPackage {
  pkg: Package;
  /** The checks that fail when the service dies. */
  serviceChecks: number[];
  /** The checks that pass on a node only while it is the active one. */
  activeOnlyChecks: { node: string; nth: number }[];
  /** The checks that fail on a node while the node `needs` is off. */
  remoteChecks: { node: string; nth: number; needs: string }[];
}

export interface DeadServiceResult {
  from: string;
  /** The node that has the address in the end. It is `from` if the address stays. */
  to: string | null;
}

export interface LastServerResult {
  last: string;
  /** The servers that lost power, in that order. */
  off: string[];
  serves: boolean;
  hasQuorum: boolean;
}

export interface MoveResult {
  /** The nodes to which the package was moved, one after another. */
  reached: string[];
  refused: { to: string; text: string } | null;
}

/** An answer is missing if the package did not start, or if the simulation ended early. */
export interface PackageResults {
  deadService?: DeadServiceResult;
  lastServer?: LastServerResult;
  move?: MoveResult;
}

const STEP_MS: Ms = 100;
/** The coordinator adjusts the voters about two seconds after a node has gone offline. */
const VOTERS_CHANGE_MS: Ms = 4000;

/**
 * Fills in `results`, which is keyed by package name. `onProgress` is called frequently. An exception from it ends the
 * simulation, and leaves the results that are complete.
 */
export async function askQuestions(
  situation: WhatIfSituation,
  packages: readonly QuestionedPackage[],
  results: Map<string, PackageResults>,
  onProgress: () => void,
): Promise<void> {
  const record = ({ pkg }: QuestionedPackage, found: PackageResults): void =>
    void results.set(pkg.name, { ...results.get(pkg.name), ...found });
  const inNewCluster = async (ask: (trial: Trial) => Promise<void>): Promise<void> => {
    const trial = new Trial(situation, packages, createSimulator(1, onProgress));
    try {
      await trial.start();
      await ask(trial);
    } finally {
      await trial.lab.destroy();
    }
  };
  const servers = [...new Set(packages.flatMap(({ pkg }) => pkg.nodes))];
  const lastOf = ({ pkg }: QuestionedPackage): string => pkg.nodes.findLast((node) => node !== preferredNode(pkg))!;
  for (const last of new Set(packages.map(lastOf))) {
    await inNewCluster(async (trial) => {
      const asked = trial.running().filter((it) => lastOf(it) === last);
      const off = servers.filter((node) => node !== last);
      const hasQuorum = await leaveLastServer(trial, asked, off, last);
      for (const it of asked) record(it, { lastServer: { last, off, serves: trial.ownerOf(it) === last, hasQuorum } });
    });
  }
  await inNewCluster(async (trial) => {
    for (const it of trial.running()) record(it, { move: await moveToEachNode(trial, it) });
  });
  if (packages.some(({ serviceChecks }) => serviceChecks.length > 0)) {
    await inNewCluster(async (trial) => {
      for (const [it, deadService] of await killServices(trial)) record(it, { deadService });
    });
  }
}

/** Cuts the power of the other servers one after another, and returns whether the last one has a quorum. */
async function leaveLastServer(
  trial: Trial,
  asked: readonly QuestionedPackage[],
  off: readonly string[],
  last: string,
): Promise<boolean> {
  const { cluster } = trial.situation;
  const checksMs = asked.some(({ remoteChecks }) => remoteChecks.length > 0) ? maxHealthCheckDetectionMs(cluster) : 0;
  for (const node of off) {
    await trial.powerOff(node);
    // A node that is about to lose its lease, or to fail a check, still answers for a while.
    await trial.runFor(2 * cluster.timing.nodeTimeoutMs + Math.max(VOTERS_CHANGE_MS, checksMs));
  }
  await trial.runUntil(() => asked.every((it) => trial.ownerOf(it) === last));
  return (await trial.lab.status(last))?.membership?.quorum === true;
}

async function moveToEachNode(trial: Trial, questioned: QuestionedPackage): Promise<MoveResult> {
  const { name, nodes } = questioned.pkg;
  const from = trial.ownerOf(questioned)!;
  const reached: string[] = [];
  for (const to of nodes.filter((node) => node !== from)) {
    const { code, stderr } = await trial.lab.runCommand(from, ['package', 'move', name, '--to', to]);
    if (code === 0) await trial.runUntil(() => trial.ownerOf(questioned) === to);
    if (code !== 0 || trial.ownerOf(questioned) !== to) return { reached, refused: { to, text: stderr.trim() } };
    reached.push(to);
  }
  return { reached, refused: null };
}

async function killServices(trial: Trial): Promise<Map<QuestionedPackage, DeadServiceResult>> {
  const asked = trial.running().filter(({ serviceChecks }) => serviceChecks.length > 0);
  const results = new Map(asked.map((it) => [it, { from: trial.ownerOf(it)!, to: trial.ownerOf(it) }]));
  for (const [it, { from }] of results) for (const nth of it.serviceChecks) trial.failCheck(it, from, nth);
  const hasLeft = ({ from, to }: DeadServiceResult): boolean => to !== null && to !== from;
  await trial.runUntil(() => {
    for (const [it, result] of results) if (!hasLeft(result)) result.to = trial.ownerOf(it);
    return [...results.values()].every(hasLeft);
  });
  return results;
}

/** A simulated cluster in which the services behave as the questioned packages describe. */
class Trial {
  readonly situation: WhatIfSituation;
  readonly lab: SimulatorLab;
  readonly #packages: readonly QuestionedPackage[];
  /** The checks that fail for good, each as `PACKAGE NODE NUMBER`. */
  readonly #failed = new Set<string>();

  constructor(situation: WhatIfSituation, packages: readonly QuestionedPackage[], lab: SimulatorLab) {
    this.situation = situation;
    this.#packages = packages;
    this.lab = lab;
  }

  async start(): Promise<void> {
    await this.lab.build(buildWhatIfScenario(this.situation, []).scenario);
    for (const it of this.#packages) this.#activate(it, preferredNode(it.pkg));
    for (const { name } of this.situation.cluster.nodes) await this.lab.startDaemon(name);
    await reproduceClusterState(this.lab, this.situation);
  }

  running(): QuestionedPackage[] {
    return this.#packages.filter((it) => this.ownerOf(it) !== null);
  }

  ownerOf({ pkg }: QuestionedPackage): string | null {
    return this.lab.currentOwner(floatingAddressesOfPackage(this.situation.cluster, pkg.name)[0]!.id);
  }

  failCheck({ pkg }: QuestionedPackage, node: string, nth: number): void {
    this.#failed.add(`${pkg.name} ${node} ${nth}`);
    this.lab.network.hosts.get(node)!.setService(pkg.name, false, nth);
  }

  async powerOff(off: string): Promise<void> {
    const faults = toLabFaults(this.situation, this.lab.scenario.topology, `power-off ${off}`).map(parseFault);
    // Several nodes can host the arbiter, which fails only once.
    for (const fault of faults) {
      this.lab.forget(fault);
      await this.lab.injectFault(fault);
    }
    for (const it of this.#packages) {
      for (const { node, nth, needs } of it.remoteChecks) if (needs === off) this.failCheck(it, node, nth);
    }
  }

  /** Runs until the condition holds, or for as long as any failover can take. */
  async runUntil(isDone: () => boolean): Promise<void> {
    const { cluster } = this.situation;
    await this.runFor(maxHealthCheckDetectionMs(cluster) + 3 * cluster.timing.nodeTimeoutMs, isDone);
  }

  async runFor(ms: Ms, isDone = (): boolean => false): Promise<void> {
    const end = this.lab.now() + ms;
    while (!isDone() && this.lab.now() < end) {
      await this.lab.runUntil(this.lab.now() + STEP_MS);
      for (const it of this.#packages) this.#activate(it, this.ownerOf(it));
    }
  }

  /** Does what the package's hooks do, which start the service on the active node and stop it on the others. */
  #activate({ pkg, activeOnlyChecks }: QuestionedPackage, active: string | null): void {
    for (const { node, nth } of activeOnlyChecks) {
      const isOn = node === active && !this.#failed.has(`${pkg.name} ${node} ${nth}`);
      this.lab.network.hosts.get(node)!.setService(pkg.name, isOn, nth);
    }
  }
}
