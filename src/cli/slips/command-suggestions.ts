/** Finds the commands that a user may have meant by words that are no command. */

import { closestMatch } from '../../config/problem.js';
import { shellWord } from '../../config/shell-quote.js';
import { commandName, composeLine, findCommand, kindOfName, type SlipContext, type TypedLine } from './command-line.js';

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
  remove: ['delete', 'del', 'rm', 'leave'],
  add: ['create', 'new'],
  edit: ['change', 'modify'],
  restart: [],
};

/** The commands for the tasks that baton has no word for. */
const COMMANDS_FOR_TASKS: Readonly<Record<string, readonly string[]>> = {
  maintenance: ['cluster halt --help', 'node halt'],
  failback: ['package move'],
  ping: ['links'],
  metrics: ['console'],
};

/** The verbs of systemctl that act on the daemon, by the word that the user has typed. */
const SYSTEMCTL_VERBS: Readonly<Record<string, string>> = {
  restart: 'restart',
  start: 'start',
  stop: 'stop',
  halt: 'stop',
  enable: 'enable',
  disable: 'disable',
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
  status: ['status', 'why NAME'],
};

/** Returns the advice for a task that no single command does, or null if the words name no such task. */
export function adviseOnTask(typed: TypedLine, context: SlipContext): string | null {
  const { cluster, configPath } = context;
  const { words, names } = interpretWords(typed.words, context);
  const isDaemon = (word: string): boolean => kindOfName(word, cluster) === 'daemon';
  const name = names.find((word) => !isDaemon(word));
  const kind = name === undefined ? undefined : kindOfName(name, cluster);
  const isAboutNode = kind === 'node' || words.includes('node');
  const [, verb] = Object.entries(SYSTEMCTL_VERBS).find(([word]) => words.includes(word)) ?? [];
  if (verb !== undefined && names.some(isDaemon)) {
    return kind === 'node'
      ? `To ${verb} the daemon, run on ${name}: systemctl ${verb} batond`
      : `To ${verb} the daemon on this node, run: systemctl ${verb} batond`;
  }
  if (words.includes('restart')) {
    const isAboutPackage = words.includes('package') || kind === 'package' || kind === 'unknown';
    if (isAboutPackage && !isAboutNode) {
      const dryRun = typed.flags.some(([flag]) => flag === '--dry-run') ? ' --dry-run' : '';
      const rest = shellWord(name ?? 'PACKAGE') + dryRun;
      return `Run: baton package halt ${rest} && baton package start ${rest}`;
    }
    return isAboutNode && name !== undefined
      ? `To restart the daemon, run on ${name}: systemctl restart batond`
      : 'To restart the daemon on this node, run: systemctl restart batond';
  }
  if (words.includes('add')) {
    const join = `baton join ${cluster?.nodes[0]?.nets[0]?.addresses[0]?.address ?? 'ADDRESS'}`;
    if (isAboutNode) return `Run on ${name ?? 'the new host'}: ${join}`;
    if (words.includes('cluster')) return 'To create a cluster, run: baton init ADDRESS';
    if (words.includes('arbiter') && cluster?.packages.length !== 0) {
      return `Run on a third host: ${join} --tie-breaker`;
    }
  }
  const isRemoval = words.includes('remove') && !isAboutNode && (words.length > 1 || kind === 'package');
  const isEdit = words.includes('add') || words.includes('edit') || (isRemoval && !words.includes('cluster'));
  return isEdit ? `Edit ${configPath}, and run: baton apply` : null;
}

/** Returns command lines without the leading `baton`. They contain the typed names wherever those fit. */
export function suggestCommands(typed: TypedLine, context: SlipContext): string[] {
  const { words, names } = interpretWords(typed.words, context);
  // In pcs, disabling a resource stops it. baton's command only turns its failover off.
  const candidates = findCandidates(words, context.commands.map(commandName)).flatMap((candidate) =>
    candidate === 'package disable' ? ['package halt', candidate] : candidate,
  );
  const compose = (candidate: string, given: string[]): string | null => {
    const command = findCommand(given.length > 0 ? candidate.replace(/ [A-Z]+$/, '') : candidate, context);
    return command ? composeLine(command, { words: given, flags: typed.flags }, context) : null;
  };
  const withNames = names.length === 0 ? [] : candidates.flatMap((candidate) => compose(candidate, names) ?? []);
  if (withNames.length > 0) return withNames;
  // Whoever names something does not mean to stop or start the whole cluster.
  return candidates
    .filter((candidate) => candidate !== 'why NAME')
    .filter((candidate) => names.length === 0 || !/^cluster \w+$/.test(candidate))
    .map((candidate) => compose(candidate, []) ?? candidate);
}

/** `known` has all commands and aliases, such as `node halt`. */
function findCandidates(words: readonly string[], known: readonly string[]): readonly string[] {
  if (words.includes('version')) return ['--version'];
  if (words.includes('help')) {
    const subject = words.filter((word) => known.some((command) => word !== 'help' && command.split(' ')[0] === word));
    return [[...subject.slice(0, 1), '--help'].join(' ')];
  }

  // Whoever types only `stop` usually means this node, and `cluster stop` would stop all of them.
  if (words.length === 1 && words[0] === 'stop') return ['node halt', 'package halt', 'cluster halt'];

  const task = Object.keys(COMMANDS_FOR_TASKS).find((word) => words.includes(word));
  if (task !== undefined) return COMMANDS_FOR_TASKS[task]!;

  const subject = Object.keys(READING_COMMANDS).find((word) => words.includes(word));
  const reading = subject === undefined ? [] : READING_COMMANDS[subject]!;
  if (words.includes('status')) return reading;

  const named = known.filter((command) => command.split(' ').every((word) => words.includes(word)));
  if (named.length > 0) return named;
  // The same verb in another topic would act on something else than the user has named.
  if (words.some((word) => known.some((command) => command.startsWith(`${word} `)))) return reading;
  const withSameVerb = known.filter((command) => words.some((word) => command.endsWith(` ${word}`)));
  return withSameVerb.length > 0 ? withSameVerb : reading;
}

/** Separates the words of the command, which it corrects and translates, from the names that follow or interrupt them. */
function interpretWords(typed: readonly string[], context: SlipContext): { words: string[]; names: string[] } {
  const known = context.commands.map(commandName);
  // In a tie, the words that only read come first.
  const vocabulary = [
    ...Object.entries(SYNONYMS).flat(2),
    ...Object.keys(COMMANDS_FOR_TASKS),
    'version',
    ...known.flatMap((command) => command.split(' ')),
  ];
  const words: string[] = [];
  const names: string[] = [];
  for (const word of typed) {
    const isFirst = words.length + names.length === 0;
    const followsTopic = names.length === 0 && known.some((command) => command.startsWith(`${words[0]} `));
    const isName = words.length === 2 || (!isFirst && kindOfName(word, context.cluster) !== 'unknown');
    // Only a word in the place of a command is corrected, because a name can resemble one.
    const own = isFirst || followsTopic ? closestMatch(word, vocabulary) : vocabulary.find((it) => it === word);
    if (isName || !own) names.push(word);
    else words.push(Object.keys(SYNONYMS).find((it) => SYNONYMS[it]!.includes(own)) ?? own);
  }
  return { words, names };
}
