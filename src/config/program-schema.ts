/** The forms of programs among a package's `resources`. All kinds become the same thing: commands to start, watch and halt it. */
import { createHash } from 'node:crypto';
import { basename } from 'node:path';
import type { z } from 'zod';
import type { Program } from './cluster.js';
import * as word from './words.js';
import { byForm, mapping, whole } from './words.js';

const SYSTEMCTL = '/bin/systemctl';

const timed = { timeout: word.interval.default(60_000) };
const restarted = { ...timed, restarts: whole(0, 1000).default(0), restartWindow: word.secondOrMore.default(600_000) };
export const watched = { every: word.interval.default(10_000), ...restarted };
const DEFAULTS = mapping(watched).parse({});

export const programForms = {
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
  deferred: word.yesNo.optional(),
};

type ProgramOfFile = z.output<z.ZodObject<typeof programForms>> & { name?: string | undefined };

/** `before`: the programs that stand before it in its package. */
export function composeProgram(written: ProgramOfFile, before: readonly Program[]): Program {
  const { exec, systemd, script, service } = written;
  const { every, timeout, restarts, restartWindow } = { ...DEFAULTS, ...exec, ...systemd, ...script, ...service };
  const { kind, commands } = commandsOf(written);
  const digest = createHash('sha256')
    .update(JSON.stringify([kind, commands.start]))
    .digest('hex');
  const unique = (key: 'id' | 'name', text: string): string => {
    const twins = before.filter((other) => other[key].split('#')[0] === text).length;
    return twins === 0 ? text : `${text}#${twins + 1}`;
  };
  return {
    kind,
    id: unique('id', digest.slice(0, 8)),
    name: unique('name', written.name ?? systemd?.unit ?? basename(commands.start[0]!)),
    commands,
    deferred: written.deferred ?? false,
    everyMs: every,
    timeoutMs: timeout,
    restarts,
    restartWindowMs: restartWindow,
  };
}

function commandsOf({ exec, systemd, script, service }: ProgramOfFile): Pick<Program, 'kind' | 'commands'> {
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
  throw new Error('a resource passed the schema without a kind');
}
