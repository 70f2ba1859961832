/** Tests `baton daemon --gate-only` on the real kernel, in a separate namespace. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { NFT_TABLE_F_OWNER, NFT_TABLE_F_PERSIST } from '../../../drivers/linux/netlink/nftables.js';
import { asRoot, isKernelBefore, Namespace } from '../../drivers/linux/inside.js';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

const MODULE = new URL('../../../src/daemon/startup/gate-only.ts', import.meta.url);
const FORMER = new URL('../../drivers/linux/inside/former-gate.ts', import.meta.url);
const TIMEOUT_MS = 60_000;

const FILE = `cluster: shop
key: /etc/baton/cluster.key
nets:
  public: { heartbeat: public }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth1, address: 10.77.0.2/24 } }
quorum: none
packages:
  web:
    nodes: [alpha, beta]
    resources:
      - { address: 10.77.0.100, net: public }
      - { address: "fd77::100", net: public }
`;

let ns: Namespace;
let folder: string;

describe.skipIf(!asRoot)('the gate before any daemon (needs root)', () => {
  beforeEach(() => {
    ns = new Namespace('gateonly', 'a');
    folder = createTempDirectory('gate-only');
  });
  afterEach(() => {
    ns.remove();
    removeDirectory(folder);
  });

  function makeGate(...node: string[]): Promise<string> {
    return makeGateOf(FILE, ...node);
  }

  function makeGateOf(file: string, ...node: string[]): Promise<string> {
    const config = join(folder, 'cluster.yaml');
    writeFileSync(config, file);
    return ns.call<string>(MODULE, 'createClosedGate', config, ...node);
  }

  it(
    '--gate-only installs the firewall rules that block the virtual IPs, and running it again changes nothing',
    { timeout: TIMEOUT_MS },
    async () => {
      expect(await makeGate('beta')).toBe(
        'The gate for 2 virtual IPs (a set of nftables rules) was created, and blocks traffic until this node holds a lease.',
      );
      const made = ns.run('nft', 'list', 'ruleset');
      expect(made).toContain('10.77.0.100');
      expect(made).toContain('fd77::100');
      expect(made).toContain('elements = { "eth1" }');
      expect(await makeGate('beta')).toBe('The gate for 2 virtual IPs already exists.');
      expect(ns.run('nft', 'list', 'ruleset')).toBe(made);
    },
  );

  it.each(isKernelBefore(6, 9) ? [false] : [false, true])(
    'a ruleset that is saved after --gate-only loads again (batond 0.12.0 owned the gate before: %s)',
    { timeout: TIMEOUT_MS },
    async (wasOwned) => {
      if (wasOwned) {
        await ns.call(
          FORMER,
          'leaveFormerGate',
          ['10.77.0.100', 'fd77::100'],
          0,
          NFT_TABLE_F_OWNER | NFT_TABLE_F_PERSIST,
        );
      }
      expect(await makeGate('alpha')).toContain('was created');
      ns.run('nft', `flush ruleset\n${ns.run('nft', 'list', 'ruleset')}`);
      expect(await makeGate('alpha')).toContain('was created');
    },
  );

  it(
    'the firewall keeps blocking a virtual IP from an earlier configuration, because it may still be on a NIC',
    { timeout: TIMEOUT_MS },
    async () => {
      await makeGate('alpha');
      await makeGateOf(FILE.replace('10.77.0.100', '10.77.0.101'), 'alpha');
      const listed = ns.run('nft', 'list', 'set', 'inet', 'baton', 'floating4');
      expect(listed.match(/10\.77\.0\.\d+/g)?.sort()).toEqual(['10.77.0.100', '10.77.0.101']);
    },
  );

  it(
    "the firewall rules that block virtual IPs cover the NICs of all nodes if the host's node name is not known yet",
    { timeout: TIMEOUT_MS },
    async () => {
      expect(await makeGate()).toBe(
        'The gate for 2 virtual IPs (a set of nftables rules) was created, and blocks traffic until this node holds a lease.',
      );
      const nics = ns.run('nft', 'list', 'set', 'inet', 'baton', 'nic');
      expect(nics.match(/"\w+"/g)?.sort()).toEqual(['"eth0"', '"eth1"']);
    },
  );
});
