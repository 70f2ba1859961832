/** Generates a random link monitor with two or three faults, which overlap and are repaired in any order. */

import { nextRandom } from '../../../src/base/random.js';
import * as faults from './faults.js';
import type { History, MonitorFault, Site, Step } from './faults.js';

/** Small monitors are more frequent, because they have the fewest paths by which to tell faults apart. */
const HOST_COUNTS = [3, 3, 3, 3, 3, 4, 4, 4, 4, 4, 4, 5, 5, 5, 5, 6, 6, 7, 8, 10, 12];
const STEP_S = { fault: 60, daemon: 45, last: 110 };

class Random {
  readonly #state: { seed: number };

  constructor(seed: number) {
    this.#state = { seed: Math.imul(seed, 0x9e3779b1) };
  }

  chance(probability: number): boolean {
    return nextRandom(this.#state) < probability;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(nextRandom(this.#state) * items.length)]!;
  }

  /** Removes a random item from the list, and returns it. */
  take<Item>(items: Item[]): Item {
    return items.splice(this.pick([...items.keys()]), 1)[0]!;
  }
}

export function randomHistory(seed: number, hostsMax = Infinity): History {
  const random = new Random(seed);
  const site = randomSite(random, Math.min(hostsMax, random.pick(HOST_COUNTS)));
  return { site, steps: inRandomOrder(random, randomFaults(random, site)) };
}

function randomSite(random: Random, hostCount: number): Site {
  const names = [...random.pick(['a', 'ab', 'ab', 'abc'])];
  const letters = Array.from({ length: hostCount }, (_, i) => names[i] ?? random.pick(names)).sort();
  const listed = random.chance(0.7) ? letters : Array.from({ length: hostCount }, () => random.take(letters));
  return {
    switches: listed.join(''),
    trunks: ['a-b', random.pick(['a-c', 'b-c'])].slice(0, names.length - 1),
    namesSwitches: random.chance(0.4),
    lacksRouter: random.chance(0.1),
  };
}

function randomFaults(random: Random, site: Site): MonitorFault[] {
  const chosen: MonitorFault[] = [];
  const count = random.pick([2, 2, 3]);
  let place: string | undefined;
  while (chosen.length < count) {
    // A part that is bad often gets worse.
    if (place === undefined || random.chance(0.7)) {
      place = random.pick(site.trunks.length > 0 && random.chance(0.35) ? site.trunks : faults.hostsOf(site));
    }
    const rare = [faults.deadRouter(), faults.deadSwitch(random.pick([...site.switches]))];
    const fault = random.pick(random.chance(0.04) ? rare : faultsAt(random, place));
    if (!chosen.some((other) => isConflicting(fault, other))) chosen.push(fault);
  }
  return chosen;
}

function faultsAt(random: Random, place: string): MonitorFault[] {
  const lossy = faults.lossy(place, random.pick([5, 10, 20]), random.pick(['both', 'both', 'in', 'out']));
  const degraded = [lossy, lossy, faults.slow(place), faults.slow(place)];
  if (place.includes('-')) {
    const oneWay = faults.oneWayTrunk(random.pick([place, [...place].reverse().join('')]));
    return [...degraded, faults.deadTrunk(place), faults.deadTrunk(place), oneWay];
  }
  const oneWay = faults.silent(place, random.pick(['in', 'out']));
  const dead = [faults.unplugged(place), faults.silent(place), oneWay, faults.poweredOff(place)];
  return [...degraded, ...dead, faults.restart(place), faults.slowRestart(place), faults.pause(place)];
}

/** The simulator keeps one setting of each kind for a cable, and a host that is off has no daemon. */
function isConflicting(a: MonitorFault, b: MonitorFault): boolean {
  const isSamePlace = [...a.at].sort().join() === [...b.at].sort().join();
  const isSameSetting = a.text.split(' ')[0] === b.text.split(' ')[0];
  return isSamePlace && (isSameSetting || (a.kind === 'host' && b.kind === 'host'));
}

function inRandomOrder(random: Random, planned: MonitorFault[]): Step[] {
  const steps: Step[] = [];
  const active: MonitorFault[] = [];
  while (planned.length + active.length > 0) {
    if (planned.length === 0 || (active.length > 0 && random.chance(0.25))) {
      steps.push({ repair: random.take(active), forS: STEP_S.fault });
      continue;
    }
    const fault = planned.shift()!;
    if (fault.lastsS === undefined) active.push(fault);
    steps.push({ inject: fault, forS: fault.lastsS === undefined ? STEP_S.fault : STEP_S.daemon });
  }
  steps.at(-1)!.forS = STEP_S.last;
  return steps;
}
