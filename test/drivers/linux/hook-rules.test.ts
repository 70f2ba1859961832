import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { hookChains, resembles } from '../../../drivers/linux/gate/hook-rules.js';
import { field, type Rule } from '../../../drivers/linux/gate/rule-parts.js';

/** Evaluates a comparison on a header that has this address as its source. */
function matches(rule: Rule, address: Buffer): boolean {
  const header = Buffer.concat([Buffer.alloc(address.length === 4 ? 12 : 8), address]);
  let register = Buffer.alloc(0);
  for (const step of rule) {
    if (step.do === 'payload') register = header.subarray(step.offset, step.offset + step.length);
    else if (step.do === 'mask')
      register = Buffer.from(Buffer.from(step.bytes, 'hex').map((mask, i) => mask & register[i]!));
    else if (step.do !== 'equal' || step.bytes !== register.toString('hex')) return false;
  }
  return true;
}

describe("the rules at the gate's hooks", () => {
  it.each([field.source4, field.source6])('G1: no virtual IP of $length bytes fails the quick comparison', (source) => {
    const address = fc.uint8Array({ minLength: source.length, maxLength: source.length }).map((it) => Buffer.from(it));
    fc.assert(
      fc.property(fc.array(address, { minLength: 1, maxLength: 8 }), (keys) =>
        keys.every((key) => matches(resembles(source, keys), key)),
      ),
    );
  });

  it("a node's own address in the same subnet fails that comparison", () => {
    const host = (last: number): Buffer => Buffer.of(192, 168, 0, last);
    expect(matches(resembles(field.source4, [host(100), host(101), host(110)]), host(1))).toBe(false);
  });

  it('the rules for an address family or for probe ports exist only if the configuration has them', () => {
    const setsFor = (floating: string[], probe: string[]): string[] =>
      hookChains({ floating, nic: [], probe })
        .flatMap(({ name, rules }) => (name === 'out' ? rules.flat() : []))
        .flatMap((step) => (step.do === 'lookup' ? step.set : step.do === 'jump' ? step.chain : []));
    expect(setsFor(['10.0.0.1'], [])).toEqual(['floating4', 'out4', 'lease']);
    expect(setsFor(['fd00::1'], ['62000'])).toEqual([
      'floating6',
      'out6',
      'target6',
      'lease',
      'probe',
      'lease',
      'served',
      'lease',
    ]);
  });
});
