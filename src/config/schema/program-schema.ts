/** The forms of programs among a package's `resources`. All kinds become the same thing: commands to start, watch and halt it. */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { z } from 'zod';
import { openPart } from '../secret.js';
import type { Program, Resource } from './cluster.js';
import { destinationIn, hostnameCommands, routingCommands } from './host-commands.js';
import * as word from './words.js';
import { byForm, byName, mapping, whole } from './words.js';

const SYSTEMCTL = '/bin/systemctl';
const OCF_AGENTS = '/usr/lib/ocf/resource.d';
/** With --ismountpoint nobody is killed once the file system is gone, and the folder belongs to the one above it. */
const KILL_USERS = ['/bin/fuser', '--kill', '--ismountpoint', '--mount'];
/** Agents that make a disk usable on one host. */
const STORAGE_AGENTS = ['Filesystem', 'LVM', 'LVM-activate', 'ZFS', 'Raid1', 'mdraid', 'crypt'];

const timed = { timeout: word.interval.default(60_000) };
const restarted = { ...timed, restarts: whole(0, 1000).default(0), restartWindow: word.secondOrMore.default(600_000) };
const watched = { every: word.interval.default(10_000), ...restarted };
const DEFAULTS = mapping(watched).parse({});

/** The kernel drops routes with their NIC's address or link. That is no reason to move the package. */
const PUT_BACK = { every: 2000, restarts: 1000 };

const depth = word.someText.regex(/^[1-9]\d*$/, 'a check level such as 10 or 20');
const ipWords = (example: string, isWhole = (_words: string[]): boolean => true) =>
  word.read(`the words for ip(8), such as ${example}`, (text) =>
    /^[\w:][\w:./@ -]*$/.test(text) && isWhole(text.split(/ +/)) ? text : null,
  );

export const PROGRAM_KINDS = ['exec', 'ocf', 'systemd', 'script', 'service', 'hostname', 'route', 'rule'] as const;

export const programForms = {
  ocf: mapping({
    agent: word.ocfAgent,
    parameters: word.parameters,
    depths: byName(depth, word.interval, 'a mapping from check levels to durations, such as { 10: 1m }').default({}),
    ...watched,
  }).optional(),
  exec: mapping({ start: word.program, stop: word.program, monitor: word.program.optional(), ...watched }).optional(),
  systemd: byForm('a unit such as nginx.service, or { unit, every, timeout, restarts }', {
    text: word.unit.transform((unit) => ({ unit })),
    mapping: mapping({ unit: word.unit, ...watched }),
  }).optional(),
  script: byForm('an absolute path, or { path, timeout }', {
    text: word.absolutePath.transform((path) => ({ path })),
    mapping: mapping({ path: word.absolutePath, ...timed }),
  }).optional(),
  service: byForm('a command, or { command, timeout, restarts, restartWindow }', {
    text: word.program.transform((command) => ({ command })),
    list: word.program.transform((command) => ({ command })),
    mapping: mapping({ command: word.program, ...restarted }),
  }).optional(),
  hostname: word.hostName.optional(),
  route: ipWords('10.88.0.0/16 via 10.77.0.254', (words) => destinationIn(words) !== undefined).optional(),
  rule: ipWords('from 10.77.0.100 table 100').optional(),
  deferred: word.yesNo.optional(),
  warm: word.yesNo.optional(),
  mountPoint: word.absolutePath.optional(),
  reportsWithin: word.secondOrMore.optional(),
};

type ProgramOfFile = z.output<z.ZodObject<typeof programForms>> & { name?: string | undefined };

/** `before`: the programs that stand before it in its package. */
export function composeProgram(written: ProgramOfFile, before: readonly Program[], forceHalt: boolean): Program {
  const { exec, systemd, script, service, hostname, route, rule, warm, reportsWithin } = written;
  const putBack = (route ?? rule) === undefined ? {} : PUT_BACK;
  const timing = { ...DEFAULTS, ...putBack, ...exec, ...systemd, ...script, ...service, ...written.ocf };
  const { every, timeout, restarts, restartWindow } = timing;
  const { kind, commands, ocf } = commandsOf(written);
  const mountPoint = written.mountPoint ?? (ocf?.type === 'Filesystem' ? ocf.parameters['directory'] : undefined);
  // A program with another id is halted and started anew. An agent's new password is no reason for that.
  const parameters = Object.entries(ocf?.parameters ?? {})
    .map(([name, value]) => [name, openPart(name, value)])
    .filter(([, open]) => open !== null);
  const digest = createHash('sha256')
    .update(JSON.stringify([kind, commands.start, ...parameters.sort(), ...(warm ? ['warm'] : [])]))
    .digest('hex');
  const builtIn = (['hostname', 'route', 'rule'] as const).find((key) => written[key] !== undefined);
  const unique = (key: 'id' | 'name', text: string): string => {
    const twins = before.filter((other) => other[key].split('#')[0] === text).length;
    return twins === 0 ? text : `${text}#${twins + 1}`;
  };
  return {
    kind,
    id: unique('id', digest.slice(0, 8)),
    name: unique('name', written.name ?? systemd?.unit ?? builtIn ?? basename(commands.start[0]!)),
    commands: { ...commands, ...(forceHalt && mountPoint && { force: [...KILL_USERS, mountPoint] }) },
    ...(ocf && { ocf }),
    ...(mountPoint && { mountPoint }),
    ...(hostname && { hostname }),
    ...(warm && { warm }),
    ...(reportsWithin && { reportsWithinMs: reportsWithin }),
    deferred: written.deferred ?? false,
    everyMs: every,
    timeoutMs: timeout,
    restarts,
    restartWindowMs: restartWindow,
  };
}

export function isStorage(resource: Resource): boolean {
  if (resource.kind === 'address') return false;
  return resource.mountPoint !== undefined || STORAGE_AGENTS.includes(resource.ocf?.type ?? '');
}

function commandsOf(written: ProgramOfFile): Pick<Program, 'kind' | 'commands' | 'ocf'> {
  const { exec, ocf, systemd, script, service, hostname, route, rule } = written;
  if (ocf) {
    const [, provider = '', type = ''] = ocf.agent.split(':');
    const path = `${OCF_AGENTS}/${provider}/${type}`;
    const commands = { start: [path, 'start'], halt: [path, 'stop'], monitor: [path, 'monitor'] };
    return { kind: 'ocf', commands, ocf: { provider, type, parameters: ocf.parameters, depths: ocf.depths } };
  }
  if (exec) {
    const { start, stop: halt, monitor } = exec;
    return { kind: 'exec', commands: { start, halt, ...(monitor && { monitor }) } };
  }
  if (systemd) {
    const told = (...words: string[]): string[] => [SYSTEMCTL, ...words, '--', systemd.unit];
    const kill = told('kill', '--signal=KILL');
    return {
      kind: 'systemd',
      commands: { start: told('start'), halt: told('stop'), monitor: told('is-active'), kill },
    };
  }
  if (script) return { kind: 'script', commands: { start: [script.path, 'start'], halt: [script.path, 'halt'] } };
  if (service) return { kind: 'service', commands: { start: service.command } };
  if (hostname) return { kind: 'exec', commands: hostnameCommands(hostname) };
  if (route) return { kind: 'exec', commands: routingCommands('route', route) };
  if (rule) return { kind: 'exec', commands: routingCommands('rule', rule) };
  throw new Error('a resource passed the schema without a kind');
}
