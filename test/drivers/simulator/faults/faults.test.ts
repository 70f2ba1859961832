/** Tests each fault of the scenario language on the simulator: its effect, and that it can be healed. */

import { beforeEach, describe, expect, test } from 'vitest';
import { parseFault } from '../../../../drivers/scenario/scenario.js';
import type { Host } from '../../../../drivers/simulator/host/host.js';
import { addAddress } from '../../../../drivers/simulator/kernel/addresses.js';
import type { SimulatorLab } from '../../../../drivers/simulator/lab.js';
import { parseScenario } from '../../../../src/simulation/load.js';
import { buildLab } from '../../../kit/simulator.js';

const SCENARIO = parseScenario(
  `
title: three nodes and an arbiter
topology:
  switches: [left, blue]
  nodes:
    alpha: { eth0: left, hb0: blue }
    beta: { eth0: left, hb0: blue }
    gamma: { eth0: left, hb0: blue }
  clients:
    client: { switch: left, addresses: [10.77.0.254/24], probes: [10.77.0.100] }
    etcd: { switch: left, addresses: [10.77.0.9/24] }
  arbiter: etcd
cluster:
  nets: { public: { heartbeat: public }, private1: { heartbeat: private } }
  nodes:
    alpha: { public: { primary: eth0, address: 10.77.0.1/24 }, private1: { primary: hb0, address: 10.78.0.1/24 } }
    beta: { public: { primary: eth0, address: 10.77.0.2/24 }, private1: { primary: hb0, address: 10.78.0.2/24 } }
    gamma: { public: { primary: eth0, address: 10.77.0.3/24 }, private1: { primary: hb0, address: 10.78.0.3/24 } }
  packages: { web: { nodes: [alpha, beta], resources: [{ address: 10.77.0.100, net: public }] } }
steps:
  - { at: 1s, fault: replay left }
until: 2s
`,
  'three.yaml',
);

let lab: SimulatorLab;
let alpha: Host;
let beta: Host;

/** Sends `count` datagrams, by default from alpha to beta, and returns the ones that arrive. */
function sendAndCollect(nic: 'eth0' | 'hb0', count: number, from: Host = alpha, to: Host = beta): string[] {
  const heard: string[] = [];
  const before = to.onUdp;
  to.onUdp = (on, { content }) => {
    if (typeof content === 'string') heard.push(`${on} ${content}`);
  };
  const net = nic === 'eth0' ? '10.77.0' : '10.78.0';
  const n = (host: Host): number => ['alpha', 'beta', 'gamma'].indexOf(host.name) + 1;
  const { clock } = lab.network.sim;
  for (let i = 0; i < count; i++) {
    clock.after(i, () =>
      from.sendDatagram(nic, {
        family: 4,
        source: `${net}.${n(from)}`,
        destination: `${net}.${n(to)}`,
        port: 1,
        content: String(i),
      }),
    );
  }
  clock.runUntil(clock.now + count + 30);
  to.onUdp = before;
  return heard;
}

async function during(fault: string, look: () => void): Promise<void> {
  await lab.injectFault(parseFault(fault));
  look();
  await lab.clearFault(parseFault(fault));
}

beforeEach(async () => {
  lab = await buildLab(SCENARIO, { seed: 5 });
  lab.begin();
  alpha = lab.network.hosts.get('alpha')!;
  beta = lab.network.hosts.get('beta')!;
});

describe('simulated datagrams', () => {
  test('a simulated datagram is delivered only if the sending NIC is up and the link has carrier, and arrives on the expected NIC', async () => {
    expect(sendAndCollect('hb0', 2)).toEqual(['hb0 0', 'hb0 1']);
    await during('admin-down alpha.hb0', () => expect(sendAndCollect('hb0', 2)).toEqual([]));
    await during('cut beta.hb0', () => expect(sendAndCollect('hb0', 2)).toEqual([]));
    // Address resolution for a neighbor that did not answer is retried after one second.
    await lab.runUntil(lab.now() + 1100);
    expect(sendAndCollect('hb0', 1)).toEqual(['hb0 0']);
    const datagram = { family: 4, source: '10.77.0.1', destination: '10.78.0.2', port: 1, content: 'x' } as const;
    expect(() => alpha.sendDatagram('hb0', datagram)).not.toThrow();
  });
});

describe('simulated loss and saturation', () => {
  const countBothWays = (count: number): number[] => [
    sendAndCollect('eth0', count).length,
    sendAndCollect('eth0', count, beta, alpha).length,
  ];

  // This resolves the neighbors, so that a lost ARP frame does not count.
  beforeEach(() => void countBothWays(1));

  test.each([
    ['loss 100% alpha.eth0', [0, 0]],
    ['loss 100% alpha.eth0 out', [0, 10]],
    ['loss 100% alpha.eth0 in', [10, 0]],
    ['loss 100% alpha.eth0 large', [10, 10]],
  ])('with `%s`, %j of ten small frames arrive from and at alpha', async (fault, arrived) => {
    await during(fault, () => expect(countBothWays(10)).toEqual(arrived));
    expect(countBothWays(10)).toEqual([10, 10]);
  });

  test('`large` drops a datagram only if its frame is longer than 1,000 bytes', async () => {
    const lengths: number[] = [];
    beta.onUdp = (_, { port, content }) => void (port === 1 && lengths.push((content as Uint8Array).length));
    await lab.injectFault(parseFault('loss 100% alpha.eth0 large'));
    for (const content of [new Uint8Array(958), new Uint8Array(959)]) {
      alpha.sendDatagram('eth0', { family: 4, source: '10.77.0.1', destination: '10.77.0.2', port: 1, content });
    }
    await lab.runUntil(lab.now() + 1);
    expect(lengths).toEqual([958]);
  });

  test('healing one loss fault leaves another one on the same cable in force', async () => {
    await lab.injectFault(parseFault('loss 100% alpha.eth0 out'));
    await during('loss 0.1%', () => {});
    expect(countBothWays(1)).toEqual([0, 1]);
  });

  test('a single burst ends by itself, and periodic bursts end when they are healed', async () => {
    await lab.injectFault(parseFault('loss 100% alpha.eth0 for 2.5ms'));
    expect(sendAndCollect('eth0', 5)).toEqual(['eth0 3', 'eth0 4']);
    expect(lab.activeFaults).toEqual([]);
    await during('loss 100% alpha.eth0 for 1.2ms every 3.5ms', () =>
      expect(sendAndCollect('eth0', 7)).toEqual(['eth0 2', 'eth0 3', 'eth0 5', 'eth0 6']),
    );
    expect(sendAndCollect('eth0', 7)).toHaveLength(7);
  });

  test('`saturate` delays and drops frames in one direction, and keeps their order', async () => {
    await lab.injectFault(parseFault('saturate out alpha.eth0'));
    const heard = sendAndCollect('eth0', 400).map((text) => Number(text.slice(5)));
    expect(heard).toEqual([...heard].sort((a, b) => a - b));
    expect(heard.length).toBeGreaterThan(360);
    expect(heard.length).toBeLessThan(395);
    expect(sendAndCollect('eth0', 400, beta, alpha)).toHaveLength(400);

    const sentAt = lab.now();
    let tookMs = 0;
    beta.onUdp = (_, { port }) => void (port === 1 && (tookMs = lab.now() - sentAt));
    alpha.sendDatagram('eth0', { family: 4, source: '10.77.0.1', destination: '10.77.0.2', port: 1, content: '' });
    await lab.runUntil(sentAt + 30);
    expect(tookMs).toBeGreaterThan(15);
  });
});

describe('simulated network faults', () => {
  test('the `duplicate` fault delivers frames more than once, and the `reorder` fault changes their order', async () => {
    await during('duplicate 100%', () => expect(sendAndCollect('eth0', 3).length).toBeGreaterThan(6));
    await during('reorder 50% beta.eth0', () => {
      const heard = sendAndCollect('eth0', 40).map((text) => Number(text.slice(5)));
      expect([...heard].sort((a, b) => a - b)).toEqual(Array.from({ length: 40 }, (_, i) => i));
      expect(heard).not.toEqual([...heard].sort((a, b) => a - b));
    });
    expect(sendAndCollect('eth0', 3)).toHaveLength(3);
  });

  test('the `block` fault drops one direction on every network, `split` drops both directions between groups, and the faults combine', async () => {
    // Populate the neighbor entries first. Otherwise the reverse direction would fail too, because the ARP reply
    // travels in the blocked direction.
    sendAndCollect('hb0', 1, beta, alpha);
    await during('block alpha beta', () => {
      expect([sendAndCollect('eth0', 1), sendAndCollect('hb0', 1)]).toEqual([[], []]);
      expect(sendAndCollect('hb0', 1, beta, alpha)).toEqual(['hb0 0']);
    });
    await lab.injectFault(parseFault('block alpha beta'));
    const gamma = lab.network.hosts.get('gamma')!;
    await during('split alpha|beta,gamma', () => {
      expect(sendAndCollect('hb0', 1, beta, alpha)).toEqual([]);
      expect(sendAndCollect('hb0', 1, beta, gamma)).toEqual(['hb0 0']);
    });
    expect(sendAndCollect('hb0', 1)).toEqual([]);
    await lab.clearFault(parseFault('block alpha beta'));
    expect(sendAndCollect('hb0', 1)).toEqual(['hb0 0']);
  });

  test('the `replay` fault delivers the baton frames that a switch has carried a second time', async () => {
    sendAndCollect('eth0', 3);
    const again: unknown[] = [];
    beta.onUdp = (_, { content }) => again.push(content);
    await lab.injectFault(parseFault('replay left'));
    await lab.runUntil(lab.now() + 10);
    expect(again).toEqual(['0', '1', '2']);
  });
});

describe('simulated node faults', () => {
  test('`power-off` takes all links down and clears the kernel state, and power-on restores the configured addresses with the virtual IPs blocked', async () => {
    await lab.startDaemon('beta');
    const eth0 = beta.nics.get('eth0')!;
    addAddress(beta, eth0, { family: 4, local: '10.77.0.100', prefixLength: 32, scope: 0, flags: 0 });
    await during('power-off beta', () => {
      expect(lab.network.daemons.get('beta')!.runs).toBe(false);
      expect([eth0.carrier, eth0.addresses, beta.routes.list, beta.gate.isInstalled]).toEqual([false, [], [], false]);
      expect(sendAndCollect('hb0', 1)).toEqual([]);
    });
    expect(beta.gate.isInstalled).toBe(true);
    expect(beta.gate.allowsAddress('10.77.0.100')).toBe(false);
    expect(eth0.addresses.map(({ local }) => local)).toContain('10.77.0.2');
    await lab.runUntil(lab.now() + 1000);
    expect(lab.network.daemons.get('beta')!.runs).toBe(true);
    expect(sendAndCollect('hb0', 1)).toEqual(['hb0 0']);
  });

  test('a daemon that is about to start when the power fails does not start', async () => {
    lab.network.daemons.get('alpha')!.startSoon();
    await lab.injectFault(parseFault('power-off alpha'));
    await lab.runUntil(lab.now() + 2000);
    expect(lab.network.daemons.get('alpha')!.runs).toBe(false);
  });

  test('the `freeze` and `freeze-for` faults suspend the daemon, and overlapping freezes count as one stall', async () => {
    await lab.startDaemon('alpha');
    const daemon = lab.network.daemons.get('alpha')!;
    await lab.injectFault(parseFault('freeze-for alpha 300ms'));
    await during('freeze alpha', () => expect(daemon.awake).toBe(false));
    expect(daemon.awake).toBe(false);
    await lab.runUntil(lab.now() + 301);
    expect(daemon.awake).toBe(true);
    expect(lab.journal().filter(({ event }) => event === 'stalled')).toHaveLength(1);
  });

  test("the `drift` fault changes the rate of a node's clock, and the clock does not jump when the fault is healed", async () => {
    const from = alpha.clock.now;
    await lab.injectFault(parseFault('drift alpha 50000'));
    await lab.runUntil(lab.now() + 1000);
    expect(alpha.clock.now - from).toBeCloseTo(1050, 5);
    await lab.clearFault(parseFault('drift alpha 50000'));
    await lab.runUntil(lab.now() + 1000);
    expect(alpha.clock.now - from).toBeCloseTo(2050, 5);
  });

  test('the `disk-full` fault makes writes fail, and after `disk-lost` the next start finds no state record', async () => {
    const daemon = lab.network.daemons.get('alpha')!;
    daemon.disk.write(1, { a: 1 }, () => {});
    await lab.runUntil(lab.now() + 20);
    let failed = '';
    await lab.injectFault(parseFault('disk-full alpha'));
    daemon.disk.write(2, { a: 2 }, (_, failure) => (failed = failure?.code ?? ''));
    await lab.runUntil(lab.now() + 20);
    expect(failed).toBe('ENOSPC');
    await lab.clearFault(parseFault('disk-full alpha'));
    await lab.injectFault(parseFault('disk-lost alpha'));
    expect(daemon.disk.read().durable).toEqual({ a: 1 });
    daemon.start();
    expect(daemon.disk.read().durable).toBeNull();
  });

  test('a leftover virtual IP added by `add-address` answers only after `flush-firewall` removes the rules that block it', async () => {
    const daemon = lab.network.daemons.get('gamma')!;
    expect(daemon.runs).toBe(false);
    await lab.injectFault(parseFault('add-address gamma.eth0 10.77.0.100/32'));
    await lab.runUntil(lab.now() + 5);
    expect(lab.currentOwner('10.77.0.100')).toBeNull();
    await lab.injectFault(parseFault('flush-firewall gamma'));
    await lab.runUntil(lab.now() + 5);
    expect(lab.currentOwner('10.77.0.100')).toBe('gamma');
    await lab.clearFault(parseFault('add-address gamma.eth0 10.77.0.100/32'));
    await lab.runUntil(lab.now() + 5);
    expect(lab.currentOwner('10.77.0.100')).toBeNull();
  });

  test('a simulated address is removed when its valid lifetime expires', async () => {
    const eth0 = alpha.nics.get('eth0')!;
    const brief = { family: 4, local: '10.77.0.101', prefixLength: 32, scope: 0, flags: 0, validS: 2 } as const;
    addAddress(alpha, eth0, brief);
    await lab.runUntil(lab.now() + 1900);
    expect(eth0.has('10.77.0.101')).toBe(true);
    await lab.runUntil(lab.now() + 1200);
    expect(eth0.has('10.77.0.101')).toBe(false);
  });
});

describe('simulated conflicting hosts and arbiter faults', () => {
  test('the `claim` fault makes a client take an address and announce it', async () => {
    await lab.injectFault(parseFault('claim etcd 10.77.0.100'));
    await lab.runUntil(lab.now() + 5);
    expect(lab.announcements()).toContainEqual(expect.objectContaining({ client: 'client', address: '10.77.0.100' }));
    await lab.clearFault(parseFault('claim etcd 10.77.0.100'));
  });

  test('`arbiter-off` and `arbiter-freeze` make the arbiter unavailable, and `arbiter-forget` deletes its key', async () => {
    const arbiter = lab.network.arbiter!;
    await during('arbiter-off', () => expect(arbiter.runs).toBe(false));
    await during('arbiter-freeze', () => expect(arbiter.runs).toBe(false));
    expect(arbiter.runs).toBe(true);
    await lab.injectFault(parseFault('arbiter-forget'));
    expect(arbiter.record).toBeNull();
  });

  test.each(['cpu-busy 2', 'firewall-busy alpha', 'rtnl-busy'])(
    'the simulator rejects the fault `%s` and explains that it needs a real kernel',
    async (fault) => {
      await expect(lab.injectFault(parseFault(fault))).rejects.toThrow('needs --on kernel');
    },
  );
});
