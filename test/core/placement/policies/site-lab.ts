/** Runs a site of the fault matrix, where a client keeps trying the package's ports. */

import { parseFault } from '../../../../drivers/scenario/scenario.js';
import { parseScenario } from '../../../../src/simulation/load.js';
import { startLabAtOnce } from '../../../kit/simulator.js';
import { scenarioKeysOf, VIRTUAL_IP, VM_TIMING, type Site } from '../../../matrix/sites.js';

export const flap = (node: string, times: number): string => `flap ${node}.eth0 1s 1s ${times}`;

/** Starts a pair with one interface each, and lets the client use the package on alpha. */
export async function startSite(settings: Site['settings'] = {}, site: Partial<Site> = {}) {
  const keys = scenarioKeysOf({ nics: ['eth0'], ...site, settings: { cluster: { timing: VM_TIMING }, ...settings } });
  const lab = await startLabAtOnce(
    parseScenario(JSON.stringify({ title: 'moves', ...keys, steps: [], until: '1s' }), 'moves.yaml'),
  );
  lab.network.clients.get('client')!.ports.use([VIRTUAL_IP]);
  const wait = (seconds: number) => lab.runUntil(lab.now() + 1000 * seconds);
  const inject = (fault: string) => lab.injectFault(parseFault(fault));
  await wait(12);
  return {
    lab,
    wait,
    inject,
    heal: (fault: string) => lab.clearFault(parseFault(fault)),
    play: (fault: string, seconds: number) => inject(fault).then(() => wait(seconds)),
    avoided: async () => (await lab.status('beta'))!.avoided ?? [],
    moves: () =>
      lab
        .journal()
        .flatMap(({ event, from, to, cause }) => (event === 'placed' && from && to !== 'halt' ? `${cause} ${to}` : [])),
  };
}
