/** Draws random histories of cable faults, and of restarts of the network manager and of batond. */

import type { Ms } from '../../../src/base/time.js';
import { seededRandom } from '../../core/health/fabric.js';
import { NODES, type Nic, type NodeName } from './site.js';

/** A `mute` port keeps its carrier, but passes no frames. `repair` ends both kinds of fault. */
export type Action =
  | { does: 'unplug' | 'mute' | 'repair'; nics: Nic[] }
  | { does: 'manager'; command: 'restart' | 'reconfigure' | 'reload' }
  | { does: 'restart-daemon' | 'kill-daemon' | 'reboot' };

export type Step = Action & { atMs: Ms; node: NodeName };

/** A client may go unanswered for this long after any step. It covers a new lease, and a failover with the calm timing. */
export const GRACE_MS: Ms = 12_000;

const BOTH: Nic[] = ['eth0', 'eth1'];
/** The longest of these outlasts the time after which NetworkManager clears an interface. */
const SHORT_PAUSES_MS = [0, 50, 300, 1000, 2500, 4000, 7000];
const DISTURBANCES: Action[] = [
  { does: 'manager', command: 'restart' },
  { does: 'manager', command: 'restart' },
  { does: 'manager', command: 'reconfigure' },
  { does: 'manager', command: 'reload' },
  { does: 'restart-daemon' },
  { does: 'kill-daemon' },
];

/** A number is a pause. */
export type Script = (Action | Ms)[];

export function stepsOf(node: NodeName, script: Script): Step[] {
  let atMs = 0;
  return script.flatMap((item) => {
    if (typeof item !== 'number') return { ...item, atMs, node };
    atMs += item;
    return [];
  });
}

/** Every episode ends with all cables repaired. */
function drawEpisode(random: () => number): Script {
  const oneOf = <T>(choices: readonly T[]): T => choices[Math.floor(random() * choices.length)]!;
  const short = (): Ms => oneOf(SHORT_PAUSES_MS);
  const long = (): Ms => GRACE_MS + 1000 + 2000 * random();
  const fault: Action = { does: oneOf(['unplug', 'unplug', 'mute']), nics: ['eth0'] };
  const unplug = (nic: Nic): Action => ({ does: 'unplug', nics: [nic] });
  const repair = (...nics: Nic[]): Action => ({ does: 'repair', nics });
  const [first, second] = oneOf([BOTH, BOTH.toReversed()]) as [Nic, Nic];

  const pull = (): Script => [fault, short(), repair('eth0')];
  const disturbedOnStandby = (): Script => [fault, 1000 + short(), oneOf(DISTURBANCES), long(), repair('eth0')];
  const switchReboot = (): Script => [{ does: 'unplug', nics: BOTH }, 300 + short(), repair(...BOTH)];
  const bothInTurn = (): Script => [
    ...[unplug(first), short(), unplug(second), 300 + short()],
    ...[repair(oneOf(BOTH)), oneOf([short, long])(), repair(...BOTH)],
  ];
  const flap = (): Script =>
    [1, 2, 3].flatMap(() => [unplug('eth0'), oneOf([100, 1000]), repair('eth0'), oneOf([100, 1000])]);
  const disturbance = (): Script => [oneOf(DISTURBANCES)];
  const episode = oneOf([
    pull,
    disturbedOnStandby,
    disturbedOnStandby,
    switchReboot,
    bothInTurn,
    bothInTurn,
    flap,
    disturbance,
  ]);
  return [...episode(), oneOf([long, long, short])()];
}

export function drawHistory(seed: number, episodes: number): Step[] {
  const random = seededRandom(seed);
  const scriptOfNode = (): Script => [
    3000 * random(),
    ...Array.from({ length: episodes }, () => drawEpisode(random)).flat(),
  ];
  return NODES.flatMap((node) => stepsOf(node, scriptOfNode()));
}
