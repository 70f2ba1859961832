/** Moves a package to a node that is itself a UDP client of a port that NAT publishes on the virtual IPs. */

import { spawn, type ChildProcess } from 'node:child_process';
import { expect, test, vi } from 'vitest';
import { kernelLabUnavailableReason, NamespacesLab } from '../../../drivers/namespaces/lab.js';
import { addressPackage, connectionsNetwork, PORT, runOn, VIRTUAL_IPS } from './site.js';

const NODES = ['alpha', 'beta'];
const patience = { timeout: 15_000, interval: 20 };
const reason = kernelLabUnavailableReason();

const rules = (n: number): string => {
  const published = `fib daddr type local udp dport ${PORT} dnat`;
  const both = `${published} ip to 10.77.0.${n}:7001; ${published} ip6 to [fd77::${n}]:7001;`;
  return `nft 'table inet nat { chain pre { type nat hook prerouting priority -100; ${both} }
    chain out { type nat hook output priority -100; ${both} }; }'`;
};

const server = (name: string, n: number): string => `
  for (const [type, address] of [['udp4', '10.77.0.${n}'], ['udp6', 'fd77::${n}']]) {
    const socket = dgram.createSocket(type, (_, from) => socket.send('${name}', from.port, from.address)).bind(7001, address);
  }`;

/** A socket with a fixed source address keeps using its tracking entry after the move. */
const CLIENT = `
  for (const [type, own, address] of [['udp4', '10.77.0.2', '${VIRTUAL_IPS[4]}'], ['udp6', 'fd77::2', '${VIRTUAL_IPS[6]}']]) {
    const socket = dgram.createSocket(type, (answer) => console.log(type + ' ' + answer)).bind(0, own);
    setInterval(() => socket.send('query', ${PORT}, address, () => {}), 50);
  }`;

test.skipIf(reason)(
  `a node's own UDP client is answered after the node takes over ${reason ?? ''}`,
  async (context) => {
    const lab = new NamespacesLab();
    const programs: ChildProcess[] = [];
    context.onTestFinished(() => {
      for (const program of programs) program.kill();
      return lab.destroy();
    });
    let answers = '';
    const start = (node: string, script: string): void => {
      const program = spawn('ip', ['netns', 'exec', lab.namespaceOf(node), process.execPath, '-e', script]);
      program.stdout.on('data', (text) => (answers += String(text)));
      programs.push(program);
    };
    const expectAnswersFrom = (node: string) =>
      vi.waitFor(
        () => expect(answers.split('\n')).toEqual(expect.arrayContaining([`udp4 ${node}`, `udp6 ${node}`])),
        patience,
      );

    lab.watchOnly([]);
    await lab.build(connectionsNetwork(NODES, { web: addressPackage(NODES, Object.values(VIRTUAL_IPS)) }));
    NODES.forEach((node, i) => runOn(lab, node, rules(i + 1)));
    await Promise.all(NODES.map((node) => lab.startDaemon(node)));
    const running = { event: 'package', node: 'alpha', to: 'running' };
    await vi.waitFor(() => expect(lab.journal()).toContainEqual(expect.objectContaining(running)), patience);
    NODES.forEach((node, i) => start(node, server(node, i + 1)));
    start('beta', CLIENT);
    await expectAnswersFrom('alpha');
    const move = () => lab.runCommand('beta', ['package', 'move', 'web', '--to', 'beta']);
    await vi.waitFor(async () => expect(await move()).toMatchObject({ code: 0 }), patience);
    await expectAnswersFrom('beta');
  },
);
