/**
 * Tests the encoding of nf_tables messages. The expected bytes of expressions and elements were captured with `strace
 * -xx` from nft(8) 1.0.6 for the same rule.
 */

import { endianness } from 'node:os';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LeaseRenewalBatches } from '../../../../drivers/linux/gate/renewal.js';
import { LEASE_ETHERTYPES } from '../../../../drivers/linux/gate/rule-parts.js';
import {
  ARP_GATE_TABLE,
  chainsOf,
  createGateTables,
  INET_GATE_TABLE,
  GATE_TABLES,
  type GateTable,
} from '../../../../drivers/linux/gate/rules.js';
import { encodeNftBatch, NftTransactionError } from '../../../../drivers/linux/netlink/batch.js';
import {
  decodeAttributes,
  decodeMessages,
  NetlinkError,
  type NetlinkAttribute,
} from '../../../../drivers/linux/netlink/message.js';
import {
  decodeExpressions,
  encodeExpressions,
  type NftExpression,
} from '../../../../drivers/linux/netlink/nftables-expression.js';
import {
  addElements,
  decodeChain,
  decodeElements,
  decodeRule,
  decodeSet,
  decodeTable,
  deleteElements,
  newRule,
  newTable,
  NFT_TABLE_F_OWNER,
  NFT_TABLE_F_PERSIST,
} from '../../../../drivers/linux/netlink/nftables.js';

const littleEndian = endianness() === 'LE';
const hexOf = (expression: NftExpression): string => Buffer.concat(encodeExpressions([expression])).toString('hex');
const bytes = (text: string): Buffer => Buffer.from(text.replaceAll(/\s/g, ''), 'hex');

describe.skipIf(!littleEndian)('nftables encoding compared with nft(8) (on a little-endian machine)', () => {
  it.each<[string, NftExpression, string]>([
    [
      'payload load 4b @ network header + 14',
      { do: 'payload', base: 1, offset: 14, length: 4 },
      '34000180 0c000100 7061796c6f616400 24000280 0800010000000001 0800020000000001 080003000000000e 0800040000000004',
    ],
    ['counter', { do: 'count' }, '14000180 0c000100 636f756e74657200 04000280'],
    [
      'immediate reg 0 drop',
      { do: 'drop' },
      '30000180 0e000100 696d6d656469617465000000 1c000280 0800010000000000 10000280 0c000280 0800010000000000',
    ],
  ])('the expression `%s` is encoded to the same bytes that nft(8) sends', (_, expression, text) => {
    expect(hexOf(expression)).toBe(bytes(text).toString('hex'));
  });

  it('a lookup expression identifies its set by name only', () => {
    // nft also identifies the set by its ID within the transaction: 08000400 0000000b.
    const sent = bytes(
      '38000180 0b000100 6c6f6f6b75700000 28000280 0800020000000001 0a000100 68656c6434000000 080004000000000b 0800050000000001',
    );
    expect(decodeExpressions(sent)).toEqual([{ do: 'other', name: 'lookup', bytes: sent.toString('hex', 20) }]);
    const shown = bytes(
      '30000180 0b000100 6c6f6f6b75700000 20000280 0a000100 68656c6434000000 0800020000000001 0800050000000001',
    );
    expect(decodeExpressions(shown)).toEqual([{ do: 'lookup', set: 'held4', not: true }]);
    expect(hexOf({ do: 'lookup', set: 'held4', not: true })).toBe(shown.toString('hex'));
  });

  it('set elements with and without a timeout are encoded as nft(8) sends them', () => {
    const [plain] = addElements(ARP_GATE_TABLE, 'floating4', [{ key: bytes('0a4d09c8') }]);
    const table = '0a000100 6261746f6e000000';
    expect(Buffer.concat(plain!.parts)).toEqual(
      bytes(`03000000 ${table} 0e000200 666c6f6174696e6734000000 14000380 10000180 0c000180 080001000a4d09c8`),
    );
    const [timed] = addElements(ARP_GATE_TABLE, 'lease', [{ key: LEASE_ETHERTYPES.arp, timeoutMs: 0x0102 }]);
    expect(Buffer.concat(timed!.parts)).toEqual(
      bytes(
        `03000000 ${table} 0a000200 6c65617365000000 20000380 1c000180 0c000180 0600010008060000 0c000400 0000000000000102`,
      ),
    );
  });

  it('a table with the owner and persist flags is encoded as nft(8) sends it', () => {
    const { type, parts } = newTable(INET_GATE_TABLE, NFT_TABLE_F_OWNER | NFT_TABLE_F_PERSIST);
    expect(type).toBe(0x0a00);
    expect(Buffer.concat(parts)).toEqual(bytes('01000000 0a000100 6261746f6e000000 0800020000000006'));
  });
});

describe('nftables transactions', () => {
  it('G1: a chain of exemptions ends by dropping the packet, and never accepts one, so that the lease is still checked', () => {
    const chains = INET_GATE_TABLE.chains.filter(({ name }) => name.startsWith('relay_'));
    expect(chains.map(({ name }) => name)).toEqual(['relay_in', 'relay_out']);
    for (const { rules } of chains) {
      expect(rules.at(-1)).toEqual([{ do: 'count' }, { do: 'drop' }]);
      for (const rule of rules.slice(0, -1)) expect(['return', 'remember']).toContain(rule.at(-1)!.do);
    }
  });

  it('a transaction is enclosed in batch begin and end messages, and only its last message requests an acknowledgment', () => {
    const { bytes: batch, starts } = encodeNftBatch(
      createGateTables({ floating: ['10.0.0.1', 'fd00::1'], nic: ['eth0'], probe: ['62000'] }),
    );
    const messages = decodeMessages(batch);
    expect(messages).toHaveLength(starts.length + 2);
    expect([messages[0]?.type, messages.at(-1)?.type]).toEqual([0x10, 0x11]);
    expect(messages[0]?.payload).toEqual(bytes('0000000a'));
    const ack = messages.map(({ flags }) => (flags & 4) !== 0);
    expect(ack.indexOf(true)).toBe(starts.length);
    expect(ack.filter(Boolean)).toHaveLength(1);
  });

  it('G1: each chain drops the packets of an address that is not held or has no lease, with only these exceptions', () => {
    const lookupsIn = (table: GateTable, chain: string): string[] =>
      table.chains
        .find(({ name }) => name === chain)!
        .rules.map((rule) => {
          const lookups = rule.flatMap((each) => (each.do === 'lookup' ? `${each.not ? '!' : ''}${each.set}` : []));
          return `${lookups.join(' ')}: ${rule.at(-1)!.do}`;
        });
    expect(lookupsIn(ARP_GATE_TABLE, 'out')).toEqual(['!held4 floating4: drop', '!lease_timer floating4: drop']);
    expect(lookupsIn(INET_GATE_TABLE, 'target6')).toEqual(['!held6 floating6: drop', '!lease_timer floating6: drop']);
    for (const v of [4, 6]) {
      const guard = (more = ''): string[] => [
        `!held${v} !real${v}${more}: jump`,
        `!lease_timer !real${v}${more}: drop`,
      ];
      expect(['in', 'local', 'through', 'out', 'post'].map((name) => lookupsIn(INET_GATE_TABLE, name + v))).toEqual([
        [...guard(), ...guard()],
        guard(),
        [': remember'],
        guard(),
        guard(` nic !passing${v}`),
      ]);
    }
  });

  it('the nftables transaction that renews a lease has a constant size, a new one-time token, and the remaining lease time as its timeout', () => {
    const renewal = new LeaseRenewalBatches();
    const keys = new Set<string>();
    const sizes = new Set<number>();
    for (let i = 1; i <= 100; i++) {
      const armed = encodeNftBatch(renewal.arm(20)).bytes;
      const key = decodeElements(decodeMessages(armed)[1]!.payload)[0]!.key.toString('hex');
      keys.add(key);
      const acting = renewal.act(i, null).bytes;
      sizes.add(acting.length);
      const messages = decodeMessages(acting);
      expect(decodeElements(messages[1]!.payload)[0]!.key.toString('hex')).toBe(key);
      expect(messages.map(({ type }) => type & 0xff)).toEqual([0x10, 14, 14, 14, 12, 12, 0x11]);
      const times = [...acting.toString('hex').matchAll(/0c000400([0-9a-f]{16})/g)].map((match) =>
        parseInt(match[1]!, 16),
      );
      if (littleEndian) expect(times).toEqual([i, i]);
    }
    expect([keys.size, sizes.size]).toEqual([100, 1]);
    // When the addresses change, the renewal grows only by those addresses and is still a single transaction.
    const many = decodeMessages(renewal.act(5, ['10.0.0.1', 'fd00::1']).bytes);
    expect(many.map(({ type }) => type & 0xff)).toEqual([0x10, 14, 14, 14, 12, 12, 14, 14, 14, 14, 12, 12, 12, 0x11]);
  });

  it('set elements are split into messages of at most 1000 elements', () => {
    const keys = Array.from({ length: 2001 }, (_, i) => ({ key: Buffer.from([10, 0, i >> 8, i & 255]) }));
    const drafts = addElements(INET_GATE_TABLE, 'held4', keys);
    expect(drafts.map(({ parts }) => decodeElements(Buffer.concat(parts)).length)).toEqual([1000, 1000, 1]);
    expect(addElements(INET_GATE_TABLE, 'held4', [])).toEqual([]);
  });

  it('G4: an nftables transaction rejected only because its short-lived token has expired is distinguished from other rejections', () => {
    const error = new NetlinkError('ENOENT', 'no such file or directory');
    expect(new NftTransactionError([{ at: 0, error }]).isOnly(0, 'ENOENT')).toBe(true);
    expect(
      new NftTransactionError([
        { at: 0, error },
        { at: 1, error },
      ]).isOnly(0, 'ENOENT'),
    ).toBe(false);
    expect(new NftTransactionError([{ at: 0, error: new NetlinkError('EPERM', '') }]).isOnly(0, 'ENOENT')).toBe(false);
  });
});

describe('decoding of nftables dumps', () => {
  const rules = GATE_TABLES.flatMap((table) =>
    chainsOf(table, { floating: ['10.0.0.1', '10.0.0.2', 'fd00::1'], nic: [], probe: ['62000'] }).flatMap((chain) =>
      chain.rules.map((rule) => ({ table, chain, rule })),
    ),
  );

  it('every nftables rule that guards the virtual IPs decodes to the rule that was encoded', () => {
    for (const { table, chain, rule } of rules) {
      const payload = Buffer.concat(newRule(table, chain.name, rule).parts);
      expect(decodeRule(payload, table)).toEqual({ chain: chain.name, expressions: rule });
      expect(decodeRule(payload, table === ARP_GATE_TABLE ? INET_GATE_TABLE : ARP_GATE_TABLE)).toBeNull();
    }
  });

  /** Returns the significant bytes of an expression list: names and values, but not lengths, types or padding. */
  function leavesOf(list: Buffer): Buffer[] {
    return decodeAttributes(list).flatMap(({ value }) => {
      const [name, data] = decodeAttributes(value) as [NetlinkAttribute, NetlinkAttribute];
      const deep = (bytes: Buffer): Buffer[] =>
        decodeAttributes(bytes).flatMap((each) => (each.rawType & 0x8000 ? deep(each.value) : [each.value]));
      const values = decodeAttributes(data.value);
      return [name.value, ...values.flatMap((each) => (each.rawType & 0x8000 ? deep(each.value) : [each.value]))];
    });
  }

  it('flipping any bit of a name or value makes an nftables rule decode differently', () => {
    const expressions = new Map(rules.flatMap(({ rule }) => rule.map((one) => [JSON.stringify([one]), one])));
    for (const [wanted, expression] of expressions) {
      const list = Buffer.concat(encodeExpressions([expression]));
      for (const leaf of leavesOf(list)) {
        for (let bit = 0; bit < 8 * leaf.length; bit++) {
          leaf[bit >> 3]! ^= 1 << (bit & 7);
          // Bytes after a string's terminator would be insignificant, but there are none, because the terminator is the
          // last byte.
          expect(JSON.stringify(decodeExpressions(list)) === wanted).toBe(false);
          leaf[bit >> 3]! ^= 1 << (bit & 7);
        }
      }
    }
  });

  it('the nftables decoders do not throw on random bytes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 400 }), (given) => {
        const payload = Buffer.from(given);
        decodeExpressions(payload);
        decodeElements(payload);
        for (const table of GATE_TABLES) {
          for (const decode of [decodeTable, decodeChain, decodeRule, decodeSet]) decode(payload, table);
        }
      }),
    );
  });

  it('the nftables decoders do not throw on corrupted gate messages', async () => {
    const whole = encodeNftBatch(
      createGateTables({ floating: ['10.0.0.1', 'fd00::1'], nic: ['eth0'], probe: ['62000'] }),
    ).bytes;
    const drafts = [deleteElements(INET_GATE_TABLE, 'token', [Buffer.alloc(6)])];
    expect(decodeMessages(encodeNftBatch(drafts).bytes)).toHaveLength(3);
    await fc.assert(
      fc.property(fc.array(fc.tuple(fc.nat(whole.length - 1), fc.nat(255)), { maxLength: 8 }), (damage) => {
        const copy = Buffer.from(whole);
        for (const [at, value] of damage) copy[at] = value;
        for (const { payload } of decodeMessages(copy)) {
          for (const table of GATE_TABLES) {
            for (const decode of [decodeTable, decodeChain, decodeRule, decodeSet]) decode(payload, table);
            decodeElements(payload);
          }
        }
      }),
    );
  });
});
