/**
 * Finds the files that a command executes besides its program: the script of an interpreter, the program behind a
 * wrapper such as env, and the commands in `sh -c`. Other arguments are data, which any user may own.
 */

import { basename, isAbsolute } from 'node:path';

export interface CommandScript {
  path: string;
  /** The user that executes the file. If undefined, it is root. */
  user: string | undefined;
}

/** The command line syntax of an interpreter or wrapper. Each pattern matches a whole option. */
interface Syntax {
  /** The meaning of the first operand. */
  operand: 'script' | 'command' | 'user' | 'data';
  /** The number of operands to skip first, such as the duration of timeout(1). */
  skips?: number;
  /** The options that take a value, by the meaning of the value. After `inline` and `main`, all operands are data. */
  options?: Partial<Record<'shell' | 'inline' | 'main' | 'library' | 'user' | 'directory' | 'other', string>>;
}

const wrapper = (other: string, skips = 0): Syntax => ({ operand: 'command', skips, options: { other } });
const interpreter = (options: Syntax['options'] = {}): Syntax => ({ operand: 'script', options });

/** The keys match the name of a program without its version number. */
const SYNTAXES: Readonly<Record<string, Syntax>> = {
  '(?:a|ba|rba|da|k|mk|z|c|tc|fi)?sh': interpreter({
    shell: '-[a-z]*c[a-z]*',
    library: '--rcfile|--init-file',
    other: '[-+][a-z]*[oO]',
  }),
  'python|pypy': interpreter({ inline: '-[a-zA-Z]?[cm]', other: '-[WX]' }),
  'perl|ruby': interpreter({ inline: '-[alnpw]*[eE]', library: '-[Ir]' }),
  'node|nodejs': interpreter({ inline: '-[ep]|--eval|--print', library: '-r|--require|--import|--loader|--env-file' }),
  php: interpreter({ inline: '-r', main: '-f', library: '-c', other: '-[dSt]' }),
  'lua|luajit|Rscript': interpreter({ inline: '-e', other: '-l' }),
  'tclsh|expect|pwsh|source|\\.': interpreter({ inline: '-c' }),
  '[gmn]?awk|sed|make': { operand: 'data', options: { library: '-f|--file', other: '-[vF]' } },
  java: interpreter({ main: '-jar', library: '-cp|-classpath|--class-path' }),
  env: { operand: 'command', options: { shell: '-S|--split-string', directory: '-C|--chdir', other: '-u|--unset' } },
  'sudo|doas|runuser|setpriv': {
    operand: 'command',
    options: { shell: '-c', user: '-u|--user|--reuid', other: '-[gG]|--group|--regid' },
  },
  su: { operand: 'user', options: { shell: '-c|--command', library: '-s|--shell' } },
  flock: { operand: 'command', skips: 1, options: { shell: '-c|--command', other: '-[wE]|--timeout' } },
  timeout: wrapper('-[ks]|--signal|--kill-after', 1),
  'chrt|taskset': wrapper('-[TPD]', 1),
  'nice|ionice|stdbuf': wrapper('-[cnioe]|--adjustment|--class|--classdata'),
  'busybox|nohup|setsid|unshare|prlimit|time|exec|if|then|elif|else|while|until|do|!|\\{': { operand: 'command' },
  // This covers `ip netns exec NAME` and `ip vrf exec NAME`.
  ip: wrapper('-n', 3),
};
const PROGRAMS = Object.entries(SYNTAXES).map(([names, syntax]) => ({
  ...syntax,
  name: new RegExp(`^(?:${names})[\\d.]*$`),
  patterns: Object.entries(syntax.options ?? {}).map(([kind, text]) => [kind, new RegExp(`^(?:${text})$`)] as const),
}));
const NESTING_MAX = 16;

interface Context {
  user: string | undefined;
  directory: string;
  depth: number;
}

export function findCommandScripts(command: readonly string[], user?: string): CommandScript[] {
  return scriptsInArguments(command, { user, directory: '', depth: 0 });
}

const locate = (path: string, { user, directory }: Context): CommandScript => ({
  path: isAbsolute(path) ? path : `${directory}/${path}`,
  user,
});

function scriptsInArguments([program = '', ...args]: readonly string[], outer: Context): CommandScript[] {
  const syntax = PROGRAMS.find(({ name }) => name.test(basename(program)));
  if (syntax === undefined || outer.depth > NESTING_MAX) return [];
  const context = { ...outer, depth: outer.depth + 1 };
  const found: CommandScript[] = [];
  let skips = syntax.skips ?? 0;
  for (let i = 0; i < args.length; i++) {
    const word = args[i]!;
    if (!/^[-+]/.test(word)) {
      if (skips-- > 0) continue;
      if (syntax.operand === 'script') return [...found, locate(word, context)];
      if (syntax.operand === 'command') return [...found, ...scriptsInCommand(args.slice(i), context)];
      if (syntax.operand === 'user') context.user = word;
      continue;
    }
    const [, option = word, attached] = /^(--[\w-]+)=(.*)$/s.exec(word) ?? /^(-\w)(\/.*)$/s.exec(word) ?? [];
    const [kind] = syntax.patterns.find(([, pattern]) => pattern.test(option)) ?? [];
    if (kind === undefined) continue;
    const value = attached ?? args[++i] ?? '';
    if (kind === 'shell') {
      if (syntax.operand === 'user') context.user = args[i + 1] ?? context.user;
      return [...found, ...scriptsInShellCode(value, context)];
    }
    if (kind === 'main' || kind === 'library') found.push(...value.split(':').map((path) => locate(path, context)));
    if (kind === 'main' || kind === 'inline') break;
    if (kind === 'user') context.user = value;
    if (kind === 'directory') context.directory = locate(value, context).path;
  }
  return found;
}

/** Handles a command that may begin with variable assignments. A bare program name is found in root's PATH. */
function scriptsInCommand(words: readonly string[], context: Context): CommandScript[] {
  const start = words.findIndex((word) => !/^\w+=/.test(word));
  const program = words[start];
  if (program === undefined) return [];
  const isPath = program.includes('/') && !/^\d*[<>]|\$/.test(program);
  return [...(isPath ? [locate(program, context)] : []), ...scriptsInArguments(words.slice(start), context)];
}

/** Splits shell code into simple commands. Variables are not expanded. */
function scriptsInShellCode(code: string, outer: Context): CommandScript[] {
  const context = { ...outer };
  return (code.match(/(?:'[^']*'|"[^"]*"|\$\([^()]*\)|>&|&>|[^;&|()\n'"])+/g) ?? []).flatMap((command) => {
    const words = (command.match(/(?:'[^']*'|"[^"]*"|\$\([^()]*\)|[^\s'"])+/g) ?? []).map((word) =>
      word.replace(/(['"])(.*?)\1/gs, '$2'),
    );
    if (words[0] === 'cd' && words[1] !== undefined) context.directory = locate(words[1], context).path;
    return scriptsInCommand(words, context);
  });
}
