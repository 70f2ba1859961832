/** Reads a `route` resource, which is written as `ip route add` accepts it or as `ip route` prints it. */

/** The keywords that are followed by an address other than the route's destination. */
const BEFORE_OTHER_ADDRESS = ['via', 'inet', 'inet6', 'src', 'dev'];
/** The keywords that are followed by a name, which may itself look like a keyword. */
const BEFORE_NAME = ['dev', 'oif', 'table', 'vrf', 'realm', 'realms'];
/** `ip route` prints these words for the state of a route, and does not accept them. */
const STATE_FLAG = /^(?:linkdown|dead|pervasive|notify|unresolved|(?:rt_)?(?:offload|trap)|rt_offload_failed)$/;

export const TYPES_WITHOUT_NEXT_HOP = ['blackhole', 'unreachable', 'prohibit', 'throw'];

export interface NextHop {
  via: string | undefined;
  dev: string | undefined;
  isOnLink: boolean;
}

export interface PackageRoute {
  family: 4 | 6;
  /** The arguments for `ip route add`, without a protocol. */
  words: string[];
  destination: string;
  hops: NextHop[];
}

/** This never fails, because only `ip` judges the syntax. */
export function parseRoute(text: string): PackageRoute {
  const written = text.trim().split(/ +/);
  const words = withoutReportedState(written).map(withPrefixLength);
  const hops = nextHopsOf(words);
  // `ip route` prints both a nexthop object and its contents, but the kernel takes only one. IDs differ between hosts.
  if (words.includes('nhid') && hops.some(({ dev }) => dev !== undefined)) words.splice(words.indexOf('nhid'), 2);
  const destination = findRouteDestination(words) ?? '';
  return { family: familyOf(destination, written), words, destination, hops };
}

/** Returns the destination among the arguments of a route, or undefined if there is none. */
export function findRouteDestination(tokens: readonly string[]): string | undefined {
  return tokens.find(
    (token, i) => /^default$|^[\da-f]*[.:/]/i.test(token) && !BEFORE_OTHER_ADDRESS.includes(tokens[i - 1] ?? ''),
  );
}

export function valueAfter(words: readonly string[], key: string): string | undefined {
  return words.includes(key) ? (words[words.indexOf(key) + 1] ?? '') : undefined;
}

function withoutReportedState(words: readonly string[]): string[] {
  const kept: string[] = [];
  for (let i = 0; i < words.length; i++) {
    const [word, next] = [words[i]!, words[i + 1]];
    if (STATE_FLAG.test(word)) continue;
    // `ip` always locks this metric, and does not accept the word that it prints for that.
    if (word === 'lock' && kept.at(-1) === 'rto_min') continue;
    if (next !== undefined && isReportedPair(word, next)) i++;
    else if (next !== undefined && BEFORE_NAME.includes(word)) kept.push(word, words[++i]!);
    else kept.push(word);
  }
  return kept;
}

function isReportedPair(key: string, value: string): boolean {
  if (key === 'expires') return /^-?\d+sec$/.test(value);
  if (key === 'error') return /^-?\d+$/.test(value);
  return key.startsWith('pro') && 'protocol'.startsWith(key);
}

/** Turns 10.88.0.0/255.255.0.0 into 10.88.0.0/16, and leaves any other word alone. */
function withPrefixLength(word: string): string {
  const [, network, mask = ''] = /^([\d.]+)\/(\d+(?:\.\d+){3})$/.exec(word) ?? [];
  const bits = mask.replace(/(\d+)\.?/g, (_, octet: string) => Number(octet).toString(2).padStart(8, '0'));
  return bits.length === 32 && !bits.includes('01') ? `${network}/${bits.lastIndexOf('1') + 1}` : word;
}

function nextHopsOf(route: readonly string[]): NextHop[] {
  const [first, ...hops] = route.join(' ').split(' nexthop ');
  return (hops.length > 0 ? hops : [first!]).map((hop) => {
    const words = hop.split(' ').filter((word) => word !== 'inet' && word !== 'inet6');
    const dev = valueAfter(words, 'dev') ?? valueAfter(words, 'oif');
    return { via: valueAfter(words, 'via'), dev, isOnLink: words.includes('onlink') };
  });
}

function familyOf(destination: string, words: readonly string[]): 4 | 6 {
  if (destination !== 'default') return destination.includes(':') ? 6 : 4;
  const values = words.filter((_, i) => !BEFORE_NAME.includes(words[i - 1] ?? ''));
  if (values.some((word) => /^\d+(?:\.\d+){3}$/.test(word))) return 4;
  // `ip route` prints "via inet6" only for IPv4 routes. Without `proto`, it is an IPv6 route in all versions of baton.
  if (values.includes('inet6') && values.includes('proto')) return 4;
  // It prints "pref" only for IPv6 routes.
  return values.some((word) => word.includes(':') || word === 'pref') ? 6 : 4;
}
