/**
 * Finds the services that a command starts and stops. It follows a shell script's functions, variables and branches on
 * its arguments, and takes every other branch. Nothing is run.
 */

import { basename } from 'node:path';
import type { ImportHost } from './host.js';
import { commandsOnLine, readScripts } from './script-text.js';
import { splitCommandLine } from './syntax.js';

export interface ServiceCommand {
  verb: 'start' | 'restart' | 'stop';
  service: string;
  /** What `service` names. The name of a container or of a control script says nothing about its processes. */
  kind: 'unit' | 'process' | 'other';
}

const VERBS = new Map<string, ServiceCommand['verb']>([
  ['start', 'start'],
  ['up', 'start'],
  ['restart', 'restart'],
  ['reload-or-restart', 'restart'],
  ['stop', 'stop'],
  ['down', 'stop'],
  ['quit', 'stop'],
]);
const MANAGERS = /^(?:systemctl|docker(?:-compose)?|podman|supervisorctl|monit|sv)$/;
const INIT_WRAPPERS = /^(?:service|rc-service|invoke-rc\.d)$/;
const PREFIXES = /^(?:then|do|else|if|elif|!|\{|sudo|exec|nohup|env|timeout|(?:\S*\/)?(?:ba|da)?sh|-\S+|\d+s?|\w+=.*)$/;
const NO_SERVICES = /^(?:echo|printf|logger|log|mail|ip|ifconfig|test|\[+|grep|exit|return)$/;
const KEEPS_PROCESS = /^-(?:0|1|(?:SIG)?(?:HUP|USR[12]))$/;
const STATE = /^(?:master|backup|fault|stop)$/i;
const DEPTH_MAX = 5;
const STATEMENTS_MAX = 5000;

interface Reading {
  scripts: Map<string, string>;
  functions: Map<string, string[]>;
  variables: Map<string, string>;
  statementsLeft: number;
}

/** An open `case` or `if`. `isDecided` is whether one of its earlier branches certainly applies. */
interface Branch {
  isTaken: boolean;
  isDecided: boolean;
  /** The word that a `case` examines, or null for an `if`. */
  subject: string | null;
}

/** Returns the commands in the order in which they would run. */
export function findServiceCommands(host: ImportHost, command: readonly string[]): ServiceCommand[] {
  const scripts = readScripts(host, command.join(' '));
  const reading: Reading = { scripts, functions: new Map(), variables: new Map(), statementsLeft: STATEMENTS_MAX };
  const [program = '', option, line = '', , ...args] = command;
  const isShell = program.endsWith('sh') && option === '-c';
  return isShell ? follow(reading, line.split('\n'), args, 0) : followCommand(reading, command, 0);
}

function follow(reading: Reading, lines: readonly string[], args: readonly string[], depth: number): ServiceCommand[] {
  const found: ServiceCommand[] = [];
  const open: Branch[] = [];
  for (const statement of withoutFunctions(reading, lines).flatMap(commandsOnLine)) {
    if (reading.statementsLeft-- <= 0) break;
    const words = splitCommandLine(enterBranch(open, expand(reading, statement, args).trim(), args));
    if (!open.every(({ isTaken }) => isTaken)) continue;
    const [, name, value] = /^(\w+)=(.*)$/.exec(words.at(-1) ?? '') ?? [];
    if (name !== undefined) reading.variables.set(name, value!);
    found.push(...followCommand(reading, words, depth));
  }
  return found;
}

/** Records the script's functions, and returns its other lines. */
function withoutFunctions({ functions }: Reading, lines: readonly string[]): string[] {
  const outside: string[] = [];
  let body = outside;
  for (const line of lines) {
    const [, keywordName, name = keywordName, rest = line] =
      /^\s*(?:function\s+([\w-]+)(?:\s*\(\))?|([\w-]+)\s*\(\))\s*\{?(.*)$/.exec(line) ?? [];
    if (name !== undefined) functions.set(name, (body = []));
    body.push(rest);
    if (/(?:^|;)\s*\}$/.test(rest.trimEnd())) body = outside;
  }
  return outside;
}

function expand({ variables }: Reading, statement: string, args: readonly string[]): string {
  return statement.slice(0, 1000).replace(/"\$@"|\$\{?(\w+|[@*])[,^]*\}?/g, (text, name: string = '@') => {
    if (/^[@*]$/.test(name)) return args.join(' ');
    return (/^\d$/.test(name) ? args[Number(name) - 1] : variables.get(name)?.slice(0, 200)) ?? text;
  });
}

/** Updates the open branches for a statement, and returns the command that remains of it. */
function enterBranch(open: Branch[], statement: string, args: readonly string[]): string {
  const [, subject, afterCase] = /^case\s+(.+?)\s+in\b\s*(.*)$/.exec(statement) ?? [];
  if (subject !== undefined) {
    open.push({ isTaken: true, isDecided: false, subject: splitCommandLine(subject).join(' ') });
    return enterBranch(open, afterCase!, args);
  }
  if (/^(?:esac|fi)\b/.test(statement)) open.pop();
  if (/^if\s/.test(statement)) open.push({ isTaken: true, isDecided: false, subject: null });
  const branch = open.at(-1);
  if (branch === undefined) return statement;
  const take = (applies: boolean | null): void => {
    branch.isTaken = !branch.isDecided && applies !== false;
    branch.isDecided ||= applies === true;
  };
  const isGiven = (word: string): boolean => args.some((it) => it.toLowerCase() === word.toLowerCase());
  if (branch.subject !== null) {
    const [, labels, rest = statement] = /^\(?([\w"'*| -]+)\)(.*)$/.exec(statement) ?? [];
    const matches = (label: string): boolean =>
      label === '*' || (branch.subject!.includes('$') ? isGiven(label) : label === branch.subject);
    if (labels !== undefined) take(labels.split('|').some((label) => matches(label.replace(/["' ]/g, ''))));
    return rest;
  }
  if (/^(?:if|elif|else)\b/.test(statement) || /^\[/.test(statement)) {
    const states = [...statement.matchAll(/=\s*["']?x?(\w+)/g)].map(([, word]) => word!).filter((it) => STATE.test(it));
    const applies = states.length === 0 ? null : states.some(isGiven) !== statement.includes('!=');
    // A test that follows `||` widens the condition before it.
    if (!statement.startsWith('[') || (applies === true && !branch.isTaken)) take(applies);
  }
  return statement;
}

function followCommand(reading: Reading, all: readonly string[], depth: number): ServiceCommand[] {
  const start = all.findIndex((word) => !PREFIXES.test(word));
  const end = all.findIndex((word) => /^(?:\d?>|&|\|)/.test(word));
  const [path = '', ...args] = start < 0 ? [] : all.slice(start, end < 0 ? undefined : end);
  const program = basename(path);
  const operands = args.filter((word) => !word.startsWith('-'));
  const at = operands.findIndex((word) => VERBS.has(word));
  const verb = VERBS.get(operands[at] ?? '');
  const ofEach = (services: string[], kind: ServiceCommand['kind'], given = verb): ServiceCommand[] =>
    given === undefined ? [] : services.map((service) => ({ verb: given, service, kind }));
  if (program === 'systemctl') return ofEach(operands.slice(at + 1), 'unit');
  if (MANAGERS.test(program)) return ofEach(operands.length > at + 1 ? operands.slice(at + 1) : [program], 'other');
  if (INIT_WRAPPERS.test(program)) return ofEach(operands.slice(0, 1), 'unit');
  if (path.includes('/init.d/')) return ofEach([program], 'unit');
  if (program === 'killall' || program === 'pkill') {
    return args.some((word) => KEEPS_PROCESS.test(word)) ? [] : ofEach(operands, 'process', 'stop');
  }
  if (NO_SERVICES.test(program)) return [];
  const lines = reading.functions.get(path) ?? (path === '' ? undefined : reading.scripts.get(path)?.split('\n'));
  const inner = lines === undefined || depth >= DEPTH_MAX ? [] : follow(reading, lines, args, depth + 1);
  return inner.length > 0 ? inner : ofEach([program], 'other');
}
