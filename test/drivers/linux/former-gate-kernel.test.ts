/** Tests that the tables of batond 0.12.0 are replaced without an interruption, so that a saved ruleset loads again. */

import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { NFT_TABLE_F_OWNER, NFT_TABLE_F_PERSIST } from '../../../drivers/linux/netlink/nftables.js';
import { monotonicMs } from '../../../drivers/linux/runtime/wake-timer.js';
import { hasUnloadableGateTable } from '../../../src/host/network/gate-tables.js';
import { asRoot, isKernelBefore, Namespace } from './inside.js';
import type { FromWriter, ToWriter, WriterSetting } from './inside/gate-process.js';
import { NamespaceProcess } from './process.js';

const WRITER = new URL('./inside/gate-process.ts', import.meta.url);
const FORMER = new URL('./inside/former-gate.ts', import.meta.url);
const VIP = '10.77.0.100';
const OWNED = NFT_TABLE_F_OWNER | NFT_TABLE_F_PERSIST;
const YEAR_MS = 365 * 86_400_000;

let ns: Namespace;

function answers(): boolean {
  try {
    ns.run('ping', '-c', '1', '-W', '0.2', VIP);
    return true;
  } catch {
    return false;
  }
}

describe.skipIf(!asRoot || isKernelBefore(6, 9))(
  'a gate of batond 0.12.0 (needs Linux 6.9 and root)',
  { timeout: 180_000 },
  () => {
    beforeEach(() => {
      ns = new Namespace('owned', 'a');
      ns.ip('link add eth0 up type veth peer name far');
      ns.ip('link set far up');
      ns.ip(`address add ${VIP}/32 dev eth0`);
    });
    afterEach(() => ns.remove());

    it.each([
      ['owned and closed', 0, OWNED],
      ['owned and open for a lease', 600_000, OWNED],
      ['owned and open without a lease', YEAR_MS, OWNED],
      ['open for a lease, as on older kernels', 600_000, 0],
    ])(
      'G6: one that is %s stays so for no longer, and a saved copy loads and opens nothing',
      async (_, leaseMs, flags) => {
        const leaseEnd = await ns.call<number>(FORMER, 'leaveFormerGate', [VIP], leaseMs, flags);
        const savedBefore = ns.run('nft', 'list', 'ruleset');
        expect(savedBefore).toContain('set lease {');
        expect(hasUnloadableGateTable(savedBefore)).toBe(flags === OWNED);
        const setting: WriterSetting = { addresses: [VIP], nics: ['eth0'], renewLateMaxMs: 20 };
        const writer = new NamespaceProcess<ToWriter, FromWriter>(ns, WRITER, JSON.stringify(setting));
        onTestFinished(() => writer.end());
        await writer.next(({ kind }) => kind === 'ready');
        const askedAt = monotonicMs();
        writer.send({ ask: 'inspect' });
        const gate = await writer.next((said) => said.kind === 'inspected');
        expect(gate).toMatchObject({ wrong: [], held: leaseMs > 0 ? [VIP] : [], flags: [0, 0] });
        expect(gate.leftMs).toBeLessThanOrEqual(Math.max(0, leaseEnd - askedAt));
        expect(answers()).toBe(leaseMs > 0);

        const saved = ns.run('nft', 'list', 'ruleset');
        expect(hasUnloadableGateTable(saved)).toBe(false);
        if (flags !== OWNED) ns.run('nft', savedBefore);
        await writer.end();
        ns.run('nft', `flush ruleset\n${saved}`);
        expect(answers()).toBe(false);
      },
    );
  },
);
