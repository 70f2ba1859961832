/** Runs an open gate, a `ClientWatcher` and echo servers in a separate process, and sends the parent every input. */

import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';
import { ClientWatcher } from '../../../../drivers/linux/clients/client-watcher.js';
import { Gate } from '../../../../drivers/linux/gate/gate.js';
import { monotonicMs } from '../../../../drivers/linux/runtime/wake-timer.js';
import type { ProbeAction, ServicePort } from '../../../../src/core/io/probe-io.js';

export interface WatcherSetting {
  watch: Extract<ProbeAction, { kind: 'watch-clients' }>;
  servers: (ServicePort & { isIpv6Only?: boolean })[];
}

const LEASE_MS = 3_600_000;
const { watch, servers } = JSON.parse(process.argv[2]!) as WatcherSetting;
const say = (message: object): void => void process.send!(message);

for (const { address, protocol, port, isIpv6Only: ipv6Only = false } of servers) {
  if (protocol === 'tcp') {
    createServer((socket) => socket.on('error', () => undefined).pipe(socket)).listen({
      host: address,
      port,
      ipv6Only,
    });
    continue;
  }
  const socket = createSocket(address.includes(':') ? 'udp6' : 'udp4').bind(port, address);
  socket.on('message', (bytes, peer) => socket.send(bytes, peer.port, peer.address, () => undefined));
}

const gate = new Gate({ addresses: watch.addresses, nics: ['eth0'], renewLateMaxMs: 10_000 });
const open = (): void =>
  gate.post({ kind: 'write-gate', id: 1, held: watch.addresses, leaseEnd: monotonicMs() + LEASE_MS, relays: [] });
gate.onInput((input) => {
  say(input);
  if (input.kind === 'gate-lost') open();
});
open();
const watcher = new ClientWatcher(gate.clientRules, say);
watcher.watch(watch);

process.on('disconnect', () => process.exit(0));
process.on('message', (message: WatcherSetting['watch']) => watcher.watch(message));
