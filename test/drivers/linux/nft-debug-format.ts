import type { NftExpression } from '../../../drivers/linux/netlink/nftables-expression.js';

/**
 * Formats an expression as `nft --debug=netlink` prints it. That output shows values as 32-bit words in host byte
 * order.
 */
export function formatAsNftDebug(expression: NftExpression): string {
  switch (expression.do) {
    case 'meta':
      return `[ meta load ${{ 1: 'protocol', 6: 'iifname', 7: 'oifname', 8: 'iiftype', 15: 'nfproto', 16: 'l4proto', 26: 'iifkind' }[expression.key]} => reg ${expression.into ?? 1} ]`;
    case 'set-meta':
      return '[ meta set priority with reg 1 ]';
    case 'payload': {
      const header = ['link', 'network', 'transport'][expression.base];
      return `[ payload load ${expression.length}b @ ${header} header + ${expression.offset} => reg ${expression.into ?? 1} ]`;
    }
    case 'lookup':
      return `[ lookup reg ${expression.from ?? 1} set ${expression.set} 0x${expression.not ? 1 : 0} ]`;
    case 'remember':
      return `[ dynset update reg_key 1 set ${expression.set} timeout ${expression.forMs}ms ]`;
    case 'equal':
      return `[ cmp eq reg 1 ${toHostWords(expression.bytes).join(' ')} ]`;
    case 'unequal':
      return `[ cmp neq reg 1 ${toHostWords(expression.bytes).join(' ')} ]`;
    case 'mask':
      return `[ bitwise reg ${expression.into ?? 1} = ( reg ${expression.into ?? 1} & ${toHostWords(expression.bytes).join(' ')} ) ^ 0x00000000 ]`;
    case 'constant':
      return `[ immediate reg ${expression.into ?? 1} ${toHostWords(expression.bytes).join(' ')} ]`;
    case 'type-of-destination':
      return `[ fib daddr${expression.onInNic ? ' . iif' : ''} type => reg 1 ]`;
    case 'count':
      return '[ counter pkts 0 bytes 0 ]';
    case 'accept':
    case 'drop':
    case 'return':
      return `[ immediate reg 0 ${expression.do} ]`;
    case 'jump':
      return `[ immediate reg 0 jump -> ${expression.chain} ]`;
    default:
      throw new RangeError(`the permanent tables do not use ${JSON.stringify(expression)}`);
  }
}

/** Splits hex bytes into 32-bit words and formats each as a number in host byte order. */
function toHostWords(hex: string): string[] {
  return (hex.match(/.{1,8}/g) ?? []).map((word) => {
    const number = Buffer.from(word.padEnd(8, '0'), 'hex').readUInt32LE();
    return `0x${number.toString(16).padStart(8, '0')}`;
  });
}
