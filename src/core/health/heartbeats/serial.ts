/**
 * Uses the serial line between two nodes as an extra heartbeat path that no switch or NIC failure can break. The line
 * carries the compact form of each heartbeat and is loaded to at most half its capacity. Anything that does not fit is
 * dropped, because the next heartbeat repeats it.
 *
 * The line does not count as a private path. If the private networks are silent, heartbeats move to the public networks
 * even though the line works, because it carries less information and is a single slow wire.
 */

import type { ClusterNode } from '../../../base/cluster.js';
import { NEVER, type Ms } from '../../../base/time.js';
import type { NodeEnvironment } from '../../environment.js';
import type { Input } from '../../input.js';
import type { KeyId } from '../../wire/crypto.js';
import type { Heartbeat } from '../../wire/heartbeat.js';
import { KEY_REPORT_PART_KIND } from '../../wire/key-report.js';
import { NIC_REPORT_PART_KIND } from '../../wire/nic-report.js';
import { isConfigTransferPart, PART_KIND, type HeartbeatPart } from '../../wire/part.js';
import { serialKeyDerivationInfo, encryptSerialHeartbeat, serialHeartbeatLength } from '../../wire/serial-heartbeat.js';
import { serialFrameLength } from '../../wire/serial.js';
import { countDroppedInput, type HealthState, type HealthContext } from '../state.js';
import type { PeerState, SerialState } from './peer-state.js';

/** The name that the serial path has in place of a network name. No configured network may have this name. */
export const SERIAL_NET_NAME = 'serial';
/** Each byte takes a start bit, eight data bits and a stop bit. */
const BITS_PER_BYTE = 10;
/** The line is kept busy for at most 1/`SHARE` of the time. */
const SHARE = 2;

export function initialSerialState(self: ClusterNode): SerialState {
  return {
    isUp: false,
    text: self.serial === undefined ? '' : 'the device has not been opened yet',
    freeAt: 0,
    ownAt: NEVER,
  };
}

/** Returns whether this node and the peer both have a serial line and are the only nodes in the cluster. */
export function hasSerialLine(env: NodeEnvironment, peer: ClusterNode): boolean {
  return env.self.serial !== undefined && peer.serial !== undefined && env.cluster.nodes.length === 2;
}

export function handleSerialChanged(
  state: HealthState,
  { state: is, text }: Extract<Input, { kind: 'serial-changed' }>,
): void {
  state.serial.isUp = is === 'up';
  state.serial.text = text;
  state.serial.freeAt = 0;
}

/** Sends a heartbeat in its compact form on the serial line, if the line has capacity now. */
export function sendSerialHeartbeat(
  { env, state, now, out }: HealthContext,
  peer: PeerState,
  heartbeat: Heartbeat,
  key: KeyId,
): void {
  const short = { ...heartbeat, parts: heartbeat.parts.filter(isForLine) };
  const lineMs = (serialFrameLength(serialHeartbeatLength(short)) * BITS_PER_BYTE * 1000) / env.self.serial!.baud;
  const waitMs = Math.max(0, state.serial.freeAt - now);
  if (!hasRoom(env, short.parts, waitMs)) return countDroppedInput(state, 'serial-busy');
  state.serial.freeAt = now + waitMs + SHARE * lineMs;
  const { incarnation } = env;
  const text = serialKeyDerivationInfo({
    cluster: env.cluster.name,
    source: env.self.name,
    destination: peer.node,
    incarnation,
  });
  out.push({
    kind: 'send-serial',
    bytes: encryptSerialHeartbeat(incarnation, text, peer.sequence, short, env.cipher, key),
  });
}

/**
 * Returns whether a part of a heartbeat is also sent on the serial line. Among the health reports only the shortest
 * are, because connectivity and ping target reports matter only to nodes that share a network.
 */
function isForLine(part: HeartbeatPart): boolean {
  const { kind } = part;
  return (
    (kind >= PART_KIND.header && kind !== PART_KIND.reachability && !isConfigTransferPart(part)) ||
    kind === NIC_REPORT_PART_KIND ||
    kind === KEY_REPORT_PART_KIND
  );
}

/**
 * Returns whether the serial line has capacity for the heartbeat. Heartbeats with chunks of a large cluster state are
 * let through at random, so that each chunk eventually arrives and none delays the other messages.
 */
function hasRoom(env: NodeEnvironment, parts: readonly HeartbeatPart[], waitMs: Ms): boolean {
  const { heartbeatMs } = env.cluster.timing;
  const has = (...kinds: number[]): boolean => parts.some(({ kind }) => kinds.includes(kind));
  if (has(PART_KIND.piece)) return waitMs <= heartbeatMs / 4 && env.random() < 0.5;
  // A relayed move fills the line. The renewal of a lease goes first, and then the path test for which the move waits.
  if (has(PART_KIND.append, PART_KIND.answer, PART_KIND.grant)) return waitMs <= 1.5 * heartbeatMs;
  return waitMs <= (has(PART_KIND.relay) ? heartbeatMs / 2 : heartbeatMs);
}
