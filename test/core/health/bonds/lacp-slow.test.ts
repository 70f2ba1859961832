import { expect, test } from 'vitest';
import { filterPolls, isolatePorts, startBondedPair, type Step } from './bonded-pair.js';

const start = (options?: Parameters<typeof startBondedPair>[1]) => startBondedPair('lacp-member-dead', options);

/** Imitates two switches that share the aggregates: a frame from one node's eth0 can arrive only on the other's eth0. */
const useMlag: Step = ({ network }) => {
  let entry: string | null = null;
  for (const node of ['alpha', 'beta'])
    for (const nic of ['eth0', 'eth1']) {
      const port = network.ports.get(`${node}.${nic}`)!;
      const [receive, send] = [port.receive.bind(port), port.cable!.send.bind(port.cable)];
      port.receive = (frame, hops) => {
        const outer = entry;
        entry = frame.packet ? null : nic;
        receive(frame, hops);
        entry = outer;
      };
      port.cable!.send = (from, frame, hops) => {
        if (from !== port || entry === null || entry === nic) return send(from, frame, hops);
        const local = network.ports.get(`${node}.${entry}`)!;
        local.cable!.send(local, frame, hops);
      };
    }
};

const FAULTS = ['drop both', 'drop out', 'drop in'].flatMap((kind) =>
  ['eth0', 'eth1'].map((nic) => [kind, `alpha.${nic}`]),
);

test.each(FAULTS)('"%s %s" is named until its repair', async (kind, port) => {
  const { play, ports, blamed } = await start();
  expect(ports()).toEqual(['active up', 'active up']);
  await play(`${kind} ${port}`, 'wait 7');
  expect(ports()).toContain(`active failed ${kind === 'drop in' ? 'deaf' : 'mute'}`);
  await play(`heal ${kind} ${port}`, 'wait 4');
  expect([ports(), blamed()]).toEqual([['active up', 'active up'], [port]]);
});

test.each(FAULTS)('with MLAG, "%s %s" does not blame the peer', async (kind, port) => {
  const { play, blamed } = await start({ before: [useMlag] });
  await play(`${kind} ${port}`, 'wait 8');
  expect(blamed()).toEqual([port]);
});

test.each([
  { why: 'was dead from the start', options: { before: ['drop both alpha.eth0'] }, steps: [] },
  { why: 'has no ping target', options: { net: { targets: [] } }, steps: ['drop both alpha.eth0'] },
  { why: 'has no peer', options: {}, steps: ['power-off beta', 'wait 2', 'drop out alpha.eth0', 'wait 8'] },
])('a member is named although it $why', async ({ options, steps }) => {
  const { play, blamed } = await start(options);
  await play(...steps, 'wait 6');
  expect(blamed()).toEqual(['alpha.eth0']);
});

test.each<{ why: string; steps: Step[] }>([
  { why: 'the router dies', steps: ['client-off router'] },
  { why: 'the peer reboots', steps: ['power-off beta', 'wait 5', 'heal power-off beta'] },
  { why: 'the daemon stalls', steps: ['freeze-for alpha 3s'] },
  { why: 'a cable is replugged', steps: ['cut beta.eth0', 'wait 5', 'heal cut beta.eth0'] },
  { why: 'the switch filters polls', steps: [filterPolls] },
  { why: 'the ports are isolated', steps: [isolatePorts] },
  { why: 'the only witness limits pings', steps: ['power-off beta', 'limit-pings router 2', 'wait 30'] },
])('no member is blamed if $why', async ({ steps }) => {
  const { play, blamed } = await start();
  await play(...steps, 'wait 7');
  expect(blamed()).toEqual([]);
});
