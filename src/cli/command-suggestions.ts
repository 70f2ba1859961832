/** Finds the commands that a user may have meant by words that are no command. */
import { closestMatch } from '../config/problem.js';

/** The words that tools such as ip, pcs, kubectl and systemctl use, by baton's word for the same thing. */
const SYNONYMS: Readonly<Record<string, readonly string[]>> = {
  status: [
    'show',
    'list',
    'ls',
    'get',
    'health',
    'info',
    'state',
    'describe',
    'view',
    'ps',
    'top',
    'mon',
    'monitor',
    'watch',
  ],
  package: [
    'packages',
    'resource',
    'resources',
    'service',
    'services',
    'group',
    'pods',
    'vip',
    'vips',
    'address',
    'addr',
  ],
  node: ['nodes', 'member', 'members', 'peer', 'peers', 'server', 'servers'],
  link: ['links', 'interface', 'interfaces', 'nic', 'nics', 'network', 'networks'],
  file: ['config', 'configuration', 'revisions'],
  events: ['event', 'log', 'logs', 'history', 'journal'],
  arbiter: ['quorum', 'tie-breaker'],
  check: ['validate', 'verify', 'lint'],
  apply: ['reload'],
  why: ['explain'],
  move: ['migrate', 'relocate', 'switchover'],
  standby: ['cordon'],
  unstandby: ['uncordon'],
};

/** The commands that show a subject, and change nothing. The first subject that the user has named decides. */
const READING_COMMANDS: Readonly<Record<string, readonly string[]>> = {
  events: ['events'],
  package: ['status', 'why PACKAGE'],
  node: ['status', 'why NODE'],
  link: ['links', 'why INTERFACE'],
  file: ['file show', 'file log'],
  arbiter: ['status', 'why arbiter'],
  copy: ['copy status'],
  scenario: ['scenario list'],
  status: ['status'],
};

/** `known` has all commands and aliases, such as `node halt`. The result has command lines without the leading `baton`. */
export function suggestCommands(typed: readonly string[], known: readonly string[]): readonly string[] {
  const vocabulary = known.flatMap((command) => command.split(' '));
  // No command has more than two words, so the others are arguments.
  const words = typed.slice(0, 2).map((word) => toOwnWord(word, vocabulary));
  if (words.includes('version')) return ['--version'];
  if (words.includes('help')) return [[...words.filter((word) => word !== 'help'), '--help'].join(' ')];

  // Whoever types only `stop` usually means this node, and `cluster stop` would stop all of them.
  if (words.length === 1 && words[0] === 'stop') return ['node halt NODE', 'package halt PACKAGE', 'cluster halt'];

  const subject = Object.keys(READING_COMMANDS).find((word) => words.includes(word));
  const reading = subject === undefined ? [] : READING_COMMANDS[subject]!;
  if (words.includes('status')) return reading;

  const named = known.filter((command) => command.split(' ').every((word) => words.includes(word)));
  if (named.length > 0) return named;
  const withSameVerb = known.filter((command) => command.endsWith(` ${words[0]}`));
  return withSameVerb.length > 0 ? withSameVerb : reading;
}

/** Corrects the spelling of a word, and translates it. In a tie, the words that only read come first. */
function toOwnWord(typed: string, vocabulary: readonly string[]): string {
  const word = closestMatch(typed, [...Object.entries(SYNONYMS).flat(2), 'version', ...vocabulary]) ?? typed;
  return Object.keys(SYNONYMS).find((own) => SYNONYMS[own]!.includes(word)) ?? word;
}
