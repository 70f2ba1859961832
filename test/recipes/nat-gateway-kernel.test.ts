/**
 * Runs docs/samples/nat-gateway.yaml and its files with Debian's conntrackd. Only paths are replaced, because both nodes
 * share one file system. Each test continues from the last.
 *
 * Proves: docs/samples/nat-gateway.yaml, docs/samples/nat-gateway/conntrackd-role
 * Proves: docs/samples/nat-gateway/conntrackd.conf, docs/samples/nat-gateway/nftables.conf
 *
 * In CI, test/recipes/gateway/recipe-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { BackgroundProcess } from '../../drivers/namespaces/shell.js';
import { createTempDirectory, removeDirectory } from '../kit/directory.js';
import { CLIENT, ETCD, PATIENCE, readSample, reasonToSkip, replaced, SampleLab } from './sample-lab.js';

const NODES = ['alpha', 'beta'];
const GATEWAY = '10.77.0.100';
const CONNECTIONS = 40;
const ECHO_SERVER = `
import socketserver
class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall(self.client_address[0].encode())
        while data := self.request.recv(99): self.request.sendall(data)
socketserver.ThreadingTCPServer.request_queue_size = ${CONNECTIONS}
socketserver.ThreadingTCPServer(('', 7), Echo).serve_forever()`;
/** Half of the connections are always busy. After each SIGUSR1, the client uses all of them and reports how many work. */
const ECHO_CLIENT = `
import signal, socket, sys, time
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
def connect():
    while True:
        try: return socket.create_connection(('203.0.113.254', 7), 20)
        except ConnectionRefusedError: time.sleep(0.05)
def echo(some):
    for one in some: one.sendall(b'x')
    return sum(one.recv(1) == b'x' for one in some)
connections = [connect() for _ in range(${CONNECTIONS})]
print('seen as', *{one.recv(99).decode() for one in connections}, file=sys.stderr)
while True:
    if signal.sigtimedwait([signal.SIGUSR1], 0.02): print(echo(connections), 'alive', file=sys.stderr)
    else: echo(connections[::2])`;
const reason = reasonToSkip('conntrackd', 'etcd', 'python3');

describe.skipIf(reason !== null)(`the NAT gateway sample ${reason ?? ''}`, () => {
  const lab = new SampleLab();
  let folder: string;
  let client: BackgroundProcess;
  let reports = 'seen as 203.0.113.100';

  function conntrackdConfig(node: string): string {
    let text = replaced(readSample('nat-gateway/conntrackd.conf'), ' on\n  Syslog on', ' off\n  Syslog off');
    for (const path of ['/run/lock/conntrackd', '/run/conntrackd']) text = replaced(text, path, `${folder}/${node}`);
    if (node === 'alpha') return text;
    return replaced(text, '0.1\n    IPv4_Destination_Address 10.78.0.2', '0.2\n    IPv4_Destination_Address 10.78.0.1');
  }

  async function bootGateway(node: string): Promise<void> {
    // Without tcp_loose, the kernel does not adopt a connection that conntrackd has not transferred.
    await lab.run(node, 'sysctl', 'net.ipv4.ip_forward=1', 'net.netfilter.nf_conntrack_tcp_loose=0');
    rmSync(`${folder}/${node}.lock`, { force: true });
    lab.spawn(node, 'conntrackd', '-C', `${folder}/${node}.conf`);
    await vi.waitFor(() => lab.run(node, 'conntrackd', '-C', `${folder}/${node}.conf`, '-s'), PATIENCE);
  }

  async function waitUntilReplicatedTo(node: string): Promise<void> {
    await vi.waitFor(async () => {
      const cache = await lab.run(node, 'conntrackd', '-C', `${folder}/${node}.conf`, '-e');
      expect(cache.match(/ESTABLISHED.*dport=7 /g) ?? []).toHaveLength(CONNECTIONS);
    }, PATIENCE);
  }

  async function expectConnectionsToWorkThrough(node: string): Promise<void> {
    await lab.waitForOwner(GATEWAY, node);
    client.signal('SIGUSR1');
    await vi.waitFor(() => expect(client.stderrTail).not.toBe(reports), PATIENCE);
    reports += `\n${CONNECTIONS} alive`;
    await vi.waitFor(() => expect(client.stderrTail).toBe(reports));
  }

  beforeAll(async () => {
    folder = createTempDirectory('nat', '/run');
    const script = replaced(
      readSample('nat-gateway/conntrackd-role'),
      '/etc/conntrackd/conntrackd',
      `${folder}/$BATON_NODE`,
    );
    writeFileSync(`${folder}/conntrackd-role`, script, { mode: 0o755 });
    for (const node of NODES) writeFileSync(`${folder}/${node}.conf`, conntrackdConfig(node));
    const each = (value: unknown): object => Object.fromEntries(NODES.map((node) => [node, value]));
    await lab.buildFor(replaced(readSample('nat-gateway.yaml'), '/usr/local/sbin', folder), {
      switches: ['lan', 'wan', 'sync'],
      nodes: each({ eth0: 'lan', eth1: 'wan', eth2: 'sync' }),
      clients: {
        client: { ...CLIENT, gateway: GATEWAY },
        etcd: ETCD,
        server: { switch: 'wan', addresses: ['203.0.113.254/24'] },
      },
      arbiter: 'etcd',
      firewall: each(readSample('nat-gateway/nftables.conf')),
    });
    await Promise.all(NODES.map(bootGateway));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    await lab.waitForOwner(GATEWAY, 'alpha');
    lab.spawn('server', 'python3', '-c', ECHO_SERVER);
    client = lab.spawn('client', 'python3', '-u', '-c', ECHO_CLIENT);
    await vi.waitFor(() => expect(client.stderrTail).toBe(reports), PATIENCE);
  });
  afterAll(async () => {
    await lab.destroy();
    removeDirectory(folder);
  });

  it('busy and idle connections survive a planned move there and back', async () => {
    for (const node of ['beta', 'alpha']) {
      await waitUntilReplicatedTo(node);
      await lab.waitUntilHealthy([node]);
      expect(await lab.runCommand(node, ['package', 'move', 'gateway', '--to', node])).toMatchObject({ code: 0 });
      await expectConnectionsToWorkThrough(node);
    }
  });

  it('they survive a power loss, and then a move to the rebooted node', async () => {
    const powerOff = { fault: 'power-off', node: 'alpha' } as const;
    await waitUntilReplicatedTo('beta');
    await lab.injectFault(powerOff);
    await expectConnectionsToWorkThrough('beta');
    await lab.clearFault(powerOff);
    await bootGateway('alpha');
    await waitUntilReplicatedTo('alpha');
    await lab.waitUntilHealthy(['alpha']);
    expect(await lab.runCommand('alpha', ['package', 'move', 'gateway', '--to', 'alpha'])).toMatchObject({ code: 0 });
    await expectConnectionsToWorkThrough('alpha');
    expect(lab.overlaps()).toEqual([]);
  });

  it('baton doctor warns about masquerade, but not about the rules of the sample', async () => {
    const doctor = async (): Promise<string> => (await lab.runCommand('beta', ['doctor'])).stdout.replace(/\s+/g, ' ');
    expect(await doctor()).not.toContain('masquerade');
    await lab.run('beta', 'nft', 'add rule ip gateway translate oifname "eth1" masquerade');
    expect(await doctor()).toContain('Replace masquerade with "snat to 203.0.113.100"');
  });
});
