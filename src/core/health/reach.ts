/** Does this node, or another one, reach anything outside the cluster? */
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { bridgedNet, netOf } from './bridged.js';
import { hasCounted } from './counter.js';
import { NEVER, type HealthState, type Moment } from './state.js';
import { answersThrough } from './target.js';
import { netUp } from './voice.js';

/** A target answers through one of its NICs; `now` as there. Null: the cluster file names none. */
export function reachesTarget(world: World, state: HealthState, now?: Ms): boolean | null {
  if (world.cluster.nets.every(({ targets }) => targets.length === 0)) return null;
  return Object.values(state.nics).some((nic) => answersThrough(world, nic, now));
}

/** How well a node reaches clients. `none`: all its NICs there are down. `doubtful`: none is, and yet no word comes from outside. */
export type Reach = 'none' | 'doubtful' | 'well';

/** Of that node on that net; what is not known counts as well. */
export function reachOn(world: World, state: HealthState, node: string, net: string, now: Ms): Reach {
  if (netUp(world, state, node, net) === false) return 'none';
  const context = { world, state, now };
  return (node === world.self.name ? isAddressed(context, net) : isAnswered(context, node, net)) ? 'well' : 'doubtful';
}

/** Does a target answer there? Where there is none any frame will do. */
function isAddressed({ world, state, now }: Moment, net: string): boolean {
  const bridged = bridgedNet(world, net);
  const nics = (state.nets[bridged]?.nics ?? []).map((name) => state.nics[name]!);
  if (netOf(world, bridged).targets.length > 0) return nics.some((nic) => answersThrough(world, nic));
  return nics.some((nic) => nic.link === 'up' && hasCounted(nic, silenceMs(world), now));
}

/** Another node tells of targets only. */
function isAnswered({ world, state, now }: Moment, node: string, net: string): boolean {
  const bridged = bridgedNet(world, net);
  if (netOf(world, bridged).targets.length === 0) return true;
  const answeredAt = state.peers[node]?.targetAt[bridged] ?? NEVER;
  return now - answeredAt <= silenceMs(world) + world.cluster.timing.nodeTimeoutMs;
}

/** So long nothing may come before that says something. */
function silenceMs({ cluster: { timing } }: World): Ms {
  return (timing.pollMisses + 1) * timing.pollMs;
}
