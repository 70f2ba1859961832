/**
 * A node whose heartbeats do not come in, but whose polling frames do: it lives. Frames lie below IP, where no firewall of UDP
 * ports looks. What it does nobody can tell by them, only that it is there.
 */
import type { Ms } from '../input.js';
import type { World } from '../world.js';
import { clear, raise } from '../journal.js';
import { bridgedNet } from './bridged.js';
import { NEVER, type HealthState, type Context, type Moment } from './state.js';
import type { PeerState } from './peer-state.js';

/** When a polling frame of that node last came in; NEVER: none has. `nets`: names of bridged nets, where not all count. */
function frameAt({ nics }: HealthState, node: string, nets?: readonly string[]): Ms {
  let last = NEVER;
  for (const name in nics) {
    const { hears, net } = nics[name]!;
    if (nets?.includes(net) === false) continue;
    for (const key in hears) if (key.startsWith(`${node}/`)) last = Math.max(last, hears[key]!.at);
  }
  return last;
}

/** Do its frames still come, so long after the last heartbeat? Of a node that died both end together. */
function outlives(context: Moment, frame: Ms, { heardAt, otherFileAt, silentFrom }: PeerState, byMs: Ms): boolean {
  return frame - Math.max(heardAt, otherFileAt, silentFrom) > byMs && isFresh(context, frame);
}

function isFresh({ world, now }: Moment, frame: Ms): boolean {
  const {
    cluster: { timing },
  } = world;
  return now - frame <= timing.nodeTimeoutMs + 2 * timing.pollMs;
}

/** Do its polling frames come in on that net? Heartbeats that do not are kept out by something that looks at IP. */
export function hearsFrames(context: Moment, node: string, net: string): boolean {
  const { world, state } = context;
  return isFresh(context, frameAt(state, node, [bridgedNet(world, net)]));
}

/** Is that node there, though no heartbeat of it is heard? */
export function livesUnheard(world: World, state: HealthState, node: string, now: Ms): boolean {
  const peer = state.peers[node];
  if (peer === undefined || peer.health === 'alive' || peer.health === 'left') return false;
  // By more than a lost heartbeat; and before the node counts as lost, or two would serve for a moment.
  const context = { world, state, now };
  return outlives(context, frameAt(state, node), peer, 2 * world.cluster.timing.heartbeatMs);
}

/** Does no target answer there, as its frames say? */
export function seesNoTarget({ nets }: HealthState, node: string): boolean {
  const said = Object.values(nets).flatMap(({ reports }) =>
    Object.keys(reports).flatMap((key) => (key.startsWith(`${node}/`) ? [reports[key]!.target] : [])),
  );
  return said.includes('silent') && !said.includes('answers');
}

/** On a net where heartbeats should come, too, something keeps them out. */
export function reviewPort(context: Context, peer: PeerState): void {
  const { world, state, now } = context;
  const { node, health } = peer;
  const key = `heartbeats-blocked ${node}`;
  const isThere = health === 'alive' || health === 'left' || peer.paths.length === 0;
  const nets = isThere
    ? []
    : peer.paths.flatMap((path) =>
        state.paths[path]!.kind === 'serial' ? [] : [bridgedNet(world, state.paths[path]!.net)],
      );
  const { nodeTimeoutMs } = world.cluster.timing;
  if (nets.length === 0 || !outlives(context, frameAt(state, node, nets), peer, nodeTimeoutMs)) {
    peer.onlyFramesFrom = null;
    return clear(context, key, { peer: node });
  }
  // When a net is whole again the frames are there a moment before the heartbeats.
  peer.onlyFramesFrom ??= now;
  if (now - peer.onlyFramesFrom < nodeTimeoutMs) return;
  const text =
    `polling frames of ${node} come in, and none of its heartbeats: a firewall, here or there, does not let UDP port ` +
    `${world.cluster.port} through, or its cluster file names another one`;
  raise(context, key, 'heartbeats-blocked', text, { peer: node });
}
