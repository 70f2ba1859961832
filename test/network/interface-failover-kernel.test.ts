/**
 * Opens new TCP connections to every form of virtual IP after every kind of interface failover. Pings would not do,
 * because the kernel answers an IPv6 ping through the interface on which it arrived, whatever the routes say.
 *
 *     alpha ══ left ─┬─ client
 *                    └─ router ── remote
 */

import { execFile, execFileSync, spawn } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../drivers/namespaces/lab.js';
import { parseFault, type Scenario } from '../../drivers/scenario/scenario.js';
import { parseScenario } from '../../src/simulation/load.js';
import { printJournalOnFailure } from '../journal-on-failure.js';

const PATIENTLY = { timeout: 20_000 };
/** A route that was left behind may expire after 20 s, so the wait for connections must be shorter. */
const CONNECTS_WITHIN = { timeout: 10_000 };

/** Returns each way to write a virtual IP. `n` distinguishes two sets of them. */
const spellings = (n: number): string[] => [
  `10.77.0.1${n}0`,
  `10.77.0.1${n}1/32`,
  `10.77.0.1${n}2/24`,
  `10.8${n}.0.100/24`,
  `10.89.0.1${n}0`,
  `fd77::1${n}0`,
  `fd77::1${n}1/128`,
  `fd77::1${n}2/64`,
  `fd8${n}::100/64`,
  `fd89::1${n}0`,
];
const RESOURCES = [
  ...spellings(0).map((address) => ({ address, net: 'public' })),
  ...spellings(1).map((address) => ({ address, net: 'public', mac: '02:00:5e:00:01:64' })),
];
const ADDRESSES = ['10.77.0.1', 'fd77::1', ...RESOURCES.map(({ address }) => address.split('/')[0]!)];

const inEverySubnet = (host: number): string[] =>
  [77, 80, 81, 89].flatMap((subnet) => [`10.${subnet}.0.${host}/24`, `fd${subnet}::${host}/64`]);

const network = (options: object): Scenario =>
  parseScenario(
    JSON.stringify({
      title: 'interface failovers',
      topology: {
        switches: ['left', 'outside'],
        nodes: { alpha: { eth0: 'left', eth1: 'left' }, beta: { eth0: 'left' } },
        routes: { alpha: ['default via 10.77.0.254 dev eth0', 'default via fd77::254 dev eth0'] },
        clients: {
          client: { switch: 'left', addresses: inEverySubnet(200) },
          router: { switch: 'left', addresses: inEverySubnet(254) },
          remote: { switch: 'outside', addresses: ['10.98.0.1/24'] },
        },
      },
      cluster: {
        quorum: 'none',
        nets: {
          public: { heartbeat: 'public', targets: ['10.77.0.254'], upDelay: '200ms', flapMax: 10, ...options },
        },
        nodes: {
          alpha: { public: { primary: 'eth0', standby: ['eth1'], address: ['10.77.0.1/24', 'fd77::1/64'] } },
          beta: { public: { primary: 'eth0', address: ['10.77.0.2/24', 'fd77::2/64'] } },
        },
        packages: { web: { nodes: ['alpha'], resources: RESOURCES } },
      },
      steps: [],
      until: '1s',
    }),
    'interface-failovers.yaml',
  );

/** A fault, the end of a fault or a command, and the interface that is active afterward. */
type Step = ['fault' | 'heal' | 'command', string, string];

const failoverAndBack = (fault: string): Step[] => [
  ['fault', fault, 'eth1'],
  ['heal', fault, 'eth0'],
];

/** Each silent failure has its own cluster, because two within a minute count as packet loss and delay the failback. */
const SEQUENCES: Record<string, Step[]> = {
  'commands and failures that the kernel reports': [
    ['command', 'link switch alpha --net public --to eth1', 'eth1'],
    ['command', 'link switch alpha --net public --to eth0', 'eth0'],
    ...failoverAndBack('admin-down alpha.eth0'),
    ...failoverAndBack('cut alpha.eth0'),
    // The failback must have left nothing on the standby.
    ['fault', 'drop both alpha.eth1', 'eth0'],
    ['heal', 'drop both alpha.eth1', 'eth0'],
    ['fault', 'delete alpha.eth0', 'eth1'],
  ],
  'a silent failure': failoverAndBack('drop both alpha.eth0'),
  'a one-way failure': failoverAndBack('drop out alpha.eth0'),
};
const CASES = Object.keys(SEQUENCES).flatMap((name) =>
  [{}, { mac: 'follow' }].map((options) => [name, options] as const),
);

const SERVER = `net.createServer((socket) => socket.on('error', () => {}).end('served')).listen(80)`;
/** Prints each address from which a new connection receives nothing. */
const CLIENT = `
  for (const address of process.argv.slice(1)) {
    const socket = net.connect(80, address).setTimeout(1500, () => socket.destroy());
    socket.on('error', () => {}).on('close', () => socket.bytesRead || console.log(address)).resume();
  }`;

function connectRemoteClient(lab: NamespacesLab): void {
  const [router, remote] = [lab.namespaceOf('router'), lab.namespaceOf('remote')];
  for (const command of [
    `-n ${router} link add far type veth peer name far netns ${remote}`,
    `netns exec ${router} sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1`,
    ...[router, remote].flatMap((namespace, i) => [
      `-n ${namespace} link set far up`,
      `-n ${namespace} address add 10.99.0.${i + 1}/24 dev far`,
      `-n ${namespace} address add fd99::${i + 1}/64 dev far nodad`,
    ]),
    `-n ${remote} route replace default via 10.99.0.1`,
    `-n ${remote} route replace default via fd99::1`,
  ]) {
    execFileSync('ip', command.split(' '));
  }
}

const reason = kernelLabUnavailableReason(network({}));

it.skipIf(reason !== null).for(CASES)(
  `every virtual IP accepts connections after %s, on a network with %j ${reason ?? ''}`,
  { timeout: 240_000, tags: 'release' },
  async ([name, options]) => {
    const lab = new NamespacesLab();
    onTestFinished(() => lab.destroy());
    printJournalOnFailure(lab);
    lab.watchOnly([]);
    await lab.build(network(options));
    connectRemoteClient(lab);
    // Without a higher priority, a busy host could look like a failed connection.
    const runOn = (host: string): string[] => [
      'netns',
      'exec',
      lab.namespaceOf(host),
      'nice',
      '-n',
      '-15',
      process.execPath,
      '-e',
    ];
    const server = spawn('ip', [...runOn('alpha'), SERVER], { stdio: 'ignore' });
    onTestFinished(() => void server.kill());
    const unservedFrom = async (host: string): Promise<string[]> => {
      const { stdout } = await promisify(execFile)('ip', [...runOn(host), CLIENT, ...ADDRESSES]);
      return stdout.split('\n').flatMap((address) => (address === '' ? [] : `${address} from ${host}`));
    };
    const unserved = async (): Promise<string[]> => (await Promise.all(['client', 'remote'].map(unservedFrom))).flat();
    const activeInterface = async (): Promise<string | undefined> => (await lab.status('alpha'))?.nets[0]?.carrier;

    await Promise.all(['alpha', 'beta'].map((node) => lab.startDaemon(node)));
    await expect.poll(unserved, PATIENTLY).toEqual([]);
    for (const [kind, text, active] of SEQUENCES[name]!) {
      const message = `after the ${kind} "${text}"`;
      if (kind === 'fault') await lab.injectFault(parseFault(text));
      else if (kind === 'heal') await lab.clearFault(parseFault(text));
      else await expect.poll(() => lab.runCommand('alpha', text.split(' ')), PATIENTLY).toMatchObject({ code: 0 });
      await expect.poll(activeInterface, { ...PATIENTLY, message }).toBe(active);
      await expect.poll(unserved, { ...CONNECTS_WITHIN, message }).toEqual([]);
    }
  },
);
