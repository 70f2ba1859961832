/**
 * The base class of all commands. It defines the path flags for the daemon and the configuration file, and formats
 * errors.
 */

import { Command, Errors, Flags, ux, type Interfaces } from '@oclif/core';
import { ScenarioError } from '../../drivers/scenario/scenario-error.js';
import { Control, isOnlyTieBreaker, NoDaemon, NotRunning, Refused } from '../client/control.js';
import { KeyError } from '../config/key.js';
import { ClusterFileError } from '../config/problem.js';
import { escapeControlCharactersDeep, toTerminalSafeJson } from '../config/reading/characters.js';
import type { RefusalCode } from '../core/request.js';
import { DEFAULT_PATHS } from '../host/default-paths.js';
import { StartupError } from '../host/startup-error.js';
import { wrapWords } from '../render/text/wrap.js';
import { FaultError, SimulationError } from '../simulation/what-if/fault-error.js';
import { EXIT } from './exit.js';
import { repeatPathFlags, resolvePathFlags } from './output/path-flags.js';
import { adviseOnSetup, isKeepalivedRunning, unusualStartAdvice } from './setup/start-advice.js';
import { printLines } from './terminal.js';

export { EXIT };

/** An error for a command that was refused or has failed. Its message tells the user what to do next. */
export class CommandFailure extends Error {
  override readonly name = 'CommandFailure';
  constructor(
    message: string,
    readonly exitCode: number = EXIT.refused,
    /** The code of the daemon's refusal, if that is the reason. */
    readonly code?: RefusalCode,
  ) {
    super(message);
  }
}

export const PATH_FLAGS_HELP_GROUP = 'PATH';

const pathFlags = {
  config: Flags.string({
    description: 'Path of the configuration file',
    env: DEFAULT_PATHS.config.env,
    default: DEFAULT_PATHS.config.preset,
    helpGroup: PATH_FLAGS_HELP_GROUP,
  }),
  'run-dir': Flags.string({
    description: 'Runtime directory, which holds the control socket',
    env: DEFAULT_PATHS['run-dir'].env,
    default: DEFAULT_PATHS['run-dir'].preset,
    helpGroup: PATH_FLAGS_HELP_GROUP,
  }),
  'state-dir': Flags.string({
    description: 'State directory, which holds the cluster state, event log and revisions',
    env: DEFAULT_PATHS['state-dir'].env,
    default: DEFAULT_PATHS['state-dir'].preset,
    helpGroup: PATH_FLAGS_HELP_GROUP,
  }),
};

/** Returns the exit code for an error, or null if the error is unexpected. */
export function exitCodeForError(error: unknown): number | null {
  if (error instanceof CommandFailure || error instanceof StartupError) return error.exitCode;
  if (error instanceof NoDaemon) return EXIT.noDaemon;
  if (error instanceof Refused || error instanceof SimulationError) return EXIT.refused;
  if (error instanceof ClusterFileError || error instanceof KeyError) return EXIT.usage;
  if (error instanceof ScenarioError || error instanceof FaultError) return EXIT.usage;
  return isUsageError(error) ? EXIT.usage : null;
}

/** Returns whether the error means that oclif rejected the flags or arguments. */
function isUsageError(error: unknown): error is Errors.CLIError {
  return error instanceof Errors.CLIError && error.oclif.exit === EXIT.usage;
}

/** Replaces the general advice of an error if it is wrong on a new host, a tie-breaker, in a container, or beside keepalived. */
async function fitAdviceToHost(error: Error, args: readonly string[]): Promise<string> {
  const paths = resolvePathFlags(args);
  if (error instanceof NotRunning) {
    const setup = isKeepalivedRunning() ? null : await adviseOnSetup(paths.config, paths['state-dir']);
    const advice = setup === null ? unusualStartAdvice() : `There is no configuration file ${paths.config}.\n${setup}`;
    if (advice !== null) return `${error.problem}\n${advice}`;
  }
  if (!(error instanceof ClusterFileError)) return error.message;
  if (error.file === DEFAULT_PATHS.config.preset && isOnlyTieBreaker()) {
    return 'this host is a tie-breaker, which needs no configuration file. Run this command on a node.';
  }
  const setup = error.file === paths.config ? await adviseOnSetup(paths.config, paths['state-dir']) : null;
  return setup === null
    ? error.message
    : `cannot read the configuration file ${error.file}: there is no such file\n${setup}`;
}

/** The part of oclif's parse errors that shows what was wrong. An invalid value ends the parser before it has an output. */
interface ParseState {
  input?: { args: Interfaces.ArgInput; flags: Interfaces.FlagInput; strict: boolean };
  output?: {
    args: Record<string, unknown>;
    flags: Record<string, unknown>;
    argv: unknown[];
    nonExistentFlags: string[];
  };
}

function classifyUsageError(error: Errors.CLIError): 'missing-argument' | 'misplaced-argument' | 'other' {
  const { input, output } = (error as { parse?: ParseState }).parse ?? {};
  if (!input || !output || output.nonExistentFlags.length > 0) return 'other';
  const lacks = (wanted: Record<string, { required?: boolean }>, found: Record<string, unknown>): boolean =>
    Object.entries(wanted).some(([name, { required }]) => required && found[name] === undefined);
  if (input.strict && output.argv.length > Object.keys(input.args).length) return 'misplaced-argument';
  if (lacks(input.args, output.args)) return 'missing-argument';
  return lacks(input.flags, output.flags) ? 'misplaced-argument' : 'other';
}

/** The width that leaves room for the prefix of an error within 120 columns. */
const ERROR_WIDTH = 112;

/** Returns what is wrong with the command line, followed by an example, a corrected line or a pointer to `--help`. */
async function describeUsageError(
  error: Errors.CLIError,
  id: string,
  args: readonly string[],
  config: Interfaces.Config,
): Promise<string[]> {
  const command = config.findCommand(id);
  const kind = classifyUsageError(error);
  const { describeMisplacedArguments, describeMissingArguments, usageAdvice } = await import('./slips/usage-errors.js');
  if (command && kind === 'missing-argument') return describeMissingArguments(command);
  if (command && kind === 'misplaced-argument') {
    const { readSlipContext } = await import('./slips/context.js');
    return describeMisplacedArguments(command, args, await readSlipContext(args, config.commands));
  }
  const found = error.message.split('\n').map((line) => line.trim());
  const relevant = found.filter((line) => line !== '' && !/^(The following error|See more help)/.test(line));
  const text = relevant.join('; ').replaceAll(':; ', ': ');
  return [...wrapWords(text, ERROR_WIDTH), usageAdvice(id.replaceAll(':', ' '))];
}

/** Escapes the command-line arguments that a message quotes, so that their line feeds do not split the message. */
function escapeQuotedArguments(message: string, args: readonly string[]): string {
  return args
    .map((arg) => arg.replace(/^--[\w-]+=/, ''))
    .reduce((text, arg) => text.replaceAll(arg, escapeControlCharactersDeep), message);
}

export abstract class BatonCommand extends Command {
  static override baseFlags = pathFlags;

  protected readonly withPathFlags = repeatPathFlags(this.argv);

  /** Runs `use` with a connection to the daemon, and always closes the connection afterward. */
  protected async withDaemon<T>(runDir: string, use: (control: Control) => Promise<T>): Promise<T> {
    const control = await this.connect(runDir);
    try {
      return await use(control);
    } finally {
      control.close();
    }
  }

  /**
   * Connects to the daemon, or throws `NoDaemon`. For text output, control characters in responses are made visible;
   * JSON escapes them anyway.
   */
  protected connect(runDir: string): Promise<Control> {
    return this.jsonEnabled() ? Control.connect(runDir) : Control.connect(runDir, escapeControlCharactersDeep);
  }

  /** Prints exactly one line, so that quoted text cannot start a line of its own. */
  override log(line = ''): void {
    if (!this.jsonEnabled()) printLines('stdout', [this.withPathFlags(line)]);
  }

  /** Prints a message whose line feeds are intended. */
  protected logLines(text: string): void {
    if (!this.jsonEnabled()) printLines('stdout', text.split('\n').map(this.withPathFlags));
  }

  /** Prints the text of a file, in which commands must stay as they are. */
  protected logFile(text: string): void {
    if (!this.jsonEnabled()) printLines('stdout', text.split('\n'));
  }

  override logToStderr(line = ''): void {
    if (!this.jsonEnabled()) printLines('stderr', [this.withPathFlags(line)]);
  }

  override logJson(json: unknown): void {
    ux.stdout(toTerminalSafeJson(json, 2));
  }

  protected override async catch(error: Interfaces.CommandError): Promise<unknown> {
    const known = exitCodeForError(error);
    if (known === null) return super.catch(error);
    const message = isUsageError(error)
      ? (await describeUsageError(error, this.id ?? 'help', this.argv, this.config)).join('\n')
      : await fitAdviceToHost(error, this.argv);
    const hasCode = error instanceof CommandFailure || error instanceof Refused || error instanceof NoDaemon;
    if (this.jsonEnabled()) this.logJson({ error: { message, exitCode: known, ...(hasCode && { code: error.code }) } });
    for (const line of escapeQuotedArguments(message, this.argv).split('\n')) this.logToStderr(`baton: ${line}`);
    this.exit(known);
  }
}
