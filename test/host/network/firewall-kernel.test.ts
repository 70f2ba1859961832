/** Tests the verdicts on a standby interface, with rules that the real nft and iptables have loaded and listed. */

import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { judgeStandby } from '../../../src/host/network/firewall-rules.js';
import type { FirewallRule } from '../../../src/host/network/firewall.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';

const READER = new URL('../../../src/host/network/firewall.ts', import.meta.url);

type Verdict = 'alike' | 'differs' | 'opens';

const inChain = (...rules: string[]): string => `chain input { ${rules.join('\n')}\n}`;
const onDevice = (nic: string, rest: string): string =>
  `chain on_${nic} { type filter hook ingress device ${nic} priority 0; ${rest}; }`;
const BLOCK = 'tcp dport 5432 drop';
const ZONES = 'chain public { tcp dport 22 accept; }\nchain work { tcp dport 5432 accept; }';

/** Each row is the content of one table. The primary is eth0, and the standby eth1. */
const NFTABLES: [Verdict, string][] = [
  ['opens', inChain(`iifname eth0 ${BLOCK}`)],
  ['opens', inChain('iif eth0 tcp dport 5432 reject with tcp reset')],
  ['opens', inChain('oifname eth0 tcp dport 25 drop')],
  ['opens', inChain('iifname eth0 oifname eth2 drop')],
  ['opens', inChain(`iifname != eth1 ${BLOCK}`)],
  ['opens', inChain('iifname != eth0 tcp dport 5432 accept')],
  ['opens', inChain('iifname != eth0 return', BLOCK)],
  ['opens', inChain('iifname eth0 drop', 'oifname eth1 drop')],
  ['opens', inChain('iifname eth0 drop', 'tcp dport 22 accept', 'drop')],
  ['opens', inChain(`iifname eth0 jump { ${BLOCK}; }`)],
  ['opens', inChain('iifname eth0 tcp dport vmap { 22 : accept, 5432 : drop }')],
  ['opens', inChain('iifname vmap { eth0 : drop, eth1 : accept }')],
  ['opens', inChain('iifname . tcp dport { eth0 . 22, eth0 . 5432, eth1 . 22 } drop')],
  ['opens', inChain('tcp dport . iifname { 5432 . eth0 } drop')],
  ['opens', `${inChain(`iifname eth0 ${BLOCK}`)}\nchain other { iifname eth1 ${BLOCK}; }`],
  ['opens', `chain last { ${BLOCK}; }\nchain zone { jump last; }\n${inChain('iifname eth0 goto zone')}`],
  ['opens', `set outside { type ifname; elements = { eth0, eth2 }; }\n${inChain(`iifname @outside ${BLOCK}`)}`],
  ['opens', `map zones { typeof iifname : verdict; elements = { eth0 : drop }; }\n${inChain('iifname vmap @zones')}`],
  ['opens', onDevice('eth0', BLOCK)],
  ['opens', onDevice('eth0', 'policy drop')],
  ['differs', inChain('iifname eth0 tcp dport 80 accept')],
  ['differs', inChain('iifname eth1 accept')],
  ['differs', `${ZONES}\n${inChain('iifname eth0 jump public', 'iifname eth0 reject', 'jump public', 'reject')}`],
  ['opens', `${ZONES}\n${inChain('iifname eth0 jump public', 'iifname eth0 reject', 'jump work', 'reject')}`],
  ['opens', inChain('iifname eth0 drop', 'oifname br0 accept', 'drop')],
  ['differs', inChain('iifname eth0 drop', 'iifname br0 accept', 'drop')],
  ['differs', inChain('iifname br0 oifname eth0 drop', 'iifname br0 oifname br0 accept', 'iifname br0 drop')],
  [
    'opens',
    `map ports { typeof tcp dport : verdict; }\n${inChain('iifname eth0 drop', 'tcp dport vmap @ports', 'drop')}`,
  ],
  ['differs', inChain('iifname eth0 log prefix "drop " comment "reject"')],
  ['differs', `chain drop_none { accept; }\n${inChain('iifname eth0 jump drop_none')}`],
  ['differs', `chain zone { ${BLOCK}; }\n${inChain('iifname eth0 goto zone', 'iifname eth2 accept', 'goto zone')}`],
  ['alike', inChain(`iifname { eth0, eth1 } ${BLOCK}`)],
  ['alike', inChain(`iifname "eth*" ${BLOCK}`)],
  ['alike', inChain(`iifname != lo ${BLOCK}`)],
  ['alike', inChain('iifname eth00 drop')],
  ['alike', inChain('iifname eth0 drop', 'iifname { eth1, eth2 } drop')],
  ['alike', inChain('iifname eth0 counter log prefix "one" drop comment "one"', 'iif eth1 drop')],
  ['alike', inChain('iifname vmap { eth0 : drop, eth2 : accept }', 'iifname eth1 drop')],
  ['alike', inChain('iifname . tcp dport { eth0 . 5432, eth1 . 5432 } drop')],
  ['alike', `set outside { type ifname; elements = { eth0, eth1 }; }\n${inChain(`iifname @outside ${BLOCK}`)}`],
  ['alike', `${onDevice('eth0', BLOCK)}\n${onDevice('eth1', BLOCK)}`],
];

/** Each row has the rules of one chain. */
const IPTABLES: [Verdict, string[]][] = [
  ['opens', ['-i eth0 -p tcp --dport 5432 -j DROP']],
  ['opens', ['-i eth0 -p tcp --dport 5432 -j REJECT']],
  ['opens', ['! -i eth0 -p tcp --dport 5432 -j ACCEPT']],
  ['opens', ['-i eth0 -j closed']],
  ['differs', ['-i eth0 -p tcp --dport 80 -j ACCEPT']],
  ['alike', ['-i eth+ -j DROP']],
  ['alike', ['-i eth0 -m comment --comment "not -i eth2" -j DROP', '-i eth1 -j DROP']],
];

describe.skipIf(!asRoot)("the firewall's treatment of a standby (needs root)", () => {
  let ns: Namespace;
  let firewall: FirewallRule[];
  const verdictOn = (isWanted: (rule: FirewallRule) => boolean): Verdict => {
    expect(firewall.some(isWanted)).toBe(true);
    const found = judgeStandby(firewall.filter(isWanted), 'eth0', 'eth1');
    if (found === null) return 'alike';
    return found.opensStandby ? 'opens' : 'differs';
  };

  beforeAll(async () => {
    ns = new Namespace('twins', 'a');
    ns.ip('link add eth0 type veth peer name eth1');
    const tables = NFTABLES.map(
      ([, body], i) => `table ${body.includes('device') ? 'netdev' : 'inet'} t${i} {\n${body}\n}`,
    );
    const banned = 'set banned { type ipv4_addr; elements = { 192.0.2.1 }; }';
    ns.run('nft', [...tables, `table inet large { ${banned}\n${inChain('ip saddr @banned drop')}\n}`].join('\n'));
    const commands = IPTABLES.flatMap(([, rules], i) => [`-N c${i}`, ...rules.map((rule) => `-A c${i} ${rule}`)]);
    const input = ['*filter', '-N closed', '-A closed -j DROP', ...commands, 'COMMIT'].join('\n');
    for (const tool of ['iptables-legacy', 'iptables-nft']) ns.run('sh', '-c', `echo '${input}' | ${tool}-restore`);
    firewall = await ns.call<FirewallRule[]>(READER, 'readFirewall');
  }, 180_000);
  afterAll(() => ns.remove());

  it.each(NFTABLES.map((row, i) => [...row, i] as const))('nftables %s: %s', (verdict, _, i) => {
    expect(verdictOn(({ table }) => table.endsWith(` t${i}`))).toBe(verdict);
  });

  describe.each(['iptables-legacy filter', 'ip filter'])('in the table %s', (name) => {
    it.each(IPTABLES.map((row, i) => [...row, i] as const))('iptables %s: %s', (verdict, _, i) => {
      expect(verdictOn(({ table, chain }) => table === name && [`c${i}`, 'closed'].includes(chain))).toBe(verdict);
    });
  });

  it('a twin in another table does not count', () => {
    const [blocking] = firewall.filter(({ table }) => table === 'inet t0');
    const twin = { ...blocking!, text: blocking!.text.replace('eth0', 'eth1') };
    expect(judgeStandby([blocking!, twin], 'eth0', 'eth1')).toBeNull();
    expect(judgeStandby([blocking!, { ...twin, table: 'ip t0' }], 'eth0', 'eth1')?.opensStandby).toBe(true);
  });

  it('the elements of a set of addresses are not read', () => {
    expect(firewall.filter(({ table }) => table === 'inet large')).toMatchObject([{ text: 'ip saddr @banned drop' }]);
  });

  it.each([
    ['add', []],
    ['change', ['iifname "eth1" goto filter_IN_trusted']],
  ])('the advice for firewalld is to %s the interface to the zone of the primary', (verb, more) => {
    const texts = [
      'iifname "eth0" jump filter_IN_policy_allow-host-ipv6',
      'iifname "eth0" goto filter_IN_dmz',
      ...more,
    ];
    const rules = texts.map((text) => ({ table: 'inet firewalld', chain: 'filter_INPUT_ZONES', listed: text, text }));
    expect(judgeStandby(rules, 'eth0', 'eth1')?.fix).toBe(
      `run: firewall-cmd --permanent --zone=dmz --${verb}-interface=eth1 && firewall-cmd --reload`,
    );
  });
});
