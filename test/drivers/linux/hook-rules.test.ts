import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { clientRules } from '../../../drivers/linux/clients/rules.js';
import { hookChains, resembles } from '../../../drivers/linux/gate/hook-rules.js';
import { field, IP_FAMILIES, type Rule } from '../../../drivers/linux/gate/rule-parts.js';

/** Evaluates a comparison on a header that has this address as its source. */
function matches(rule: Rule, address: Buffer): boolean {
  const header = Buffer.concat([Buffer.alloc(address.length === 4 ? 12 : 8), address]);
  let register = Buffer.alloc(0);
  for (const step of rule) {
    if (step.do === 'payload') {
      register = header.subarray(step.offset, step.offset + step.length);
    } else if (step.do === 'mask') {
      register = Buffer.from(Buffer.from(step.bytes, 'hex').map((mask, i) => mask & register[i]!));
    } else if (step.do !== 'equal' || step.bytes !== register.toString('hex')) {
      return false;
    }
  }
  return true;
}

describe("the rules at the gate's hooks", () => {
  it.each([field.source4, field.source6])(
    'G1: no virtual IP of $length bytes fails the quick comparison',
    async (source) => {
      const address = fc
        .uint8Array({ minLength: source.length, maxLength: source.length })
        .map((it) => Buffer.from(it));
      await fc.assert(
        fc.property(fc.array(address, { minLength: 1, maxLength: 8 }), (keys) =>
          keys.every((key) => matches(resembles(source, keys), key)),
        ),
      );
    },
  );

  it("a node's own address in the same subnet fails that comparison", () => {
    const host = (last: number): Buffer => Buffer.of(192, 168, 0, last);
    expect(matches(resembles(field.source4, [host(100), host(101), host(110)]), host(1))).toBe(false);
  });

  it('no mask has a gap, because nft 1.1.3 could not load its own listing of such a rule', () => {
    const floating = ['192.168.0.100', '192.168.0.102', 'fd00::1', 'fd00::5'];
    const chains = [
      ...hookChains({ floating, nic: [], probe: ['62000'] }),
      ...clientRules({ families: IP_FAMILIES, onlyNic: undefined }).chains,
    ];
    const masks = chains.flatMap(({ rules }) => rules.flat().flatMap((step) => (step.do === 'mask' ? step.bytes : [])));
    expect(masks).toContain('fffffffc');
    expect(masks.filter((mask) => Number.parseInt(mask, 16).toString(2).includes('01'))).toEqual([]);
  });

  it('the rules for an address family or for probe ports exist only if the configuration has them', () => {
    const setsFor = (floating: string[], probe: string[]): string[] =>
      hookChains({ floating, nic: [], probe })
        .flatMap(({ name, rules }) => (name === 'out' ? rules.flat() : []))
        .flatMap((step) => (step.do === 'lookup' ? step.set : step.do === 'jump' ? step.chain : []));
    expect(setsFor(['10.0.0.1'], [])).toEqual(['held4', 'lease_timer', 'floating4', 'out4', 'lease_timer']);
    expect(setsFor(['fd00::1'], ['62000'])).toEqual([
      ...['target6', 'served', 'lease_timer'],
      ...['held6', 'lease_timer'],
      ...['floating6', 'out6', 'lease_timer', 'probe', 'lease_timer'],
    ]);
  });

  it.each([false, true])(
    'G1: only an address that is held and leased skips the guards (counting: %s)',
    (isCounting) => {
      const summarize = (rule: Rule): string => {
        const lookups = rule.flatMap((step) => (step.do === 'lookup' ? `${step.not ? '!' : ''}${step.set}` : []));
        const last = rule.at(-1)!;
        return `${lookups.join(' ')}: ${'chain' in last ? last.chain : last.do}`;
      };
      const chains = hookChains({ floating: ['10.0.0.1', 'fd00::1'], nic: [], probe: [] }, isCounting);
      const admit = (chain: string): string => (isCounting ? `clients_${chain}` : 'accept');
      expect(Object.fromEntries(chains.map(({ name, rules }) => [name, rules.map(summarize)]))).toEqual({
        in: [4, 6].flatMap((v) => [`held${v} lease_timer: ${admit(`in${v}`)}`, `floating${v}: in${v}`]),
        local: [4, 6].map((v) => `floating${v}: local${v}`),
        through: [4, 6].map((v) => `floating${v}: through${v}`),
        out: [
          ': target6',
          ...[4, 6].flatMap((v) => [`held${v} lease_timer: accept`, `floating${v}: out${v}`]),
          '!lease_timer: drop',
        ],
        post: [4, 6].flatMap((v) => [
          `floating${v}: set-meta`,
          `held${v} lease_timer: ${admit(`out${v}`)}`,
          `floating${v}: post${v}`,
          ...(isCounting ? [`floating${v}: clients_out${v}`] : []),
        ]),
      });
    },
  );
});
