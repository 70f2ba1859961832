/**
 * Tests the renewal of the lease with packets on the real kernel (rule G9). The lease and the token are long, so that no
 * result depends on the host's speed. `gate-kernel.test.ts` suspends the writer at each step.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { packetTimeouts } from '../../../drivers/gate-extension.js';
import { renewalFrames } from '../../../drivers/linux/gate/packet-rules.js';
import type { GateRelay } from '../../../src/core/io/relay.js';
import { waitUntil } from '../../kit/wait.js';
import { asRoot, Namespace } from './inside.js';
import type { FromWriter, ToWriter, WriterSetting } from './inside/gate-process.js';
import type { FromFrames, ToFrames } from './inside/renewal-frames.js';
import { NamespaceProcess } from './process.js';

const VIP = '10.77.9.200';
const LEASE_MS = 600_000;
const TOKEN_MS = 20_000;
const CONFIG = { addresses: [VIP], nics: ['eth0'], renewLateMaxMs: TOKEN_MS, leaseMs: LEASE_MS };
const TIMEOUTS = packetTimeouts(LEASE_MS, TOKEN_MS);
const WAIT = { withinMs: 60_000 };
const UNIT_MS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 };

let node: Namespace;
let client: Namespace;
let writer: NamespaceProcess<ToWriter, FromWriter>;
let processes: { end(): Promise<void> }[];
let ids = 0;

const next = <K extends FromWriter['kind']>(kind: K) =>
  writer.next((said): said is Extract<FromWriter, { kind: K }> => said.kind === kind);
const nft = (text: string): string => node.run('nft', text);
const now = (): number => Number(process.hrtime.bigint()) / 1e6;

function inspect() {
  writer.send({ ask: 'inspect' });
  return next('inspected');
}

async function startWriter(given: Partial<WriterSetting> = {}): Promise<void> {
  const setting = JSON.stringify({ ...CONFIG, ...given });
  writer = new NamespaceProcess(node, new URL('./inside/gate-process.ts', import.meta.url), setting);
  processes.push(writer);
  await next('relay-probed');
  await rulesInstalled();
}

async function rulesInstalled(): Promise<void> {
  await sleep(100);
  await inspect();
}

/** Returns the number of transactions that the write took. */
async function write(forMs: number | null, more: { held?: string[]; relays?: GateRelay[] } = {}): Promise<number> {
  const before = (await inspect()).transactions;
  writer.send({ ask: 'write', id: ++ids, held: [VIP], forMs, ...more });
  expect((await next('gate-written')).outcome).toEqual({ ok: true });
  return (await inspect()).transactions - before;
}

/** Returns the remaining seconds of the lease in each table, as nft(8) lists them. */
function leasesLeftS(families = ['arp', 'inet']): number[] {
  return families.map((family) => {
    const [, left = ''] = /expires (\w+)/.exec(nft(`list set ${family} baton lease_timer`)) ?? [];
    const parts = [...left.matchAll(/(\d+)(ms|[dhms])/g)];
    return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNIT_MS[unit as 'ms'], 0) / 1000;
  });
}

function expectLeases(fromS: number, toS: number, families?: string[]): void {
  for (const leftS of leasesLeftS(families)) {
    expect(leftS).toBeGreaterThanOrEqual(fromS);
    expect(leftS).toBeLessThanOrEqual(toS);
  }
}

function answers(): boolean {
  client.ip('neigh flush dev eth0');
  return client.run('sh', '-c', `ping -c 1 -W 1 ${VIP} >/dev/null; echo $?`).trim() === '0';
}

async function startSender(namespace = node): Promise<(request: ToFrames) => Promise<string[]>> {
  const url = new URL('./inside/renewal-frames.ts', import.meta.url);
  const sender = new NamespaceProcess<ToFrames, FromFrames>(namespace, url);
  processes.push(sender);
  const send = async (request: ToFrames): Promise<string[]> => {
    sender.send(request);
    return (await sender.next(() => true)).recorded;
  };
  await send({ frames: [], mark: 0 });
  return send;
}

const markOfRules = (): number => Number(/meta mark != (\w+)/.exec(nft('list chain arp baton renew'))![1]);

describe.skipIf(!asRoot)('G9: renewing the lease with packets (needs root)', { timeout: 600_000 }, () => {
  beforeEach(() => {
    [node, client, processes] = [new Namespace('renewal', 'a'), new Namespace('renewal', 'b'), []];
    node.ip(`link add eth0 up type veth peer name eth0 netns ${client.name}`);
    client.ip('link set eth0 up');
    node.ip('link set lo up');
    node.ip(`addr add ${VIP}/24 dev eth0`);
    client.ip('addr add 10.77.9.2/24 dev eth0');
  });

  afterEach(async () => {
    await Promise.all(processes.map((each) => each.end()));
    for (const namespace of [node, client]) namespace.remove();
  });

  it('only the extension of an ordinary lease needs no transaction, also if the host drops all its packets', async () => {
    nft('table inet host { chain o { type filter hook output priority 0; policy drop; }; }');
    nft('table arp host { chain i { type filter hook input priority 0; policy drop; }; }');
    await startWriter();
    expect(await write(100_000), 'opening').toBe(2);
    expectLeases(60, 100);
    expect(await write(LEASE_MS), 'extending').toBe(0);
    expectLeases(570, 590);
    expect(await write(300_000), 'shortening').toBe(2);
    expectLeases(260, 290);
    expect(await write(2 * LEASE_MS), 'entering a long lease').toBe(2);
    expect(await write(400_000), 'leaving it').toBe(2);
    expect(await write(500_000, { held: [] }), 'changing the addresses').toBe(2);
    expect(await write(LEASE_MS, { held: [] }), 'extending again').toBe(0);
    expect(await inspect()).toMatchObject({ wrong: [], renewalProblem: null });
  });

  it('a lease that packets have extended expires while the daemon is suspended, and packets do not reopen it', async () => {
    await startWriter({ leaseMs: 4000, renewLateMaxMs: 400 });
    await write(3000);
    expect(await write(4000)).toBe(0);
    const endsBy = now() + 4000;
    writer.signal('SIGSTOP');
    expect(answers()).toBe(true);
    await sleep(endsBy - now());
    expect([answers(), ...leasesLeftS()]).toEqual([false, 0, 0]);
    writer.signal('SIGCONT');
    expect(await write(4000)).toBe(2);
    expect(answers()).toBe(true);
  });

  it('a timeout that is too short for the lease is written again once it fits', async () => {
    await startWriter({ leaseMs: 20_000, renewLateMaxMs: 400 });
    const timeoutMs = packetTimeouts(20_000, 400).leases.find((ms) => ms < 10_000)!;
    await write(6000);
    const before = now();
    expect(await write(timeoutMs + 1400)).toBe(0);
    await sleep(1400);
    const { leftMs } = await inspect();
    expect(now() + leftMs - before).toBeGreaterThan(timeoutMs + 900);
  });

  it('frames that are repeated, lack the mark or come from another host do not extend the lease', async () => {
    await startWriter();
    const [send, sendFromClient] = [await startSender(), await startSender(client)];
    await write(100_000);
    await write(200_000);
    const [mark, recorded] = [markOfRules(), await send({ frames: [], mark: 0 })];
    expect(recorded.length).toBeGreaterThanOrEqual(4);
    // A shorter lease makes the old frames visible, and ends their token early.
    await write(60_000);
    await send({ frames: recorded, mark });
    expectLeases(1, 60);

    const previous = Buffer.from(recorded.at(-2)!, 'hex').subarray(-4);
    const key = Buffer.of(127, 1, 2, 3);
    const frames = [
      ...renewalFrames(TIMEOUTS, { do: 'arm', forMs: TOKEN_MS }, previous, key),
      ...renewalFrames(TIMEOUTS, { do: 'act', forMs: TIMEOUTS.leases[0]! }, key, key),
    ].map((frame) => frame.toString('hex'));
    for (const other of [0, mark - 1]) await send({ frames, mark: other });
    await sendFromClient({ frames, mark, nic: 'eth0' });
    expectLeases(1, 60);
    await send({ frames, mark });
    expectLeases(500, 590);

    await write(null);
    await send({ frames, mark });
    expectLeases(0, 0);
  });

  it('frames that are repeated without pause do not keep the gate of a dead daemon open', async () => {
    await startWriter({ leaseMs: 2000, renewLateMaxMs: 200 });
    const [send, mark] = [await startSender(), markOfRules()];
    await write(1800);
    expect(await write(2000)).toBe(0);
    const endsBy = now() + 2000;
    await writer.end();
    const frames = await send({ frames: [], mark });
    expect(frames.length).toBeGreaterThanOrEqual(4);
    while (now() < endsBy) await send({ frames, mark });
    expectLeases(0, 0);
  });

  it('a frame that waited in a queue does not cut a long lease short', async () => {
    await startWriter();
    const send = await startSender();
    await write(100_000);
    await write(200_000);
    await write(10 * LEASE_MS);
    await send({ frames: await send({ frames: [], mark: 0 }), mark: markOfRules() });
    expectLeases(5900, 6000);
  });

  it('a renewal overtakes a write of the client counters that waits for nftables, but a change does not', async () => {
    await startWriter();
    await write(100_000);
    writer.send({ ask: 'block', isBlocked: true });
    await next('blocked');
    const order = { kind: 'write-gate' as const, held: [VIP], leaseEnd: now() + 500_000 };
    writer.send({ ask: 'burst', orders: [{ ...order, id: 1 }] });
    expect(await next('gate-written')).toMatchObject({ id: 1, outcome: { ok: true } });
    writer.send({
      ask: 'burst',
      orders: [
        { ...order, id: 2, held: [] },
        { ...order, id: 3, leaseEnd: now() + LEASE_MS },
      ],
    });
    await sleep(200);
    expectLeases(400, 500);
    writer.send({ ask: 'block', isBlocked: false });
    expect(await next('gate-written')).toMatchObject({ id: 3, outcome: { ok: true } });
  });

  it('the lease of a relayed move is extended with the others', async () => {
    await startWriter();
    const macs = { mac: '02:00:00:00:00:01', peerMac: '02:00:00:00:00:02' };
    const relays: GateRelay[] = [
      { id: 'web', step: 'returning', drains: true, addresses: [VIP], nic: 'eth0', ...macs },
    ];
    await write(100_000, { relays });
    await rulesInstalled();
    await write(110_000, { relays });
    expect(await write(200_000, { relays })).toBe(0);
    expectLeases(130, 200, ['arp', 'inet', 'netdev']);
    nft('add table inet other');
    await rulesInstalled();
    expect(await write(300_000)).toBeGreaterThan(0);
    expect(await write(400_000)).toBe(0);
  });

  it('the timeouts follow a new configuration', async () => {
    await startWriter();
    await write(100_000);
    writer.send({ ask: 'burst', orders: [{ kind: 'mind-file', ...CONFIG, leaseMs: 2 * LEASE_MS }] });
    await rulesInstalled();
    await write(200_000);
    expect(await write(2 * LEASE_MS)).toBe(0);
    expectLeases(1170, 1190);
  });

  it.each([
    { why: 'lo is down', problem: /ENETDOWN/, change: 'ip link set lo down', repair: 'ip link set lo up' },
    {
      why: 'one kind of frame is lost',
      problem: /do not arrive/,
      change: "nft 'table arp host { chain i { type filter hook input priority -900; policy drop; }; }'",
      repair: 'nft delete table arp host',
    },
  ])('transactions renew the lease while $why', async ({ problem, change, repair }) => {
    await startWriter({ leaseMs: 4000, renewLateMaxMs: 400 });
    await write(3000);
    node.run('sh', '-c', change);
    expect(await write(4000)).toBeGreaterThan(0);
    expect(await inspect()).toMatchObject({ held: [VIP], renewalProblem: expect.stringMatching(problem) as string });
    node.run('sh', '-c', repair);
    await waitUntil('packets work again', async () => (await inspect()).renewalProblem === null, WAIT);
    await write(3900);
    expect(await write(4000)).toBe(0);
  });

  it('the ruleset can be saved and loaded, and the loaded lease opens nothing', async () => {
    await startWriter();
    await write(100_000);
    await write(200_000);
    const saved = nft('list ruleset');
    expect(saved).toContain(
      'ip daddr @renew_token meta protocol @lease_timer update @lease_timer { meta protocol timeout',
    );
    await writer.end();
    nft('flush ruleset');
    nft(saved);
    expect(answers()).toBe(false);
  });

  it('N7: the gate stays open when a killed daemon is replaced, and when its successor exits', async () => {
    await startWriter({ leaseMs: undefined! });
    await write(100_000);
    for (const forMs of [200_000, 300_000]) {
      await writer.end();
      await startWriter();
      expect(answers()).toBe(true);
      await write(forMs);
      expect(await write(forMs + 50_000)).toBe(0);
    }
    await writer.end();
    expect(answers()).toBe(true);
    expectLeases(300, 350);
  });
});
