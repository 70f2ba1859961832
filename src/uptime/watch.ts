/**
 * Writes the journal's `service` lines. The stages journal what this node does; a report has to know what became of a package on the
 * other nodes too. So this looks at the machine after each step, beside it and without a say in anything.
 */
import type { Action } from '../action.js';
import type { Package } from '../config/cluster.js';
import { nodeOfMac } from '../health/monitor.js';
import { tellsOfNics, type Input, type Ms } from '../input.js';
import { showVersion } from '../membership/document.js';
import { coordinator, reasonsOf } from '../membership/member.js';
import type { Node } from '../node.js';
import { Mendings, type Mended } from './mending.js';
import { isOut, type Phase, type ServiceEntry, type ServiceEvidence } from './service.js';
import * as sight from './sight.js';

/** An election is over within so many nodeTimeouts. A node that has no coordinator for longer may be the one that is cut off. */
const ELECTION_TIMEOUTS = 5;

interface Track {
  one: Package;
  phase: Phase;
  since: Ms;
  /** Who serves it, or did so last. */
  server: sight.Server | null;
  /** The last moment at which that node was known to serve. */
  sureAt: Ms;
  /** The document says that it is to let go. */
  isLeaving: boolean;
  isUnheard: boolean;
  /** The first announcement of one of its addresses by another node than `server`. */
  announced: { node: string; at: Ms } | null;
}

const isMoving = (track: Track): boolean => track.announced === null && (track.isLeaving || isOut(track.phase));

export class ServiceWatch {
  readonly #node: Node;
  readonly #mendings = new Mendings();
  readonly #told: ServiceEntry[] = [];
  #packages: readonly Package[] = [];
  #tracks: Track[] = [];
  #aloneSince: Ms | null = null;
  #now: Ms = 0;

  constructor(node: Node) {
    this.#node = node;
  }

  /** After each step, with its input and actions. Mostly there is nothing to tell. */
  look(now: Ms, input: Input, actions: readonly Action[]): ServiceEntry[] {
    const { cluster, state } = this.#node;
    this.#now = now;
    if (cluster.packages !== this.#packages) this.#followFile(cluster.packages);
    // A node that stood still for so long has missed what the others did.
    if (input.kind === 'stalled' && input.forMs >= cluster.timing.nodeTimeoutMs / 2)
      for (const track of this.#tracks) this.#tell(track, 'unknown', 'own-stall', now - input.forMs);
    if (input.kind === 'frame-received' && this.#tracks.some(isMoving)) this.#hear(input.bytes);
    for (const action of actions) {
      const mended = action.kind === 'journal' ? this.#mendings.read(action.entry) : null;
      if (mended !== null) this.#tellMended(mended);
    }
    if (!tellsOfNics(input)) {
      this.#aloneSince = coordinator(state.membership) === null ? (this.#aloneSince ?? now) : null;
      for (const track of this.#tracks) this.#follow(track);
    }
    return this.#told.splice(0);
  }

  #followFile(packages: readonly Package[]): void {
    const before = new Map(this.#tracks.map((track) => [track.one.name, track]));
    const blank = { server: null, sureAt: 0, isLeaving: false, isUnheard: false, announced: null };
    this.#packages = packages;
    this.#tracks = packages.map((one) => ({
      ...(before.get(one.name) ?? { ...blank, phase: 'unknown', since: this.#now }),
      one,
    }));
    for (const { name } of packages) before.delete(name);
    for (const gone of before.values()) this.#tell(gone, 'halted', 'new-file', this.#now);
  }

  /** Clients follow the announcement, while the new holder's heartbeat may come much later. */
  #hear(frame: Uint8Array): void {
    const heard = sight.announcementIn(frame);
    const node = heard && nodeOfMac(this.#node.state.health, heard.mac);
    if (!heard || !node) return;
    for (const track of this.#tracks.filter(isMoving)) {
      const isOurs = track.one.resources.some((it) => it.kind === 'address' && it.address.address === heard.address);
      if (isOurs && node !== track.server?.node) track.announced = { node, at: this.#now };
    }
  }

  #follow(track: Track): void {
    const server = sight.serverOf(this.#node, track.one.name);
    if (track.phase === 'served' && server?.node !== track.server?.node) this.#endService(track);
    if (server === null) return this.#followUnserved(track);
    if (track.phase !== 'served' || !sight.isSameEpoch(server.epoch, track.server?.epoch))
      this.#beginService(track, server);
    const placement = sight.placementOf(this.#node, track.one.name);
    const isLeaving = placement?.node !== server.node || placement.state === 'halt';
    const heard = this.#node.state.health.peers[server.node];
    if (heard === undefined || (isLeaving && !track.isLeaving && heard.health === 'alive')) track.sureAt = this.#now;
    else track.sureAt = Math.max(track.sureAt, heard.heardAt);
    track.isLeaving = isLeaving;
  }

  #beginService(track: Track, server: sight.Server): void {
    const announcedAt = track.announced?.node === server.node ? track.announced.at : null;
    const isExact = announcedAt !== null || server.node === this.#node.options.node;
    const { cause, text } = this.#reason(track, server.node !== track.server?.node);
    Object.assign(track, { server, sureAt: this.#now, isLeaving: false, isUnheard: false });
    this.#tell(track, 'served', cause, announcedAt ?? this.#now, {
      epoch: showVersion(server.epoch),
      ...(!isExact && { byBeat: true }),
      ...(text && { text }),
    });
  }

  #endService(track: Track): void {
    const { name } = track.one;
    const { node } = track.server!;
    const said = sight.jobOn(this.#node, node, name)?.state;
    const peer = this.#node.state.membership.peers[node];
    const hasSaidSo = said === 'halting' || said === 'suspended' || sight.uselessness(this.#node, name) !== undefined;
    const isAsked = track.isLeaving || sight.placementOf(this.#node, name)?.node !== node;
    track.isUnheard = peer !== undefined && (peer.health !== 'alive' || !(hasSaidSo || isAsked));
    const at = peer !== undefined && (track.isUnheard || track.isLeaving) ? track.sureAt : this.#now;
    const phase = sight.unservedPhase(this.#node, track.one, track.server);
    this.#tellUnserved(track, phase === 'starting' ? 'halting' : phase, at);
  }

  #followUnserved(track: Track): void {
    const { name } = track.one;
    const aloneSince = this.#aloneSince ?? Infinity;
    if (this.#now - aloneSince > ELECTION_TIMEOUTS * this.#node.cluster.timing.nodeTimeoutMs) {
      if (track.phase !== 'unknown') this.#tell(track, 'unknown', 'no-quorum', Math.max(aloneSince, track.since));
      return;
    }
    const phase = sight.unservedPhase(this.#node, track.one, track.server);
    const placement = sight.placementOf(this.#node, name);
    const isRestarting = this.#node.state.membership.record.document?.restarts?.[placement?.node ?? ''] !== undefined;
    const isSurelyDown = sight.downAlarm(this.#node, name) !== undefined && !isRestarting;
    // A package that starts after a halt, or is adopted by a daemon that has just begun, has no outage until an alarm says so.
    if (isOut(phase) && !isOut(track.phase) && !isSurelyDown) return;
    // The alarm of a restart lasts until the daemon that is back has adopted the package.
    const isGone = isSurelyDown && sight.jobOn(this.#node, placement?.node ?? '', name) === undefined;
    const isUnheard = track.isUnheard && !isGone && sight.isSameEpoch(placement?.epoch, track.server?.epoch);
    if (phase === track.phase && isUnheard === track.isUnheard) return;
    track.isUnheard = isUnheard;
    this.#tellUnserved(track, phase, this.#now);
  }

  #tellUnserved(track: Track, phase: Phase, at: Ms): void {
    const { cause, text } = this.#whyUnserved(track, phase);
    this.#tell(track, phase, cause, at, { ...(track.isUnheard && { unheard: true }), ...(text && { text }) });
  }

  #whyUnserved(track: Track, phase: Phase): { cause: string; text?: string } {
    if (phase === 'unknown') return { cause: 'kept' };
    if (phase === 'halted') return { cause: 'operator' };
    if (track.isUnheard) return { cause: 'unheard', text: `${track.server?.node} was not heard` };
    const { name } = track.one;
    const alarm = sight.downAlarm(this.#node, name);
    if (alarm !== undefined) return { cause: alarm.what, text: alarm.text };
    const placement = sight.placementOf(this.#node, name);
    const isDecided = placement?.state === 'halt' || !sight.isSameEpoch(placement?.epoch, track.server?.epoch);
    if (isDecided) return this.#reason(track, false);
    const isSuspended = sight.jobOn(this.#node, placement?.node ?? '', name)?.state === 'suspended';
    return { cause: isSuspended ? 'lease-over' : 'halt' };
  }

  /** The coordinator's newest reason, or that for which the package came to its node. */
  #reason({ one }: Track, hasMoved: boolean): { cause: string; text?: string } {
    const { document } = this.#node.state.membership.record;
    return (document && reasonsOf(document, one.name).at(hasMoved ? -1 : 0)) ?? { cause: 'placed' };
  }

  #tellMended({ cause, since, text, concerns }: Mended): void {
    for (const track of this.#tracks) {
      const { phase, server } = track;
      if (phase !== 'served' || server?.node !== this.#node.options.node || !concerns(track.one)) continue;
      // What failed before the package came here, or was mended as a part of its start, did not interrupt it.
      if (since < track.since) continue;
      this.#tell(track, 'down', cause, since, { text });
      this.#tell(track, 'served', cause, this.#now, { epoch: showVersion(server.epoch), text });
    }
  }

  #tell(track: Track, to: Phase, cause: string, since: Ms, evidence: ServiceEvidence = {}): void {
    const agoMs = Math.round((this.#now - since) * 1000) / 1000;
    this.#told.push({
      ...{ at: this.#now, event: 'service', package: track.one.name, from: track.phase, to, cause },
      ...(to === 'served' && { peer: track.server!.node }),
      evidence: { ...evidence, ...(agoMs > 0 && { agoMs }) },
    });
    track.phase = to;
    track.since = since;
    if (!isOut(to)) track.announced = null;
  }
}
