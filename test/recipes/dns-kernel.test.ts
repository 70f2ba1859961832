/**
 * Follows the DNS recipe on two fresh Debian servers, and then makes each mistake that it lists. The tests of one DNS
 * server continue from each other. `npm run bench -- dns` measures the outage after a crash.
 *
 * Proves: docs/recipes/dns.md, docs/samples/dns.yaml
 *
 * In CI, test/drivers/agent/dns-check-kernel.test.ts and test/daemon/relayed-move-kernel.test.ts cover this feature.
 * @module-tag release
 */

import { spawnSync } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { CheckCommandResult } from '../../src/cli/commands/check.js';
import { allHostFindings } from '../../src/host/host-check-result.js';
import type { DebianMachine } from '../deb/machine.js';
import { removeDirectory } from '../kit/directory.js';
import { buildBatonPackage, DNS_SERVERS, DnsPair, whyDnsPairUnavailable, type DnsServer } from './dns-pair.js';
import type { FailedQuery, QueryResults } from './dns-queries.js';

const LONG = 600_000;
const reason = whyDnsPairUnavailable();

interface Variant {
  /** A sed script for the recipe's file. */
  edit: string;
  /** How the UDP queries of each address family fail. */
  ipv4: FailedQuery['kind'][];
  ipv6: FailedQuery['kind'][];
  /** The findings of `baton check --host` on a standby node. */
  findings: string[];
}

const forBoth = (finding: string): string[] => [`${finding} 10.77.0.100`, `${finding} fd77::100`];
const inBoth = (...kinds: FailedQuery['kind'][]) => ({ ipv4: kinds, ipv6: kinds });

const VARIANTS: Record<DnsServer, Variant[]> = {
  dnsmasq: [
    { edit: '$a bind-interfaces', ...inBoth('no-answer'), findings: forBoth('note not-listening') },
    { edit: '$a bind-dynamic', ...inBoth(), findings: forBoth('note not-listening') },
  ],
  unbound: [
    { edit: '/interface-automatic/d', ...inBoth('no-answer'), findings: forBoth('warning not-listening') },
    {
      edit: 's/interface-automatic.*/interface: 0.0.0.0\\n interface: ::0/',
      ...inBoth('wrong-source'),
      findings: forBoth('warning wrong-source'),
    },
    { edit: '/access-control: fd77/d', ipv4: [], ipv6: ['wrong-answer'], findings: [] },
  ],
};

async function hostFindings(node: DebianMachine): Promise<string[]> {
  const result = JSON.parse(await node.runAsync('baton check --host --json')) as CheckCommandResult;
  expect(allHostFindings(result)).toEqual(result.dnsServer);
  return result.dnsServer.map(({ severity, what, address }) => `${severity} ${what} ${address}`);
}

const failuresOf = ({ ipv4, ipv6 }: QueryResults): FailedQuery[] => [...ipv4.failures, ...ipv6.failures];

describe.skipIf(reason !== null)(`the DNS recipe ${reason ?? ''}`, () => {
  let packageFolder: string;
  beforeAll(() => {
    packageFolder = buildBatonPackage();
    return () => removeDirectory(packageFolder);
  }, LONG);

  describe.each(Object.keys(DNS_SERVERS) as DnsServer[])('with %s', { timeout: LONG }, (server) => {
    const { file } = DNS_SERVERS[server];
    let pair: DnsPair;
    beforeAll(async () => {
      pair = new DnsPair(server, 'baton', packageFolder);
      await pair.setUp();
    }, LONG);
    afterAll(() => pair.destroy(), LONG);
    beforeEach(({ onTestFailed }) => onTestFailed(() => console.log(pair.journals())));

    test('the commands of the page work, and the host check finds nothing', async () => {
      expect(await pair.followSection('Testing it')).toHaveLength(4);
      for (const node of pair.nodes) expect(await hostFindings(node)).toEqual([]);
    });

    test('a rolling reboot loses no query', async () => {
      const results = await pair.queryDuring(() => pair.rebootBoth());
      expect(failuresOf(results)).toEqual([]);
      expect(Math.min(results.ipv4.queries, results.ipv6.queries)).toBeGreaterThan(500);
    });

    test('the clients are answered again after the server is killed, and get no wrong answer', async () => {
      const results = await pair.killServer(1000);
      expect([...new Set(failuresOf(results).map(({ kind }) => kind))]).toEqual(['no-answer']);
      expect(results).toMatchObject({ ipv4: { isAnswered: true }, ipv6: { isAnswered: true } });
    });

    test.each(VARIANTS[server])('after the edit $edit, IPv4 fails with $ipv4 and IPv6 with $ipv6', async (variant) => {
      const [active, standby] = await pair.waitUntilReady();
      await standby.runAsync(`sed -i.dpkg-old '${variant.edit}' ${file}; systemctl restart ${server}`);
      expect(await hostFindings(standby)).toEqual(variant.findings);
      // The command may report the fault, but --force keeps it from undoing the move.
      await active.tryAsync(`baton node halt ${active.name} --force`);
      const results = await pair.queryDuring(() => sleep(500));
      await standby.runAsync(`mv ${file}.dpkg-old ${file}; systemctl restart ${server}`);
      await active.runAsync(`baton node run ${active.name}; baton package reset-failed dns`);
      for (const family of ['ipv4', 'ipv6'] as const) {
        const overUdp = results[family].failures.filter(({ client }) => client !== 'tcp');
        expect([...new Set(overUdp.map(({ kind }) => kind))], family).toEqual(variant[family]);
      }
      await pair.queryDuring(() => pair.waitUntilReady());
    });

    if (server === 'dnsmasq') {
      test('a client in another subnet is answered only with the interface line', async () => {
        const [active] = await pair.waitUntilReady();
        const { lan } = pair.site;
        lan.ip('address add 192.0.2.7/32 dev lan');
        const dig = [
          'netns',
          'exec',
          lan.name,
          ...'dig +short +tries=1 -b 192.0.2.7 @10.77.0.100 dns.home.arpa'.split(' '),
        ];
        expect(String(spawnSync('ip', dig).stdout)).toBe('10.77.0.100\n');
        for (const node of pair.nodes) await node.runAsync(`sed -i /^interface/d ${file}; systemctl restart dnsmasq`);
        await pair.waitUntilReady();
        expect(String(spawnSync('ip', dig).stdout)).toContain('timed out');
        await active.runAsync('baton package reset-failed dns');
      });
    }

    test('without drain, a planned move loses queries', async () => {
      const [active] = await pair.waitUntilReady();
      await active.runAsync(`sed '/drain:/d' /etc/baton/cluster.yaml > undrained.yaml; baton apply undrained.yaml`);
      await pair.waitUntilReady();
      expect(failuresOf(await pair.queryDuring(() => active.runAsync('baton package move dns')))).not.toEqual([]);
    });
  });
});
