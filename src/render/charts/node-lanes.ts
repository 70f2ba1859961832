/**
 * Builds the chart rows (lanes) of one node from its event log: NICs, election role, lease, nftables rules, packages,
 * peers and alarms.
 */

import type { Ms } from '../../base/time.js';
import { nicStateLabel, nodeStateLabel } from '../events/states.js';
import type { PaletteColorName } from '../html/palette.js';
import { LaneSegmentBuilder, type TimelineLane, type LaneGroup } from './lane.js';
import type { DaemonDowntimePeriod, NodeLogEntry } from './node-history.js';
import type { ScenarioLayout } from './site-layout.js';

/** The neutral tone for a state that is neither good nor bad. */
const NEUTRAL = { tone: 'quiet' } as const;

export function buildNodeLaneGroup(
  layout: Pick<ScenarioLayout, 'nodes' | 'packages'>,
  node: ScenarioLayout['nodes'][number],
  journal: readonly NodeLogEntry[],
  away: readonly DaemonDowntimePeriod[],
  toneOf: (node: string) => PaletteColorName,
  endMs: Ms,
): LaneGroup {
  const lanes = new NodeLanes(layout, node, toneOf);
  const own = journal.filter((entry) => entry.node === node.name);
  const ends = away.filter(({ text }) => text !== 'daemon frozen').map(({ fromMs }) => fromMs);
  for (const entry of own) {
    while (ends[0] !== undefined && ends[0] <= entry.at) lanes.end(ends.shift()!);
    lanes.handleEvent(entry);
  }
  for (const at of ends) lanes.end(at);
  return {
    title: node.name,
    tone: toneOf(node.name),
    lanes: lanes.all(endMs),
    away: away.map(({ fromMs, toMs, text }) => ({ fromMs, toMs, text, tone: 'quiet' })),
  };
}

class NodeLanes {
  readonly #layout: Pick<ScenarioLayout, 'nodes' | 'packages'>;
  readonly #node: ScenarioLayout['nodes'][number];
  readonly #toneOf: (node: string) => PaletteColorName;
  /** Maps the label of each chart row to the builder of its bars, in display order. */
  readonly #tracks = new Map<string, LaneSegmentBuilder>();
  readonly #clusterViews: readonly string[];
  readonly #health = new Map<string, string>();
  /** Maps each address to the NIC that has it. */
  readonly #carried = new Map<string, string>();
  #role = 'follower';
  #coordinator: string | null = null;
  readonly #peers = new Map<string, { health: string; down: Set<string>; rerouted: boolean }>();
  readonly #alarms = new Map<string, string>();

  constructor(
    layout: Pick<ScenarioLayout, 'nodes' | 'packages'>,
    node: ScenarioLayout['nodes'][number],
    toneOf: (node: string) => PaletteColorName,
  ) {
    this.#layout = layout;
    this.#node = node;
    this.#toneOf = toneOf;
    for (const { name } of node.nics) this.#tracks.set(name, new LaneSegmentBuilder());
    const runs = layout.packages.map((one) => `runs ${one.name}`);
    const hears = layout.nodes.filter((other) => other.name !== node.name).map((other) => `view of ${other.name}`);
    this.#clusterViews = ['role', ...runs, ...hears];
    for (const label of ['role', 'lease', 'gate', ...runs, ...hears, 'alarms']) {
      this.#tracks.set(label, new LaneSegmentBuilder());
    }
  }

  all(endMs: Ms): TimelineLane[] {
    const lanes = [...this.#tracks].map(([label, track]) => {
      const nic = this.#node.nics.find(({ name }) => name === label);
      const words = nic ? [nic.net, nic.role].filter((word) => word !== null) : [];
      return {
        label: [label, ...words.slice(1)].join(', '),
        ...(nic && { detail: [`interface ${label} of ${this.#node.name}`, ...words].join(', ') }),
        segments: track.segments(endMs),
        ...(!nic && this.#clusterViews.includes(label) && { isClusterView: true }),
        nic: nic !== undefined,
      };
    });
    return lanes.filter(({ nic, segments }) => nic || segments.length > 0).map(({ nic: _, ...lane }) => lane);
  }

  /** Ends all lanes and clears the tracked state when the daemon exits. */
  end(at: Ms): void {
    for (const track of this.#tracks.values()) track.set(at, null);
    for (const memory of [this.#health, this.#carried, this.#peers, this.#alarms]) memory.clear();
    [this.#role, this.#coordinator] = ['follower', null];
  }

  handleEvent(entry: NodeLogEntry): void {
    const { at } = entry;
    switch (entry.event) {
      case 'node-started':
        this.end(at);
        break;
      case 'nic-health':
        if (entry.nic !== undefined && entry.to !== undefined) this.#health.set(entry.nic, entry.to);
        break;
      case 'adopted':
      case 'switch-done':
        for (const address of addressesIn(entry)) this.#carried.set(address, (entry.to ?? entry.nic)!);
        break;
      case 'announced':
        if (entry.nic !== undefined && entry.address !== undefined) this.#carried.set(entry.address, entry.nic);
        break;
      case 'role':
        this.#role = entry.to ?? 'follower';
        break;
      case 'coordinator':
        this.#coordinator = entry.to ?? null;
        break;
      case 'lease':
        this.#track('lease').set(
          at,
          entry.to === 'valid' ? { tone: 'good', text: 'valid' } : { ...NEUTRAL, text: 'none' },
        );
        break;
      case 'gate':
        if (entry.to !== undefined) {
          this.#track('gate').set(
            at,
            entry.to === 'open' ? { tone: 'good', text: 'open' } : { ...NEUTRAL, text: 'closed' },
          );
        }
        break;
      case 'package':
        this.#package(entry);
        break;
      case 'peer-health':
      case 'path':
      case 'rerouted':
        this.#peer(entry);
        break;
      case 'alarm-raised':
      case 'alarm-cleared':
        this.#alarm(entry);
        break;
      default:
        return;
    }
    this.#showNics(at);
    if (entry.event === 'role' || entry.event === 'coordinator') this.#showRole(entry);
  }

  #track(label: string): LaneSegmentBuilder {
    return this.#tracks.getOrInsertComputed(label, () => new LaneSegmentBuilder());
  }

  #showNics(at: Ms): void {
    for (const { name, role } of this.#node.nics) {
      const health = this.#health.get(name);
      if (health === undefined) continue;
      const carries = [...this.#carried].filter(([, nic]) => nic === name).map(([address]) => address);
      const verdict = health.split(' ')[0];
      const tone = verdict === 'down' ? 'bad' : /suspect|lossy|impaired|small-frames/.test(health) ? 'warn' : 'good';
      const state = nicStateLabel(health);
      const text =
        carries.length === 0 ? (health === 'up' && role === 'standby' ? 'up, standby' : state) : carries.join(', ');
      const shown = carries.length > 0 && verdict !== 'up' ? `${state}: ${text}` : text;
      const detail = carries.length === 0 ? state : `${state}, has the addresses ${carries.join(', ')}`;
      this.#track(name).set(at, { tone, text: shown, detail, thin: carries.length === 0 && tone === 'good' });
    }
  }

  #showRole({ at, evidence }: NodeLogEntry): void {
    const term = typeof evidence?.['term'] === 'number' ? `, term ${evidence['term']}` : '';
    const follows = this.#coordinator !== null && this.#coordinator !== this.#node.name;
    if (this.#role === 'coordinator') {
      this.#track('role').set(at, { tone: this.#toneOf(this.#node.name), text: `coordinator${term}` });
    } else if (this.#role !== 'follower') {
      this.#track('role').set(at, { tone: 'warn', text: `${this.#role}${term}` });
    } else {
      this.#track('role').set(at, {
        ...NEUTRAL,
        text: follows ? `follows ${this.#coordinator}${term}` : 'no coordinator',
      });
    }
  }

  #package(entry: NodeLogEntry): void {
    const name = entry.package ?? '';
    const label = `runs ${name}`;
    const { to: state, at } = entry;
    if (state === 'halted' || state === undefined) {
      this.#track(label).set(at, null);
      const floating = this.#layout.packages.find((one) => one.name === name)?.addresses ?? [];
      for (const address of floating) this.#carried.delete(address);
    } else if (state === 'running') {
      this.#track(label).set(at, {
        tone: this.#toneOf(this.#node.name),
        text: name,
        detail: `package ${name} is running on this node`,
      });
    } else {
      this.#track(label).set(at, {
        tone: state === 'failed' || state === 'unclean' ? 'bad' : 'warn',
        text: state,
        detail: `package ${name} is ${state}`,
      });
    }
  }

  #peer(entry: NodeLogEntry): void {
    const name = entry.peer ?? '';
    const peer = this.#peers.getOrInsertComputed(name, () => ({
      health: 'unheard',
      down: new Set<string>(),
      rerouted: false,
    }));
    if (entry.event === 'peer-health') {
      peer.health = entry.to ?? peer.health;
    } else if (entry.event === 'rerouted') {
      peer.rerouted = entry.to === 'public';
    } else if (entry.net !== undefined) {
      if (entry.to === 'down') peer.down.add(entry.net);
      else peer.down.delete(entry.net);
    }
    const { health, down, rerouted } = peer;
    const isDegraded = down.size > 0 || rerouted || health === 'suspect';
    const tone =
      health === 'lost'
        ? 'bad'
        : health === 'alive' && !isDegraded
          ? 'good'
          : health === 'alive' || health === 'suspect'
            ? 'warn'
            : 'quiet';
    const paths = health === 'lost' || health === 'left' ? [] : [...down].map((net) => `${net} down`);
    const text = [nodeStateLabel(health), ...(rerouted ? ['rerouted'] : []), ...paths].join(', ');
    this.#track(`view of ${name}`).set(entry.at, { tone, text });
  }

  #alarm(entry: NodeLogEntry): void {
    const key = [entry.cause, entry.net, entry.nic, entry.peer, entry.package]
      .filter((word) => word !== undefined)
      .join(' ');
    if (entry.event === 'alarm-raised') this.#alarms.set(key, entry.cause);
    else this.#alarms.delete(key);
    const alarms = [...new Set(this.#alarms.values())];
    this.#track('alarms').set(
      entry.at,
      alarms.length === 0
        ? null
        : { tone: 'bad', text: alarms.join(', '), alarms, detail: [...this.#alarms.keys()].join('; ') },
    );
  }
}

function addressesIn({ evidence }: NodeLogEntry): string[] {
  const all: unknown = evidence?.['addresses'];
  return Array.isArray(all) ? all.filter((one) => typeof one === 'string').map((one) => one.split('/')[0]!) : [];
}
