/** Cuts a running HAProxy pair over from keepalived to baton and back, and counts the lost pings. */

import { setTimeout as sleep } from 'node:timers/promises';
import { bootKeepalivedPair, cutOver, underClients } from '../deb/cutover-rounds.js';
import { LoadBalancerPair } from '../deb/load-balancers.js';
import { type Bench, parseBenchOptions, parseCountOption } from './bench.js';
import { activeLabs } from './outage.js';

/** Each program stays in charge for longer than a VRRP backup needs to take over, so that a second master would show. */
const STEADY_MS = 4000;

export const cutoverBench: Bench = {
  usage: '[--rounds 20] [--json]',
  async run(args, log) {
    const options = parseBenchOptions(args, { rounds: { type: 'string' }, json: { type: 'boolean' } });
    const rounds = parseCountOption('rounds', options.rounds, 20);
    const pair = new LoadBalancerPair('keepalived');
    const lab = { destroy: (): Promise<void> => pair.remove() };
    activeLabs.add(lab);
    try {
      const [master, backup] = await bootKeepalivedPair(pair);
      const clients = await underClients(pair, async () => {
        for (let round = 1; round <= rounds; round++) {
          for (const node of [backup, master]) await cutOver(pair, node, '', master);
          await sleep(STEADY_MS);
          for (const node of [master, backup]) await cutOver(pair, node, '--back', master);
          await sleep(STEADY_MS);
          log(`round ${round} of ${rounds} is done`);
        }
      });
      const text = clients.map(
        ({ address, sent, lost, perSecond, isConnectionAlive }) =>
          `${address}: ${lost} of ${sent} pings lost in ${rounds} rounds (${perSecond} per second), and the HTTP connection ${isConnectionAlive ? 'survived' : 'broke'}`,
      );
      const missed = text.filter((_, i) => clients[i]!.lost !== 0 || !clients[i]!.isConnectionAlive);
      return {
        figures: { rounds, clients },
        text: [...text, 'After every command, only one node had the addresses.'],
        missed,
      };
    } finally {
      activeLabs.delete(lab);
      await lab.destroy();
    }
  },
};
