/**
 * In CI, test/simulation/scenarios-kernel.test.ts covers this feature.
 * @module-tag release
 */

import { readdirSync, existsSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { runUnchecked, runOrThrow } from '../../../drivers/namespaces/shell.js';
import { parseFault, scenarioSchema, type Scenario } from '../../../drivers/scenario/scenario.js';
import { waitUntil } from '../../kit/wait.js';
import { asRoot } from '../linux/inside.js';

/** Returns a scenario in which no daemon runs and the client probes the addresses of alpha. */
function scenario(topology: Record<string, unknown> = {}): Scenario {
  const parsed = scenarioSchema.parse({
    title: 'a lab of its own',
    topology: {
      switches: ['left', 'right'],
      trunks: ['left-right'],
      nodes: { alpha: { eth0: 'left', eth1: 'right' } },
      clients: {
        probe: {
          switch: 'left',
          addresses: ['10.77.0.254/24', 'fd77::fe/64'],
          probes: ['10.77.0.1', 'fd77::1'],
          tcp: ['10.77.0.1'],
        },
      },
      ...topology,
    },
    cluster: {
      nets: { public: {} },
      nodes: { alpha: { public: { primary: 'eth0', standby: ['eth1'], address: ['10.77.0.1/24', 'fd77::1/64'] } } },
    },
    steps: [],
    until: '10s',
  });
  return { ...parsed, name: 'lab-test' };
}

/** The longest delay that a busy machine may impose on a prober that sends every millisecond. */
const LATE_MAX_MS = 100;

const pause = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Waits until a condition becomes true, and throws after `withinMs`. */
async function until(what: () => boolean | Promise<boolean>, withinMs = 5000): Promise<void> {
  await waitUntil(String(what), what, { withinMs, everyMs: 10 });
}

function namespacesWith(prefix: string): string[] {
  return existsSync('/run/netns') ? readdirSync('/run/netns').filter((name) => name.startsWith(prefix)) : [];
}

describe.skipIf(!asRoot)('the network namespace lab (needs root)', () => {
  let lab: NamespacesLab;
  const alpha = (): string => lab.namespaceOf('alpha');
  const hasCarrier = async (nic: string): Promise<boolean> =>
    (await runOrThrow('ip', ['-n', alpha(), '-o', 'link', 'show', nic])).includes('LOWER_UP');
  const answers = (address: string): boolean => {
    const asked = lab.now();
    const probe = lab.probes().find((p) => p.address === address);
    // For an ongoing outage, the gap extends to the time of the query.
    return probe !== undefined && probe.answered > 0 && !probe.gaps.some((gap) => gap.toMs >= asked);
  };
  const inject = (fault: string): Promise<void> => lab.injectFault(parseFault(fault));
  const heal = (fault: string): Promise<void> => lab.clearFault(parseFault(fault));

  const build = async (topology?: Record<string, unknown>): Promise<void> => {
    await lab.build(scenario(topology));
    await until(() => answers('10.77.0.1') && answers('fd77::1'));
    lab.begin();
  };

  beforeEach(() => {
    lab = new NamespacesLab();
  });
  afterEach(() => lab.destroy());

  it("the lab builds the scenario's topology and leaves nothing behind when it is destroyed", async () => {
    await build({
      routes: { alpha: ['default via 10.77.0.254 dev eth0 metric 50', 'fd99::/48 via fd77::fe dev eth0'] },
    });
    expect(await lab.kernelState('alpha')).toEqual({
      addresses: { eth0: ['10.77.0.1/24', 'fd77::1/64'], eth1: [] },
      routes: ['default via 10.77.0.254 dev eth0 metric 50', 'fd99::/48 via fd77::fe dev eth0'],
    });
    await until(() => lab.connections().some((c) => c.alive));
    expect(await lab.status('alpha')).toBeNull();
    const prefix = alpha().replace(/alpha$/, '');
    expect(namespacesWith(prefix)).toHaveLength(4);
    await lab.destroy();
    expect(namespacesWith(prefix)).toEqual([]);
    await lab.destroy();
  });

  it('the lab removes a partly built network after a build failure', async () => {
    await expect(lab.build(scenario({ routes: { alpha: ['default via 10.99.0.1 dev eth0'] } }))).rejects.toThrow(
      /ip .*-batch/,
    );
    await lab.destroy();
    expect(namespacesWith(alpha().replace(/alpha$/, ''))).toEqual([]);
  });

  it.each([
    ['cut alpha.eth0', false, false],
    ['drop in alpha.eth0', true, false],
    ['drop out alpha.eth0', true, false],
    ['drop both alpha.eth0', true, false],
    ['loss 100% alpha.eth0', true, false],
    ['loss 100%', true, false],
    ['client-off probe', true, false],
    ['switch-off left', false, false],
    ['switch-mute left', true, false],
    ['admin-down alpha.eth1', true, true],
    ['trunk left-right', true, true],
  ])(
    'the fault `%s` has the expected effect (carrier on eth0: %s, addresses reachable: %s), and healing it restores connectivity',
    async (fault, carrier, answered) => {
      await build();
      await inject(fault);
      await pause(50);
      expect(await hasCarrier('eth0')).toBe(carrier);
      await until(() => answers('10.77.0.1') === answered && answers('fd77::1') === answered);
      await heal(fault);
      await until(() => answers('10.77.0.1') && answers('fd77::1'));
      await until(() => lab.connections().some((c) => c.alive));
      await expect(heal(fault)).rejects.toThrow(/is not active/);
    },
  );

  it('cutting a trunk separates the switches without any node losing its carrier', async () => {
    await build();
    await runOrThrow('ip', ['netns', 'exec', alpha(), 'sysctl', '-q', '-w', 'net.ipv4.conf.all.arp_ignore=1']);
    await runOrThrow('ip', ['-n', alpha(), 'address', 'add', '10.77.0.9/24', 'dev', 'eth1']);
    const reaches = async (): Promise<boolean> =>
      (await runUnchecked('ip', ['netns', 'exec', alpha(), 'ping', '-c1', '-W1', '-I', 'eth1', '10.77.0.254'])).code ===
      0;
    expect(await reaches()).toBe(true);
    await inject('trunk left-right');
    expect(await reaches()).toBe(false);
    expect([await hasCarrier('eth0'), await hasCarrier('eth1')]).toEqual([true, true]);
    await heal('trunk left-right');
    await until(reaches);
  });

  /** Pings the client from alpha, and returns which of the two directions worked. */
  async function pingClient(nic: string, bytes: number): Promise<string> {
    const countRequests = async (): Promise<string> =>
      /IcmpInEchos +(\d+)/.exec(
        await runOrThrow('ip', ['netns', 'exec', lab.namespaceOf('probe'), 'nstat', '-asz']),
      )![1]!;
    const before = await countRequests();
    const ping = ['ping', '-c1', '-W0.2', `-s${bytes}`, '-I', nic, '10.77.0.254'];
    if ((await runUnchecked('ip', ['netns', 'exec', alpha(), ...ping])).code === 0) return 'answered';
    return (await countRequests()) === before ? 'request lost' : 'reply lost';
  }

  it('the fault `loss` selects frames by cable, direction and size', async () => {
    await build();
    await runOrThrow('ip', ['netns', 'exec', alpha(), 'sysctl', '-q', '-w', 'net.ipv4.conf.all.arp_ignore=1']);
    await runOrThrow('ip', ['-n', alpha(), 'address', 'add', '10.77.0.9/24', 'dev', 'eth1']);
    for (const [fault, nic, outcome] of [
      ['loss 100% alpha.eth0 out large', 'eth0', 'request lost'],
      ['loss 100% alpha.eth0 in large', 'eth0', 'reply lost'],
      ['loss 100% left-right out large', 'eth1', 'reply lost'],
      ['loss 100% right-left out large', 'eth1', 'request lost'],
      ['loss 0.001% large', 'eth1', 'answered'],
    ] as const) {
      await inject(fault);
      expect([await pingClient(nic, 56), await pingClient(nic, 1400)], fault).toEqual(['answered', outcome]);
      await heal(fault);
    }
  });

  it('a single burst of loss ends by itself, and periodic bursts end when they are healed', async () => {
    await build();
    const countGaps = (): number => lab.probes()[0]!.gaps.filter((gap) => gap.toMs - gap.fromMs > 150).length;
    await inject('loss 100% alpha.eth0 for 300ms');
    await until(() => countGaps() >= 1 && answers('10.77.0.1'));
    await inject('loss 100% alpha.eth0 for 300ms every 600ms');
    await until(() => countGaps() >= 3);
    await heal('loss 100% alpha.eth0 for 300ms every 600ms');
    expect(await runOrThrow('ip', ['netns', 'exec', lab.namespaceOf('left'), 'nft', 'list', 'tables'])).toBe('');
  });

  it('a deleted NIC is restored with the same name, MAC and switch port', async () => {
    await build();
    const macOf = async (): Promise<string | undefined> =>
      /link\/ether (\S+)/.exec(await runOrThrow('ip', ['-n', alpha(), 'link', 'show', 'eth0']))?.[1];
    const mac = await macOf();
    await inject('delete alpha.eth0');
    expect((await lab.kernelState('alpha')).addresses).toEqual({ eth1: [] });
    await heal('delete alpha.eth0');
    expect(await macOf()).toBe(mac);
    await runOrThrow('ip', ['-n', alpha(), 'address', 'add', '10.77.0.1/24', 'dev', 'eth0']);
    await until(() => answers('10.77.0.1'));
  });

  it('the lab can rename a NIC, restore its name, and remove an address', async () => {
    await build();
    await inject('rename alpha.eth1 lan7');
    expect(Object.keys((await lab.kernelState('alpha')).addresses)).toEqual(['eth0', 'lan7']);
    await heal('rename alpha.eth1 lan7');
    await inject('remove-address alpha fd77::1');
    expect((await lab.kernelState('alpha')).addresses).toEqual({ eth0: ['10.77.0.1/24'], eth1: [] });
  });

  it('the simulated network manager flushes a NIC that loses its carrier, and restores its configuration when the carrier returns', async () => {
    const routes = [
      'default via 10.77.0.254 dev eth0',
      'default via fd77::fe dev eth0',
      '10.9.0.0/16 via 10.77.0.254 dev eth0 metric 7 mtu 1400',
    ];
    await build({ routes: { alpha: routes } });
    const before = await lab.kernelState('alpha');
    await inject('manager alpha.eth0');
    await inject('cut alpha.eth0');
    await until(
      async () =>
        JSON.stringify(await lab.kernelState('alpha')) ===
        JSON.stringify({ addresses: { eth0: [], eth1: [] }, routes: [] }),
    );
    await heal('cut alpha.eth0');
    await until(async () => JSON.stringify(await lab.kernelState('alpha')) === JSON.stringify(before));
    await heal('manager alpha.eth0');
  });

  it("the lab's probes correctly measure an outage of known length", async () => {
    await build();
    const from = lab.now();
    await inject('drop in alpha.eth0');
    const inForce = lab.now();
    await pause(120);
    const healing = lab.now();
    await heal('drop in alpha.eth0');
    const to = lab.now();
    await until(() => answers('10.77.0.1'));
    for (const { address, gaps } of lab.probes()) {
      const longest = gaps.reduce((a, b) => (b.toMs - b.fromMs > a.toMs - a.fromMs ? b : a));
      // The fault took effect and was healed at some point during the two calls. The probes sample once per
      // millisecond.
      expect(longest.fromMs, address).toBeGreaterThanOrEqual(from);
      expect(longest.fromMs, address).toBeLessThanOrEqual(inForce + LATE_MAX_MS);
      expect(longest.toMs, address).toBeGreaterThanOrEqual(healing);
      expect(longest.toMs, address).toBeLessThanOrEqual(to + LATE_MAX_MS);
    }
    // TCP resumes only after its retransmission timeout, which is later than pings do.
    await until(() => lab.connections()[0]!.pauseMaxMs > 100);
    expect(lab.connections()).toMatchObject([{ alive: true }]);
  });

  it('the lab records address announcements, and a client with a stuck ARP cache is updated only by them', async () => {
    await build({
      clients: {
        probe: {
          switch: 'left',
          addresses: ['10.77.0.254/24', 'fd77::fe/64'],
          probes: ['10.77.0.1', 'fd77::1'],
          stuck: true,
        },
      },
    });
    await inject('drop both alpha.eth0');
    await runOrThrow('ip', ['-n', alpha(), 'address', 'del', '10.77.0.1/24', 'dev', 'eth0']);
    await runOrThrow('ip', ['netns', 'exec', alpha(), 'sysctl', '-q', '-w', 'net.ipv4.conf.all.arp_ignore=1']);
    await runOrThrow('ip', ['-n', alpha(), 'address', 'add', '10.77.0.1/24', 'dev', 'eth1']);
    await pause(1500);
    expect(answers('10.77.0.1')).toBe(false);
    await runOrThrow('ip', ['netns', 'exec', alpha(), 'sysctl', '-q', '-w', 'net.ipv4.conf.eth1.arp_notify=1']);
    // With arp_notify set, the kernel announces a new MAC.
    await runOrThrow('ip', ['-n', alpha(), 'link', 'set', 'eth1', 'address', '02:ba:70:00:09:09']);
    await until(() => answers('10.77.0.1'));
    expect(lab.announcements()).toContainEqual(
      expect.objectContaining({ client: 'probe', address: '10.77.0.1', mac: '02:ba:70:00:09:09', form: 'arp-request' }),
    );
  });

  it.each(['239.77.0.1', 'ff15::77'])(
    'the lab sends and receives traffic for the multicast group %s',
    async (group) => {
      await build({ multicast: { node: 'alpha', nic: 'eth0', group, from: 'probe' } });
      await until(() => lab.multicastReceived('alpha', lab.now() - 200) > 3);
      await inject('drop in alpha.eth0');
      await pause(100);
      const since = lab.now();
      await pause(200);
      expect(lab.multicastReceived('alpha', since)).toBe(0);
    },
  );

  it('the `flap` fault drops the carrier the given number of times and then leaves the link up', async () => {
    await build();
    const changes = async (): Promise<number> =>
      Number(await runOrThrow('ip', ['netns', 'exec', alpha(), 'cat', '/sys/class/net/eth0/carrier_down_count']));
    const before = await changes();
    await inject('flap alpha.eth0 50ms 50ms 5');
    await until(async () => (await changes()) === before + 5);
    await until(() => answers('10.77.0.1'));
    await pause(150);
    expect(await changes()).toBe(before + 5);
  });

  it('the `rtnl-busy` fault removes its temporary namespace when it finishes', async () => {
    await build();
    await inject('rtnl-busy');
    await until(() => namespacesWith(lab.namespaceOf('busy')).length === 0, 20_000);
  });

  it.each(['plain', 'physical'])(
    "the lab's %s NICs have the iflink and the carrier event timing of that kind of NIC",
    async (cards) => {
      await build({ cards });
      const sysfs = async (file: string): Promise<string> =>
        (await runOrThrow('ip', ['netns', 'exec', alpha(), 'cat', `/sys/class/net/eth0/${file}`])).trim();
      expect((await sysfs('iflink')) === (await sysfs('ifindex'))).toBe(cards === 'physical');
      // The counter changes immediately, but `operstate` follows the link event, which the kernel may delay for up to a
      // second after the previous one.
      const toldLate: boolean[] = [];
      for (let i = 0; i < 4; i++) {
        const downs = Number(await sysfs('carrier_down_count'));
        await inject('cut alpha.eth0');
        await pause(30);
        toldLate.push((await sysfs('operstate')) === 'up');
        expect(Number(await sysfs('carrier_down_count'))).toBe(downs + 1);
        await until(async () => (await sysfs('operstate')) !== 'up');
        await heal('cut alpha.eth0');
        await until(async () => (await sysfs('operstate')) === 'up');
      }
      expect(toldLate.includes(true)).toBe(cards === 'physical');
    },
  );
});
