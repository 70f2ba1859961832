/**
 * Runs the etcd arbiter of a scenario run: one member on a client host, or several members on one client each, with
 * their data in the lab's directory. It represents separate machines, so other load on this host should not affect it.
 */

import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Scenario } from '../scenario/scenario.js';
import type { LabCertificates } from './certificates.js';
import { BackgroundProcess, runUnchecked } from './shell.js';

const CLIENT_PORT = 2379;
const PEER_PORT = 2380;
const READY_WITHIN_MS = 30_000;
const ATTACHED_WITHIN_MS = 300;
/** etcd gets the same priority over this host's other programs as batond does. */
const NICE = '-10';

/** The location of an etcd member. `address` is its client host's IP address, without a prefix length. */
export interface EtcdMemberLocation {
  name: string;
  namespace: string;
  address: string;
}

/** Returns where the scenario runs its etcd members, or an empty list if it has no etcd arbiter. */
export function locateEtcdMembers(
  { topology: { arbiter, clients, members } }: Scenario,
  namespaceOf: (name: string) => string,
): EtcdMemberLocation[] {
  if (arbiter === undefined) return [];
  return [arbiter, ...members].map((member) => {
    const address = clients[member]?.addresses[0]!.split('/')[0];
    if (address === undefined) {
      throw new Error(`the arbiter is configured to run on "${member}", but the topology has no client with that name`);
    }
    return { name: member, namespace: namespaceOf(member), address };
  });
}

interface Member extends EtcdMemberLocation {
  data: string;
  clients: string;
  peers: string;
  running: BackgroundProcess | null;
}

export class LabEtcdCluster {
  readonly #members: Member[];
  readonly #backup: string;
  readonly #certificates: LabCertificates | null;

  /** `folder` receives the members' data. With `certificates`, etcd requires a client certificate. */
  constructor(locations: readonly EtcdMemberLocation[], folder: string, certificates: LabCertificates | null = null) {
    this.#certificates = certificates;
    this.#backup = join(folder, 'etcd.backup');
    this.#members = locations.map((location) => {
      const host = location.address.includes(':') ? `[${location.address}]` : location.address;
      // A single-member cluster has no peers, so it uses loopback and need not wait for a network address.
      const peers = `http://${locations.length === 1 ? '127.0.0.1' : host}:${PEER_PORT}`;
      const data = join(folder, `etcd-${location.name}`);
      return {
        ...location,
        data,
        clients: `${certificates === null ? 'http' : 'https'}://${host}:${CLIENT_PORT}`,
        peers,
        running: null,
      };
    });
  }

  /** Starts the members and resolves once etcd answers. Otherwise it throws an Error that includes etcd's output. */
  async start(name?: string): Promise<void> {
    for (const member of this.#named(name)) await this.#launch(member);
    await this.#untilReady(this.#named(name)[0]!);
  }

  async signal(signal: NodeJS.Signals, name?: string): Promise<string[]> {
    const members = name === 'leader' ? [await this.#leader()] : this.#named(name);
    for (const member of members) member.running?.signal(signal);
    return members.map((member) => member.name);
  }

  async stop(name?: string): Promise<string[]> {
    const members = name === 'leader' ? [await this.#leader()] : this.#named(name);
    await Promise.all(members.map(async (member) => member.running?.stop()));
    for (const member of members) member.running = null;
    return members.map((member) => member.name);
  }

  /** Delays each of etcd's file syncs by `byMs`, until the returned function is called. */
  async slowSyncs(byMs: number): Promise<() => Promise<void>> {
    const syncs = 'fsync,fdatasync';
    const args = [
      '-f',
      '-qq',
      '-o',
      '/dev/null',
      '-e',
      `trace=${syncs}`,
      '-e',
      `inject=${syncs}:delay_exit=${byMs * 1000}`,
    ];
    const tracers = this.#members.flatMap(({ running }) =>
      running?.pid === undefined ? [] : [new BackgroundProcess('strace', [...args, '-p', `${running.pid}`])],
    );
    await sleep(ATTACHED_WITHIN_MS);
    const gone = tracers.find((tracer) => !tracer.isRunning);
    if (gone) throw new Error(`strace: ${gone.stderrTail}`);
    return async () => {
      for (const tracer of tracers) tracer.signal('SIGTERM');
      await Promise.all(tracers.map((tracer) => tracer.ended));
    };
  }

  /** Restarts etcd, which closes existing connections and leaves requests unanswered for `awayMs`. */
  async restart(awayMs: number): Promise<void> {
    await this.stop();
    await sleep(awayMs);
    for (const member of this.#members) await this.#launch(member);
  }

  async forget(): Promise<void> {
    await this.stop();
    for (const { data } of this.#members) await rm(data, { recursive: true, force: true });
    await this.start();
  }

  async backUp(): Promise<void> {
    await rm(this.#backup, { force: true });
    await this.#etcdctlOrThrow(this.#members[0]!, ['snapshot', 'save', this.#backup]);
  }

  /** Restores every member from the same backup, as etcd's manual prescribes. */
  async restore(): Promise<void> {
    await this.stop();
    for (const member of this.#members) {
      await rm(member.data, { recursive: true, force: true });
      await this.#etcdctlOrThrow(member, [
        ...['snapshot', 'restore', this.#backup, '--name', member.name, '--data-dir', member.data],
        ...['--initial-cluster', this.#initialCluster(), '--initial-advertise-peer-urls', member.peers],
      ]);
    }
    await this.start();
  }

  #named(name: string | undefined): Member[] {
    if (name === undefined) return this.#members;
    const found = this.#members.filter((member) => member.name === name);
    if (found.length === 0) throw new Error(`the arbiter has no member "${name}"`);
    return found;
  }

  #initialCluster(): string {
    return this.#members.map(({ name, peers }) => `${name}=${peers}`).join(',');
  }

  async #launch(member: Member): Promise<void> {
    const { name, namespace, data, clients, peers } = member;
    const args = [
      ...['--name', name, '--data-dir', data, '--log-level', 'error'],
      ...['--listen-client-urls', clients, '--advertise-client-urls', clients],
      ...[
        '--listen-peer-urls',
        peers,
        '--initial-advertise-peer-urls',
        peers,
        '--initial-cluster',
        this.#initialCluster(),
      ],
    ];
    if (this.#certificates) args.push(...serverTlsArgs(this.#certificates));
    await runUnchecked('ip', ['-n', namespace, 'link', 'set', 'lo', 'up']);
    member.running = new BackgroundProcess('nice', ['-n', NICE, 'ip', 'netns', 'exec', namespace, 'etcd', ...args]);
  }

  async #untilReady(member: Member): Promise<void> {
    const deadline = performance.now() + READY_WITHIN_MS;
    for (;;) {
      if (!member.running?.isRunning) {
        throw new Error(`etcd exited during startup: ${member.running?.stderrTail ?? ''}`);
      }
      if ((await this.#etcdctl(member, ['get', 'ready'])).code === 0) return;
      if (performance.now() > deadline) throw new Error(`etcd does not answer: ${member.running.stderrTail}`);
      await sleep(50);
    }
  }

  async #leader(): Promise<Member> {
    for (const member of this.#members) {
      if (member.running === null) continue;
      const { code, stdout } = await this.#etcdctl(member, ['endpoint', 'status', '-w', 'json']);
      if (code !== 0) continue;
      const [{ Status }] = JSON.parse(stdout) as [{ Status: { header: { member_id: number }; leader: number } }];
      if (Status.header.member_id === Status.leader) return member;
    }
    throw new Error('the arbiter has no leader');
  }

  async #etcdctlOrThrow(member: Member, args: readonly string[]): Promise<void> {
    const { code, stderr } = await this.#etcdctl(member, args, '10s');
    if (code !== 0) throw new Error(`etcdctl ${args.join(' ')}: ${stderr.trim()}`);
  }

  #etcdctl({ namespace, clients }: Member, args: readonly string[], withinS = '1s') {
    const ask = ['netns', 'exec', namespace, 'etcdctl', '--endpoints', clients, '--command-timeout', withinS];
    return runUnchecked('ip', [...ask, ...(this.#certificates ? clientTlsArgs(this.#certificates) : []), ...args]);
  }
}

function serverTlsArgs(certificates: LabCertificates): string[] {
  const { server, ca } = certificateFiles(certificates);
  return ['--cert-file', server.cert, '--key-file', server.key, '--client-cert-auth', '--trusted-ca-file', ca];
}

function clientTlsArgs(certificates: LabCertificates): string[] {
  const { client, ca } = certificateFiles(certificates);
  return ['--cacert', ca, '--cert', client.cert, '--key', client.key];
}

function certificateFiles(certificates: LabCertificates) {
  const of = (name: string) => ({ cert: certificates.path(`${name}.pem`), key: certificates.path(`${name}.key`) });
  return { ca: certificates.path('authority.pem'), server: of('server'), client: of('client') };
}
