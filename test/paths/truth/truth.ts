/** Answers from the injected faults alone what was true of a network. A list of suspects is true if one of them is. */

import type { FaultPlace, FaultyPathState } from '../../../src/core/reporting/link-status.js';
import { hostsOf, ROUTER, type Site } from './faults.js';
import type { InjectedFault } from './play.js';

/** The claim of a problem or a message. `node` is the host that it is about, and `observer` the host that makes it. */
export interface Claim {
  event: string;
  node: string | undefined;
  observer: string;
  text: string;
}

const NAMES_TRUNK = /uplink|trunk/;

const hostOf = (end: string): string => (end.includes('/') ? end.split('/')[0]! : ROUTER);

export class Truth {
  readonly hosts: string[];
  readonly #site: Site;
  readonly #injected: readonly InjectedFault[];

  constructor(site: Site, injected: readonly InjectedFault[]) {
    this.hosts = hostsOf(site);
    this.#site = site;
    this.#injected = injected;
  }

  during(from: number, to = from): InjectedFault[] {
    return this.#injected.filter((it) => it.from < to && it.until >= from);
  }

  /** Returns whether the frames from one host to another meet the fault. */
  hits({ hops }: InjectedFault, from: string, to: string): boolean {
    const switchOf = (host: string): string => this.#site.switches[this.hosts.indexOf(host)] ?? 'a';
    const route = [`${from} out`, ...this.#route(switchOf(from), switchOf(to))!, `${to} in`];
    return route.some((hop) => hops.includes(hop));
  }

  separates(fault: InjectedFault, a: string, b: string): boolean {
    return this.hits(fault, a, b) || this.hits(fault, b, a);
  }

  #route(from: string, to: string, previous = ''): string[] | undefined {
    if (from === to) return [from];
    for (const ends of this.#site.trunks.map((trunk) => trunk.split('-'))) {
      if (!ends.includes(from) || ends.includes(previous)) continue;
      const next = ends.find((end) => end !== from)!;
      const rest = this.#route(next, to, from);
      if (rest) return [from, `${from}>${next}`, ...rest];
    }
    return undefined;
  }

  /** Returns whether two running hosts could measure the fault, because no other fault cut them off from each other. */
  isMeasurable(fault: InjectedFault, at: number): boolean {
    if (fault.kind === 'host') return true;
    const others = this.during(at).filter((it) => it !== fault);
    const isConnected = (a: string, b: string): boolean =>
      !others.some((it) =>
        it.effect === 'dead' ? this.separates(it, a, b) : it.kind === 'host' && [a, b].includes(it.at),
      );
    if (fault.kind === 'router') return !this.#site.lacksRouter && this.hosts.some((it) => isConnected(it, ROUTER));
    return this.hosts.some((a) => this.#othersThan(a).some((b) => this.hits(fault, a, b) && isConnected(a, b)));
  }

  /** Returns whether the fault began on paths that were all dead or lossy already, so that no measurement showed a second one. */
  beganUnseen(fault: InjectedFault): boolean {
    const older = this.during(fault.from).filter(
      (it) => it !== fault && it.effect === fault.effect && it.effect !== 'slow',
    );
    const wasFaulty = (a: string, b: string): boolean =>
      older.some((it) => (it.effect === 'dead' ? this.separates(it, a, b) : this.hits(it, a, b)));
    return this.hosts.every((a) => this.#othersThan(a).every((b) => !this.hits(fault, a, b) || wasFaulty(a, b)));
  }

  #othersThan(host: string | undefined): string[] {
    return this.hosts.filter((it) => it !== host);
  }

  /** Returns whether one of the faults is at that place. `advice` is the text that goes with the blame. */
  isAt(
    faults: readonly InjectedFault[],
    place: FaultPlace,
    state: FaultyPathState,
    observer: string,
    advice: string,
  ): boolean {
    const alike = faults.filter(({ effect }) => effect === state);
    const isAway = (host: string): boolean => faults.some((it) => it.kind === 'host' && it.at === host);
    const areApart = (a: string, b: string): boolean => alike.some((it) => this.separates(it, a, b));
    const isUnheard = (host: string): boolean => isAway(host) || areApart(host, observer);
    switch (place.kind) {
      case 'interface': {
        const host = hostOf(place.nic);
        const ways = { sends: ['out'], receives: ['in'], both: ['out', 'in'] }[place.direction];
        if (ways.every((way) => alike.some(({ hops }) => hops.includes(`${host} ${way}`)))) return true;
        // A host may be alone behind a faulty trunk. Naming its link is then true only if the trunk is named too.
        const isAlone = this.#othersThan(host).every((other) => isAway(other) || areApart(host, other));
        return isAlone && (state === 'dead' || NAMES_TRUNK.test(advice));
      }
      case 'trunk': {
        const [near, far] = place.sides;
        const between = alike.filter(({ kind }) => kind !== 'link' && kind !== 'host');
        return between.some((it) => near.some((a) => far.some((b) => this.separates(it, hostOf(a), hostOf(b)))));
      }
      case 'switch':
        return alike.some((it) => it.kind === 'switch' && it.at === place.switch);
      case 'target':
        return alike.some(({ kind }) => kind === 'router');
      case 'node':
        return place.nodes.every(isUnheard);
      case 'network':
        return this.#othersThan(observer).every(isUnheard);
      case 'path': {
        const [from, to] = [hostOf(place.from), hostOf(place.to)];
        const isRoundTrip = state === 'slow' || to === ROUTER;
        return isRoundTrip ? areApart(from, to) : alike.some((it) => this.hits(it, from, to));
      }
    }
  }

  /** Returns the faults that make the claim true. It reads the sentences, because they are what people act on. */
  causesOf(faults: readonly InjectedFault[], { event, node, observer, text }: Claim): InjectedFault[] {
    const having = (effect: InjectedFault['effect']): InjectedFault[] => faults.filter((it) => it.effect === effect);
    const isolates = (it: InjectedFault, host = ''): boolean =>
      this.#othersThan(host).some((other) => this.separates(it, host, other));
    const isOnLink = (it: InjectedFault, host: string | undefined): boolean =>
      it.at === host || (NAMES_TRUNK.test(text) && it.kind === 'trunk' && isolates(it, host));
    const blamedHost = /The fault is in the link of (h\d\d)/.exec(text)?.[1];
    const onlyPath = /of the frames from (h\d\d)\/eth0 to (h\d\d)\/eth0 are lost\. baton cannot tell where/.exec(text);
    const fitsBlame = (it: InjectedFault): boolean => {
      if (blamedHost) return isOnLink(it, blamedHost);
      if (onlyPath) return this.hits(it, onlyPath[1]!, onlyPath[2]!);
      return it.kind === 'trunk' || !text.includes('The fault is in the trunk');
    };
    switch (event) {
      case 'node-lost':
      case 'node-unheard':
      case 'node-suspect':
      case 'node-stopped':
        return faults.filter(
          (it) =>
            (it.kind === 'host' && it.at === node) || (it.effect === 'dead' && this.separates(it, node!, observer)),
        );
      case 'nic-down':
      case 'nic-suspect':
      case 'nic-impaired':
        return having('dead').filter((it) => isolates(it, node));
      case 'link-degraded':
        return having('lossy').filter((it) => isOnLink(it, node));
      case 'path-slow':
        return having('slow').filter(fitsBlame);
      case 'path-degraded':
      case 'paths-dead':
      case 'pair-dead':
        return /\d% of the/.test(text) ? having('lossy').filter(fitsBlame) : having('dead');
      case 'path-down':
      case 'net-split':
        return having('dead');
      case 'no-way-out':
        return having('dead').filter((it) => this.separates(it, node ?? observer, ROUTER));
      default:
        return [];
    }
  }
}
