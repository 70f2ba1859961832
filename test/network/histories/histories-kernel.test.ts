/**
 * Plays link histories on the real network managers, under systemd and with the shipped units. A client must be answered
 * whenever a cable allows it, and each host must end with the addresses, routes and rules that it began with.
 */

import { describe, test, type TestContext } from 'vitest';
import { hasSystemd } from '../../daemon/systemd.js';
import { asRoot } from '../../drivers/linux/inside.js';
import { repetitions } from '../../repetitions.js';
import { SEED } from '../../seed.js';
import { drawHistory, GRACE_MS, stepsOf, type Action, type Script } from './history.js';
import { ManagerLab } from './lab.js';
import { MANAGERS, NODES, type Site } from './site.js';

const EPISODES = 6;
const LONG_MS = GRACE_MS + 2000;
const PATIENCE = { timeout: 60_000, interval: 1000 };
const UNPLUG: Action = { does: 'unplug', nics: ['eth0'] };
const REPAIR: Action = { does: 'repair', nics: ['eth0', 'eth1'] };

const onBoth = (script: Script) => NODES.flatMap((node) => stepsOf(node, script));

/** networkd reads baton's drop-in only when it starts. Until then, the status must say what the standby cannot carry. */
async function loadDropIn(lab: ManagerLab, { expect }: TestContext): Promise<void> {
  const restart = async ({ machine }: ReturnType<ManagerLab['server']>) => {
    const status = async () => (await machine.tryAsync('baton status')).text.replace(/\s+/g, ' ');
    await expect.poll(status, PATIENCE).toContain('eth1 is not ready: the host lacks the policy rules of eth0');
    await machine.runAsync('systemctl restart systemd-networkd');
    await expect.poll(status, PATIENCE).not.toContain('is not ready');
  };
  await Promise.all(NODES.map((node) => restart(lab.server(node))));
}

async function startSite(site: Partial<Site> & Pick<Site, 'manager'>, context: TestContext): Promise<ManagerLab> {
  const lab = new ManagerLab({ ipv4: 'static', ipv6: 'static', ...site });
  context.onTestFinished(() => lab.remove());
  await lab.start();
  if (site.manager === 'systemd-networkd' && site.ipv4 !== 'dhcp') await loadDropIn(lab, context);
  return lab;
}

const listDropIns = async (lab: ManagerLab): Promise<string> =>
  lab
    .server('beta')
    .machine.runAsync('find /etc/systemd/network /etc/NetworkManager -name "*baton-carrier*" 2>/dev/null || true');

describe.skipIf(!asRoot || !hasSystemd).concurrent('real network managers (needs root)', { timeout: 900_000 }, () => {
  test('NetworkManager asks for a lease again after its switch has been off twice', async (context) => {
    const lab = await startSite({ manager: 'NetworkManager', ipv4: 'dhcp' }, context);
    // A virtual IP is due for renewal 10 s after it was added, which is when the second outage has lasted for 6 s.
    context.expect(await lab.play(onBoth([UNPLUG, 8000, REPAIR, 4000, UNPLUG, 8000, REPAIR]))).toEqual([]);
    context.expect(await listDropIns(lab)).toBe('');
  });

  for (const manager of ['systemd-networkd', 'NetworkManager'] as const) {
    const tags = manager === 'NetworkManager' ? ['release'] : [];
    test(
      `under ${manager}, a node that boots without its primary's cable serves remote clients`,
      { tags },
      async (context) => {
        const lab = await startSite({ manager }, context);
        const beta = stepsOf('beta', [UNPLUG, 1000, { does: 'reboot' }, 20_000 + LONG_MS, REPAIR]);
        const alpha = stepsOf('alpha', [20_000, { does: 'unplug', nics: ['eth0', 'eth1'] }, LONG_MS, REPAIR]);
        context.expect(await lab.play([...beta, ...alpha])).toEqual([]);

        context.expect(await listDropIns(lab)).not.toBe('');
        await lab.server('beta').machine.runAsync('systemctl stop batond; baton daemon --clean-up');
        context.expect(await listDropIns(lab)).toBe('');
      },
    );
  }

  test('ifupdown keeps its hosts through a short random history', async (context) => {
    const lab = await startSite({ manager: 'ifupdown' }, context);
    context.expect(await lab.play(drawHistory(SEED, 2))).toEqual([]);
  });

  test(
    'both nodes keep their peer and a route behind an advertised prefix on their standbys',
    { tags: 'release' },
    async (context) => {
      const lab = await startSite({ manager: 'NetworkManager', ipv6: 'advertised' }, context);
      context.expect(await lab.play(onBoth([UNPLUG, 2 * LONG_MS, REPAIR]))).toEqual([]);
    },
  );

  for (let seed = SEED; seed < SEED + repetitions(2); seed++) {
    for (const manager of MANAGERS) {
      for (const ipv4 of ['static', 'dhcp'] as const) {
        test(`random history ${seed} under ${manager} with ${ipv4} addresses`, { tags: 'release' }, async (context) => {
          const lab = await startSite({ manager, ipv4 }, context);
          const history = drawHistory(seed, EPISODES);
          const wrong = await lab.play(history);
          const servers = wrong.length > 0 ? await lab.describeServers() : '';
          context.expect(wrong, `${JSON.stringify(history)}\n${servers}`).toEqual([]);
        });
      }
    }
  }
});
