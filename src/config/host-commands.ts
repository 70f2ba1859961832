/**
 * The commands behind the resources `hostname`, `route` and `rule`. Each may run twice without harm. They fail with 2, so that another
 * node may try, and their monitors end with 7 for what is surely gone.
 */
import { PACKAGE_ROUTE } from '../input.js';
import type { CommandLine, Program } from './cluster.js';

/** The words that `ip route show` and `ip rule show` can select by, each with its value. Not `dev`: a local switch changes that. */
const SELECTORS = {
  route: ['table', 'via', 'metric'],
  rule: ['from', 'to', 'fwmark', 'iif', 'oif', 'table', 'lookup', 'pref', 'priority'],
};
/** The addresses behind these are not where a route leads. */
const BEFORE_OTHER_ADDRESS = ['via', 'inet', 'inet6', 'src', 'dev'];

/** The schema lets no character through that means something to the shell. */
const shell = (script: string): CommandLine => ['/bin/sh', '-c', script];

export function hostnameCommands(name: string): Program['commands'] {
  return {
    start: shell(`hostname ${name} || exit 2`),
    halt: shell('hostname -F /etc/hostname || hostname "$BATON_NODE" || exit 2'),
    monitor: shell(`[ "$(hostname)" = ${name} ] || exit 7`),
  };
}

/** Undefined: these words of a route have none. */
export function destinationIn(words: readonly string[]): string | undefined {
  return words.find(
    (word, i) => /^default$|^[\da-f]*[.:/]/i.test(word) && !BEFORE_OTHER_ADDRESS.includes(words[i - 1] ?? ''),
  );
}

export function routingCommands(what: 'route' | 'rule', text: string): Program['commands'] {
  const words = text.split(' nexthop ')[0]!.trim().split(/ +/);
  const ip = `ip ${text.includes(':') ? '-6' : '-4'} ${what}`;
  const selectors = words.flatMap((word, i) => (SELECTORS[what].includes(word) ? words.slice(i, i + 2) : []));
  // By that tag the local switch knows that it is not to put back a route which was halted.
  const tag = `proto ${PACKAGE_ROUTE}`;
  if (what === 'route') selectors.unshift(tag, destinationIn(words) ?? '');
  const [add, remove] =
    what === 'route' ? [`append ${tag} ${text}`, `flush ${selectors.join(' ')}`] : [`add ${text}`, `delete ${text}`];
  const isThere = `${ip} show ${selectors.join(' ')} 2>/dev/null | grep -q .`;
  return {
    start: shell(`${isThere} || ${ip} ${add} || exit 2`),
    halt: shell(`! ${isThere} || ${ip} ${remove} || exit 2`),
    monitor: shell(`${isThere} || exit 7`),
  };
}
