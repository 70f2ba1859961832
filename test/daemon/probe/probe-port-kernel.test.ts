/** Probes real daemons as a load balancer would, at the nodes' own addresses. Each test continues from the last. */

import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { BackgroundProcess, runUnchecked } from '../../../drivers/namespaces/shell.js';
import { plainNetwork } from '../../bench/network.js';

const NODES = ['alpha', 'beta'];
const PORT = 62_000;
const PATIENCE = { timeout: 20_000, interval: 20 };
const PROBE = `
import socket, sys
try: connection = socket.create_connection((sys.argv[1], ${PORT}), 0.5)
except ConnectionRefusedError: sys.exit('refused')
except TimeoutError: sys.exit('no handshake')
connection.sendall(b'GET /health HTTP/1.1\\r\\nHost: probe\\r\\n\\r\\n')
try: sys.exit(connection.recv(99).decode().splitlines()[0])
except TimeoutError: sys.exit('handshake only')`;
const OK = 'HTTP/1.1 200 OK';
const reason = kernelLabUnavailableReason();

describe.skipIf(reason !== null)(`the probe port ${reason ?? ''}`, () => {
  const lab = new NamespacesLab();
  const python = (host: string, program: string, ...args: string[]): string[] => [
    'netns',
    'exec',
    lab.namespaceOf(host),
    'python3',
    '-c',
    program,
    ...args,
  ];
  const probe = async (address: string): Promise<string> =>
    (await runUnchecked('ip', python('client', PROBE, address))).stderr.trim();
  const expectProbes = (...results: string[]): Promise<void> =>
    vi.waitFor(async () => expect(await Promise.all(['10.77.0.1', '10.77.0.2'].map(probe))).toEqual(results), PATIENCE);
  const alarms = async (node: string): Promise<string[]> => (await lab.status(node))!.alarms.map(({ text }) => text);
  const move = (to: string): Promise<void> =>
    vi.waitFor(
      async () =>
        expect(await lab.runCommand('alpha', ['package', 'move', 'web', '--to', to])).toMatchObject({ code: 0 }),
      PATIENCE,
    );

  beforeAll(async () => {
    const web = { nodes: NODES, probePort: PORT, resources: [{ address: '10.77.0.100', net: 'public' }] };
    lab.watchOnly([]);
    await lab.build(plainNetwork(NODES, [], { quorum: 'none', packages: { web } }));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
  });
  afterAll(() => lab.destroy());

  it('answers only on the active node, and follows a move', async () => {
    await expectProbes(OK, 'refused');
    await move('beta');
    await expectProbes('refused', OK);
  });

  it(
    'sends no reset from the active node while its daemon restarts, although the standby does',
    { tags: 'release' },
    async () => {
      const loop = `import socket, sys, time
last = None
while True:
    try: socket.create_connection(('10.77.0.2', ${PORT}), 0.05).close(); now = 'open'
    except OSError as error: now = type(error).__name__
    if now != last: print(last := now, file=sys.stderr, flush=True)
    time.sleep(0.01)`;
      const prober = new BackgroundProcess('ip', python('client', loop));
      onTestFinished(() => prober.stop());
      await vi.waitFor(() => expect(prober.stderrTail).toContain('open'), PATIENCE);
      await lab.injectFault({ fault: 'restart', node: 'beta' });
      await vi.waitFor(() => expect(prober.stderrTail).toMatch(/TimeoutError\nopen$/), PATIENCE);
      expect(prober.stderrTail).not.toContain('Refused');
      await expectProbes('refused', OK);
    },
  );

  it('completes no TCP handshake for a hung daemon after its lease has expired', { tags: 'release' }, async () => {
    const freeze = { fault: 'freeze', node: 'beta' } as const;
    await lab.injectFault(freeze);
    await vi.waitFor(async () => expect(await probe('10.77.0.1')).toBe(OK), PATIENCE);
    expect(await probe('10.77.0.2')).toBe('no handshake');
    await lab.clearFault(freeze);
    await vi.waitFor(
      async () => expect((await Promise.all(['10.77.0.1', '10.77.0.2'].map(probe))).sort()).toEqual([OK, 'refused']),
      PATIENCE,
    );
  });

  it('raises an alarm while another program has the port, and then opens it', { tags: 'release' }, async () => {
    if ((await probe('10.77.0.2')) === OK) await move('alpha');
    const squat = `import socket, sys, time\nserver = socket.create_server(('', ${PORT}))\nprint('ready', file=sys.stderr, flush=True)\ntime.sleep(60)`;
    const squatter = new BackgroundProcess('ip', python('beta', squat));
    await vi.waitFor(() => expect(squatter.stderrTail).toBe('ready'), PATIENCE);
    await move('beta');
    const text = `the probe port ${PORT} of web cannot be opened, because another program is using it`;
    await vi.waitFor(async () => expect(await alarms('beta')).toContain(text), PATIENCE);
    await squatter.stop();
    await expectProbes('refused', OK);
    await vi.waitFor(async () => expect(await alarms('beta')).not.toContain(text), PATIENCE);
  });
});
