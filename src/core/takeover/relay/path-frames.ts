/** Sends and awaits the frames of a path test, on either node. */

import { ALL_NODES_MULTICAST } from '../../../base/ip.js';
import type { Ms } from '../../../base/time.js';
import {
  ARRIVAL,
  encodePathTestFrame,
  PATH_TEST_HEAD_BYTES,
  type PathEndpoint,
  type RelayPath,
} from '../../wire/path-test.js';
import type { TakeoverContext } from '../context.js';
import { findFloatingAddressOn } from '../floating/floating-interfaces.js';
import { activeNicForNet } from '../host/own-nets.js';

/** How long a node listens for test frames after a request. */
export const LISTEN_MS: Ms = 2000;
/** The destinations for an interface that has no address of its own. No host forwards packets to these groups. */
const ALL_HOSTS = { 4: '224.0.0.1', 6: ALL_NODES_MULTICAST } as const;

export interface LocalEnd {
  nic: string;
  mtu: number;
  endpoint: PathEndpoint;
}

/** Describes this node's end of a path. Returns null if the node has no active interface on the network. */
export function localEnd(
  context: TakeoverContext,
  { net, family }: Pick<RelayPath, 'net' | 'family'>,
): LocalEnd | null {
  const { env } = context;
  const nic = activeNicForNet(context, net);
  if (nic === null) return null;
  const { mac, mtu, addresses } = env.host[nic]!;
  const own = addresses.find((it) => it.family === family && findFloatingAddressOn(env, nic, it.local) === undefined);
  return { nic, mtu, endpoint: { mac, address: own?.local ?? ALL_HOSTS[family] } };
}

export function listenForTestFrames({ out }: TakeoverContext, family: 4 | 6): void {
  out.push({ kind: 'receive-path-tests', family, forMs: LISTEN_MS });
}

/** Sends a full-size frame. After the first attempt, a small one follows, to tell an MTU fault from a source filter. */
export function sendTestFrames(
  { out }: TakeoverContext,
  { nic, endpoint }: LocalEnd,
  to: PathEndpoint,
  { token, round, length }: { token: string; round: number; length: number },
): void {
  const frames = [encodePathTestFrame(endpoint.mac, to, length, { token, arrival: ARRIVAL.full })];
  if (round > 1) {
    frames.push(encodePathTestFrame(endpoint.mac, to, PATH_TEST_HEAD_BYTES, { token, arrival: ARRIVAL.small }));
  }
  for (const bytes of frames) out.push({ kind: 'send-frame', nic, bytes });
}
