import { expect, it } from 'vitest';
import type { TrackedFlow } from '../../../drivers/linux/netlink/conntrack.js';
import { staleFlows, translatedConnections } from '../../../src/daemon/connections/translated-flows.js';

const ON_NODE = new Set(['node', 'container']);
const find = (): Promise<Set<string>> => Promise.resolve(ON_NODE);

/** Builds an entry from its addresses: original source and destination, then reply source and destination. */
function entry(addresses: string): TrackedFlow {
  const [source, destination, replySource, replyDestination] = addresses.split(' ');
  const isInbound = destination === 'vip';
  return {
    key: 'key',
    isInbound,
    remoteAddress: isInbound ? source : replySource,
    original: { source, destination },
    reply: { source: replySource, destination: replyDestination },
    isSourceNat: source !== replyDestination,
    isDestinationNat: destination !== replySource,
    tcpState: 'established',
    isReplied: true,
  } as TrackedFlow;
}

it.each([
  ['a server on the node', 'client vip vip client', 'stale'],
  ['a published port', 'client vip container client', 'listed stale'],
  ['a port redirect', 'client vip node client', 'listed stale'],
  ['a masqueraded port forward', 'client vip lan node', 'listed stale'],
  ["a gateway's port forward", 'client vip lan client', 'listed'],
  ['a call from the virtual IP', 'vip server server vip', 'stale'],
  ["a container's call from the virtual IP", 'container server server vip', 'listed stale'],
  ['a call through a NAT gateway', 'lan server server vip', ''],
  ['a client on the node', 'node vip vip node', ''],
  ['a client in a container', 'container vip vip node', ''],
  ['a client that the node masquerades', 'lan vip vip node', ''],
  ['a call from the new node', 'vip node node vip', ''],
])('the entry of %s (%s) is "%s"', async (_, addresses, expected) => {
  const flows = [entry(addresses)];
  const listed = await translatedConnections(flows, find);
  const stale = await staleFlows(flows, { addresses: ['vip'], sockets: new Set(), hasServed: true }, find);
  expect([...listed.map(() => 'listed'), ...stale.map(() => 'stale')].join(' ')).toBe(expected);
});

it('a daemon that has not served the package deletes an untranslated entry only along with its socket', async () => {
  const flows = [entry('client vip vip client')];
  const stale = (sockets: string[]) =>
    staleFlows(flows, { addresses: ['vip'], sockets: new Set(sockets), hasServed: false }, find);
  expect([await stale([]), await stale(['key'])]).toEqual([[], flows]);
});
