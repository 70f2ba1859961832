/**
 * Sends echo requests on this kernel through a switch whose port to `far` has a smaller MTU than all NICs:
 *
 *     here: eth0 (1500) ── br0 ─┬─ near: eth0
 *                               └─ 1400 ─ far: eth0
 */

import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { PingTest } from '../../../src/cli/echo/ping-tests.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';
import type { tryThrough } from './inside/echo.js';

const module = new URL('./inside/echo.ts', import.meta.url);
const HOSTS = ['here', 'near', 'far'] as const;

describe.skipIf(!asRoot)('echo requests (needs root: network namespaces)', () => {
  let lan: Namespace;
  const hosts: Namespace[] = [];

  beforeAll(() => {
    lan = new Namespace('echo', 'switch');
    lan.ip('link add br0 type bridge');
    lan.ip('link set br0 up');
    for (const [i, name] of HOSTS.entries()) {
      const host = new Namespace('echo', name);
      hosts.push(host);
      host.ip(`link add eth0 type veth peer name ${name} netns ${lan.name}`);
      lan.ip(`link set ${name} master br0 mtu ${name === 'far' ? 1400 : 1500} up`);
      host.ip(`address add 10.77.0.${i + 1}/24 dev eth0`);
      host.ip(`address add fd77::${i + 1}/64 dev eth0 nodad`);
      host.ip('link set eth0 up');
    }
  });

  afterAll(() => {
    for (const namespace of [...hosts, lan]) namespace.remove();
  });

  const row = (to: string, largeBytes = 1500, nic = 'eth0'): PingTest => ({
    net: 'public',
    nic,
    to,
    kind: 'node',
    count: 3,
    largeBytes,
  });

  test.for(['raw-socket', 'ping'] as const)(
    'the %s echo method detects a path that passes only small packets',
    async (way, context) => {
      const plan = [
        ...['10.77.0.2', 'fd77::2', '10.77.0.3', 'fd77::3'].map((to) => row(to)),
        ...['10.77.0.3', 'fd77::3'].map((to) => row(to, 1400)),
        ...['10.77.0.9', 'fd77::9'].map((to) => row(to)),
        row('10.77.0.2', 1500, 'eth7'),
      ];
      const tried = await hosts[0]!.call<Awaited<ReturnType<typeof tryThrough>>>(module, 'tryThrough', way, plan);
      if (tried === null) return context.skip('raw-socket is not installed');
      expect(tried.map(({ to, largeBytes, answers, largeAnswers }) => [to, largeBytes, answers, largeAnswers])).toEqual(
        [
          ['10.77.0.2', 1500, true, true],
          ['fd77::2', 1500, true, true],
          ['10.77.0.3', 1500, true, false],
          ['fd77::3', 1500, true, false],
          ['10.77.0.3', 1400, true, true],
          ['fd77::3', 1400, true, true],
          ['10.77.0.9', 1500, false, false],
          ['fd77::9', 1500, false, false],
          ['10.77.0.2', 1500, false, false],
        ],
      );
      expect(tried[0]?.meanMs).toBeGreaterThan(0);
    },
  );
});
