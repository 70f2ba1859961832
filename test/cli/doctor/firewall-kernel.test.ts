/** A firewall that is saved while the gate is there, as nft of this host writes and reads it. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { savedFirewall } from '../../../src/cli/doctor/firewall.js';
import { holdsGate, withoutGate } from '../../../src/cli/doctor/gate-tables.js';
import type { Evidence } from '../../../src/cli/doctor/evidence.js';
import { asRoot, Namespace } from '../../drivers/linux/inside.js';

const GATE_ONLY = new URL('../../../src/daemon/gate-only.ts', import.meta.url);
const TIMEOUT_MS = 180_000;

const CLUSTER = `cluster: shop
key: /etc/baton/cluster.key
nets: { public: {} }
nodes: { alpha: { public: { primary: eth0, address: 10.77.0.1/24 } } }
packages: { web: { nodes: [alpha], resources: [{ address: 10.77.0.100, net: public }] } }
`;

const OWN = `table inet filter {
	chain input {
		type filter hook input priority filter; policy accept;
		iifname "eth0" tcp dport 22 accept
	}
}
`;

describe.skipIf(!asRoot)('a saved firewall (needs root)', () => {
  let ns: Namespace;
  let folder: string;
  let file: string;

  beforeAll(async () => {
    ns = new Namespace('savedgate', 'a');
    folder = mkdtempSync(join(tmpdir(), 'baton-saved-gate-'));
    file = join(folder, 'nftables.conf');
    writeFileSync(join(folder, 'cluster.yaml'), CLUSTER);
    writeFileSync(file, OWN);
    ns.run('nft', '-f', file);
    await ns.call<string>(GATE_ONLY, 'makeGate', join(folder, 'cluster.yaml'));
  }, TIMEOUT_MS);
  afterAll(() => {
    ns.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('names no NIC but in rules that are not of the gate', () => {
    const ruleset = ns.run('nft', 'list', 'ruleset');
    expect(ruleset).toContain('table arp baton');
    expect(withoutGate(ruleset)).toBe(OWN);
  });

  it('is without the gate when it is saved as the manual says', () => {
    const manual = readFileSync(new URL('../../../docs/gate.md', import.meta.url), 'utf8');
    const command = /^ {4}(\{ echo 'flush ruleset'.*) > \/etc\/nftables\.conf$/m.exec(manual)![1]!;
    expect(ns.run('sh', '-c', command)).toBe(`flush ruleset\n${OWN}`);
  });

  it('is noticed, and loads after the fix, which takes the gate of a stopped batond along', () => {
    writeFileSync(file, `flush ruleset\n${ns.run('nft', 'list', 'ruleset')}`);
    expect(holdsGate(readFileSync(file, 'utf8'))).toBe(true);
    const [found] = savedFirewall({ savedGates: [file] } as unknown as Evidence);
    ns.run('sh', '-c', found!.fix.split(';')[0]!);
    expect(readFileSync(file, 'utf8')).toBe(`flush ruleset\n${OWN}`);
    ns.run('nft', '-f', file);
    expect(ns.run('nft', 'list', 'table', 'inet', 'filter')).toBe(OWN);
    expect(ns.run('nft', 'list', 'tables')).toBe('table inet filter\n');
  });
});
