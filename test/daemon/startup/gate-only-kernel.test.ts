/** `baton daemon --gate-only` on the real kernel, in a namespace of its own. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { asRoot, Namespace } from '../drivers/linux/inside.js';

const MODULE = new URL('../../src/daemon/gate-only.ts', import.meta.url);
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
    folder = mkdtempSync(join(tmpdir(), 'baton-gate-only-'));
  });
  afterEach(() => {
    ns.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  function makeGate(...node: string[]): Promise<string> {
    return makeGateOf(FILE, ...node);
  }

  function makeGateOf(file: string, ...node: string[]): Promise<string> {
    const config = join(folder, 'cluster.yaml');
    writeFileSync(config, file);
    return ns.call<string>(MODULE, 'makeGate', config, ...node);
  }

  it(
    'stands closed when the command has ended, and a second one leaves it as it is',
    { timeout: TIMEOUT_MS },
    async () => {
      expect(await makeGate('beta')).toBe('the gate of 2 floating addresses is there, closed');
      const made = ns.run('nft', 'list', 'ruleset');
      expect(made).toContain('10.77.0.100');
      expect(made).toContain('fd77::100');
      expect(made).toContain('elements = { "eth1" }');
      expect(await makeGate('beta')).toBe('the gate of 2 floating addresses is there already');
      expect(ns.run('nft', 'list', 'ruleset')).toBe(made);
    },
  );

  it('keeps what a former cluster file had shut, for it may still be on a NIC', { timeout: TIMEOUT_MS }, async () => {
    await makeGate('alpha');
    await makeGateOf(FILE.replace('10.77.0.100', '10.77.0.101'), 'alpha');
    const listed = ns.run('nft', 'list', 'set', 'inet', 'baton', 'floating4');
    expect(listed.match(/10\.77\.0\.\d+/g)?.sort()).toEqual(['10.77.0.100', '10.77.0.101']);
  });

  it('knows the NICs of all nodes where the host does not have its name yet', { timeout: TIMEOUT_MS }, async () => {
    expect(await makeGate()).toBe('the gate of 2 floating addresses is there, closed');
    const nics = ns.run('nft', 'list', 'set', 'inet', 'baton', 'nic');
    expect(nics.match(/"\w+"/g)?.sort()).toEqual(['"eth0"', '"eth1"']);
  });
});
