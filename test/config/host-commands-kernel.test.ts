/** Runs the commands of pasted routes in a network namespace. */

import { execFileSync } from 'node:child_process';
import { describe, expect, test } from 'vitest';
import { kernelLabUnavailableReason } from '../../drivers/namespaces/lab.js';
import type { PackageProgram } from '../../src/base/cluster.js';
import { parseCluster } from '../../src/config/parse.js';
import { checkRouteResources } from '../../src/config/rules/route-rules.js';
import { commandFor } from '../../src/core/placement/programs.js';
import { checkRouteSyntax } from '../../src/host/programs/route-syntax.js';

/** The interface has no carrier, so that `ip route` prints "linkdown". */
const HOST = `ip link set lo up; ip link add eth0 type veth peer name far; ip link set eth0 up
  ip address add 10.77.0.1/24 dev eth0; ip address add fd77::1/64 dev eth0 nodad`;
const inNamespace = (script: string, input = ''): string =>
  execFileSync('unshare', ['--net', 'sh', '-c', `${HOST}\n${script}`], { encoding: 'utf8', input });
const textWith = (route: string): string => `
cluster: shop
key: /etc/baton/cluster.key
nets: { wan: { heartbeat: public } }
nodes: { alpha: { wan: { primary: eth0, address: 10.77.0.1/24 } } }
packages:
  web: { nodes: [alpha], exclusive: false, resources: [{ address: 10.77.0.100/24 }, { route: ${JSON.stringify(route)} }] }
`;

/** Returns a script that prints the exit code of each step. */
function steps(route: string, ...names: ('start' | 'monitor' | 'halt' | 'look')[]): string {
  const { commands } = parseCluster(textWith(route)).packages[0]!.resources[1] as PackageProgram;
  return names.map((name) => `(${commandFor(commands, name)!.at(-1)}); printf $?`).join('\n');
}

describe.skipIf(kernelLabUnavailableReason())('a pasted route (needs root)', () => {
  test.each([
    [4, 'default via 10.77.0.254 src 10.77.0.1 metric 100'],
    [4, 'default via inet6 fe80::1 dev eth0'],
    [4, '10.88.0.0/16 via inet6 fe80::1 dev eth0'],
    [4, '10.88.0.1 via 10.9.0.1 dev eth0 onlink table 7'],
    [4, '10.88.0.0/16 tos 0x10 dev eth0 mtu lock 1400 rtt 10ms rto_min 1500ms features ecn initcwnd 20'],
    [4, 'default nexthop via 10.77.0.253 nexthop via 10.77.0.254 weight 2'],
    [4, 'blackhole 10.88.0.0/16'],
    [4, 'local 10.88.0.0/16 dev lo'],
    [6, 'default via fe80::1 dev eth0 expires 600 hoplimit 64 pref high'],
    [6, 'default dev eth0'],
    [6, 'fd88::/64 nexthop via fd77::fd nexthop via fd77::fe'],
    [6, 'unreachable fd88::/64'],
  ])('equals the original, and leaves it alone: ip -%i route add %s', async (family, original) => {
    const add = `ip -${family} route add proto static ${original}`;
    const show = (protocol: string): string => `ip -${family} route show table all proto ${protocol}`;
    const timeless = (text: string): string => text.replace(/expires \w+ /, '');
    const listed = timeless(inNamespace(`${add}; ${show('static')}`));
    for (const options of ['', '-oneline -details']) {
      const route = inNamespace(`${add}; ip -${family} ${options} route show table all | grep -E 'static|nexthop'`);
      const cluster = parseCluster(textWith(route));
      expect([...checkRouteResources(cluster), ...(await checkRouteSyntax(cluster.packages[0]!, 'this-host'))]).toEqual(
        [],
      );
      const [start, halt] = [steps(route, 'start', 'start', 'monitor'), steps(route, 'halt', 'halt', 'look')];
      expect(inNamespace([start, show('184'), halt, show('184'), steps(route, 'monitor')].join('\n'))).toBe(
        `000${listed}0077`,
      );
      expect(timeless(inNamespace([add, start, halt, show('184'), show('static')].join('\n')))).toBe(`000007${listed}`);
    }
  });

  test.each([
    '10.88.0.0/255.255.0.0 via 10.77.0.254 protocol 99',
    '10.88.0.0/16 nhid 12 via 10.77.0.254 dev eth0 proto bgp metric 20 dead offload rt_offload',
    'unreachable fd88::/64 dev lo metric 1024 error -113 pref medium',
    'default via fe80::2 dev eth0',
    'default dev eth0 pref medium',
  ])("starts and stops beside the host's default route: %s", (route) => {
    const script = steps(route, 'monitor', 'start', 'monitor', 'halt', 'monitor');
    expect(inNamespace(`ip route add default via fe80::1 dev eth0; ${script}; ip -6 route show default`)).toMatch(
      /^70007default via fe80::1 .*\n$/,
    );
  });

  test.each([
    ['10.88.0.0/16 dev lo proto static', '0'],
    ['10.88.0.0/16 dev lo metrc 5', '2'],
  ])('is not added by baton check: %s', (route, code) => {
    const check = `cat | ${process.execPath} bin/baton.js check /dev/stdin >/dev/null 2>&1`;
    expect(inNamespace(`${check}; printf $?; ip route show 10.88.0.0/16`, textWith(route))).toBe(code);
  });
});
