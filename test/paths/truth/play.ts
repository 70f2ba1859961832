/** Plays a history in the simulator, with a notifier and a link history on each host, and collects all that they say. */

import { join } from 'node:path';
import { parseFault } from '../../../drivers/scenario/fault.js';
import { scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import type { Daemon } from '../../../drivers/simulator/daemon/daemon.js';
import { locatePastFaults, pastFaultText, type PastFault } from '../../../src/cli/output/past-faults.js';
import { verdictWithoutProblems } from '../../../src/cli/output/verdict-text.js';
import { HOUR_MS, type LinkHistory } from '../../../src/client/link-history.js';
import type { NotificationMessage } from '../../../src/companion/notify/message.js';
import { Notifier } from '../../../src/companion/notify/notifier.js';
import type { Outbox } from '../../../src/companion/notify/outbox.js';
import { emptySingleEventState } from '../../../src/companion/notify/single-events.js';
import type { JournalLine } from '../../../src/core/reporting/daemon-status.js';
import type { LinkFaultStatus } from '../../../src/core/reporting/link-status.js';
import { LinkHistoryLog } from '../../../src/daemon/link-history/history-log.js';
import { SAMPLE_EACH_MS } from '../../../src/daemon/link-history/sampler.js';
import { diagnose, type Problem } from '../../../src/render/diagnosis/diagnose.js';
import { pathKey } from '../../../src/render/measured-paths.js';
import { summarizeFaults } from '../../../src/render/text/fault-summary.js';
import { withCurrentVersions } from '../../companion/notify/current-versions.js';
import { parseReceivers } from '../../companion/notify/samples.js';
import { directoryForTest } from '../../kit/scoped-directory.js';
import { startLab } from '../../kit/simulator.js';
import { hostsOf, ROUTER, type History, type MonitorFault, type Site } from './faults.js';

const EPOCH_MS = Date.parse('2030-01-07T12:00:00Z');
const START_S = 22;
const NODE_TIMEOUT_MS = 3100;
const ROUTER_ADDRESS = '10.77.0.254';
const RECEIVERS = parseReceivers('{ exec: [/bin/true], group: false }', '{ exec: [/bin/true], group: true }').map(
  (it) => ({ ...it, name: it.group ? 'person' : 'program' }),
);

/** All times are seconds since the start. */
export type InjectedFault = MonitorFault & { from: number; until: number };
export type SentMessage = NotificationMessage & { at: number; from: string; to: string };

export interface StatusReading {
  at: number;
  host: string;
  /** It is null if there are problems. */
  verdict: { isHealthy: boolean; text: string } | null;
  problems: Problem[];
  faults: LinkFaultStatus[];
  /** The sentences below the matrix. */
  summary: string;
}

export interface Statements {
  site: Site;
  injected: InjectedFault[];
  end: number;
  messages: SentMessage[];
  /** The status of each host at the end of each step. */
  statuses: StatusReading[];
  pastFaults: (PastFault & { host: string; text: string })[];
  histories: Map<string, LinkHistory>;
}

function scenarioOf(site: Site): Scenario {
  const hosts = hostsOf(site);
  const byHost = (describe: (i: number) => object): object =>
    Object.fromEntries(hosts.map((host, i) => [host, describe(i)]));
  const nics = Map.groupBy(
    hosts.map((host) => `${host}.eth0`),
    (_, i) => site.switches[i]!,
  );
  const parsed = scenarioSchema.parse({
    title: 'a link monitor',
    topology: {
      switches: [...nics.keys()].sort(),
      trunks: site.trunks,
      nodes: byHost((i) => ({ eth0: site.switches[i] })),
      clients: { [ROUTER]: { switch: 'a', addresses: [`${ROUTER_ADDRESS}/24`] } },
    },
    cluster: {
      timing: { nodeTimeout: `${NODE_TIMEOUT_MS}ms`, heartbeat: '400ms', poll: '400ms', carrierPoll: '200ms' },
      nets: { net1: { heartbeat: 'public', ...(!site.lacksRouter && { targets: [ROUTER_ADDRESS] }) } },
      nodes: byHost((i) => ({ net1: { primary: 'eth0', address: `10.77.0.${i + 1}/24` } })),
      ...(site.namesSwitches && { switches: Object.fromEntries(nics) }),
    },
    steps: [],
    until: '60m',
  });
  return { ...parsed, name: 'monitor' };
}

/** The programs beside one host's state machine. Like the real ones, they keep only their files when batond restarts. */
class Observer {
  readonly lines: JournalLine[] = [];
  boots = 0;
  history: LinkHistoryLog;
  readonly #host: string;
  readonly #stateDir: string;
  #stored: ConstructorParameters<typeof Notifier>[0];
  #notifier: Notifier | undefined;
  #run: Daemon['node'] = null;
  #sampledAt = EPOCH_MS;

  constructor(host: string, stateDir: string) {
    this.#host = host;
    this.#stateDir = stateDir;
    this.history = new LinkHistoryLog(stateDir);
    const outboxes = RECEIVERS.map(({ name }): [string, Outbox] => [
      name,
      { sending: null, waiting: [], dropped: 0, sentAt: {}, trouble: null },
    ]);
    this.#stored = { book: emptySingleEventState(), outboxes: Object.fromEntries(outboxes) };
  }

  async observe(daemon: Daemon, at: number): Promise<SentMessage[]> {
    const wallMs = EPOCH_MS + 1000 * at;
    if (daemon.node !== this.#run) await this.#restart(daemon);
    if (wallMs % SAMPLE_EACH_MS === 0) await this.history.add(daemon.pathTable()!, (this.#sampledAt = wallMs));
    if (at % 2 === 1 && this.lines.length === 0) return [];
    const status = withCurrentVersions(structuredClone(daemon.status()!));
    const sent = this.#notifier!.update(this.lines.splice(0), status, wallMs);
    return Object.entries(sent).flatMap(([to, messages]) =>
      messages.map((it) => ({ ...it, at, from: this.#host, to })),
    );
  }

  async #restart({ node }: Daemon): Promise<void> {
    this.#run = node;
    this.#stored = JSON.parse(JSON.stringify(this.#stored)) as ConstructorParameters<typeof Notifier>[0];
    const origin = { cluster: 'lab', sender: this.#host };
    const options = { origin, receivers: RECEIVERS, nodeTimeoutMs: NODE_TIMEOUT_MS, boot: String(this.boots) };
    this.#notifier = new Notifier(this.#stored, options);
    await this.history.close(this.#sampledAt);
    this.history = new LinkHistoryLog(this.#stateDir);
  }
}

function readStatus(daemon: Daemon, at: number): StatusReading {
  const status = structuredClone(daemon.status()!);
  const problems = diagnose(status);
  const verdict = problems.length === 0 ? verdictWithoutProblems(status) : null;
  const summary = summarizeFaults(status).map(({ text }) => text);
  return {
    at,
    host: status.node,
    verdict,
    problems,
    faults: status.nets[0]!.quality.faults,
    summary: summary.join(' '),
  };
}

function readPastFaults(host: string, history: LinkHistory): Statements['pastFaults'] {
  return locatePastFaults(history).flatMap((fault) => {
    const { points } = history.paths.find((path) => pathKey(path) === pathKey(fault.paths[0]!))!;
    const text = pastFaultText(fault, points, history.until);
    const [start, end] = [(fault.start - EPOCH_MS) / 1000, (fault.end - EPOCH_MS) / 1000];
    return text === null ? [] : { ...fault, start, end, host, text };
  });
}

export async function play({ site, steps }: History, seed = 1): Promise<Statements> {
  const folder = directoryForTest('monitor');
  const observers = new Map(hostsOf(site).map((host) => [host, new Observer(host, join(folder, host))]));
  const said: Statements = {
    site,
    injected: [],
    end: 0,
    messages: [],
    statuses: [],
    pastFaults: [],
    histories: new Map(),
  };
  const lab = await startLab(scenarioOf(site), {
    seed,
    stepped(node, _input, actions) {
      const time = (): string => new Date(EPOCH_MS + 1000 * said.end).toISOString();
      for (const it of actions) {
        if (it.kind === 'journal') observers.get(node)!.lines.push({ ...it.entry, node, time: time() });
      }
    },
  });
  const running = (): [string, Daemon][] => [...lab.network.daemons].filter(([, daemon]) => daemon.awake);
  const runFor = async (seconds: number): Promise<void> => {
    for (let left = seconds; left > 0; left--) {
      await lab.runUntil(1000 * ++said.end);
      for (const [host, daemon] of running()) {
        said.messages.push(...(await observers.get(host)!.observe(daemon, said.end)));
      }
    }
    if (seconds > 0) said.statuses.push(...running().map(([, daemon]) => readStatus(daemon, said.end)));
  };
  await runFor(START_S);
  for (const step of steps) {
    if ('inject' in step) {
      await lab.injectFault(parseFault(step.inject.text));
      said.injected.push({ ...step.inject, from: said.end, until: said.end + (step.inject.lastsS ?? Infinity) });
    } else {
      await lab.clearFault(parseFault(step.repair.text));
      said.injected.findLast(({ text }) => text === step.repair.text)!.until = said.end;
      if (step.repair.kind === 'host') observers.get(step.repair.at)!.boots++;
    }
    await runFor(step.forS);
  }
  const endMs = EPOCH_MS + 1000 * said.end;
  for (const [host, { history }] of observers) {
    said.histories.set(host, await history.read({ spanMs: HOUR_MS, stepMs: 10_000 }, endMs));
    said.pastFaults.push(...readPastFaults(host, said.histories.get(host)!));
    await history.close(endMs);
  }
  return said;
}
