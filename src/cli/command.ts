/**
 * The base class of all commands. It defines the path flags for the daemon and the configuration file, and formats
 * errors.
 */
import { Command, Errors, Flags, ux, type Interfaces } from '@oclif/core';
import { Control, isOnlyTieBreaker, NoDaemon, NotRunning, Refused } from '../client/control.js';
import { escapeControlCharactersDeep, toTerminalSafeJson } from '../config/reading/characters.js';
import { KeyError } from '../config/key.js';
import { ClusterFileError } from '../config/problem.js';
import type { RefusalCode } from '../core/request.js';
import { DEFAULT_PATHS } from '../host/default-paths.js';
import { StartupError } from '../host/startup-error.js';
import { FaultError, SimulationError } from '../simulation/what-if/fault-error.js';
import { ScenarioError } from '../../drivers/scenario/scenario-error.js';
import { EXIT } from './exit.js';
import { repeatPathFlags } from './output/path-flags.js';
import { unusualStartAdvice } from './setup/start-advice.js';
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

/** Replaces the general advice of an error if it is wrong on a tie-breaker, in a container, or beside keepalived. */
function fitAdviceToHost(error: Error): string {
  const { message } = error;
  if (error instanceof NotRunning) {
    const advice = unusualStartAdvice();
    if (advice !== null) return `${error.problem}\n${advice}`;
  }
  const isDefaultFile = error instanceof ClusterFileError && error.file === DEFAULT_PATHS.config.preset;
  if (isDefaultFile && isOnlyTieBreaker())
    return 'this host is a tie-breaker, which needs no configuration file. Run this command on a node.';
  return message;
}

/**
 * Returns the message to print for an error. A usage error becomes two lines: oclif's message without its heading, and
 * a pointer to `--help`.
 */
function formatErrorMessage(error: Error, id: string): string {
  if (!isUsageError(error)) return fitAdviceToHost(error);
  // oclif wraps the description of a missing argument, and indents the lines that continue it.
  const found = error.message
    .replace(/ *\n {3,}/g, ' ')
    .split('\n')
    .map((line) => line.trim());
  const relevant = found.filter((line) => line !== '' && !/^(The following error|See more help)/.test(line));
  const text = relevant.join('; ').replaceAll(':; ', ': ').replaceAll('  ', ', ');
  return `${text}\nFor usage, run: baton ${id.replaceAll(':', ' ')} --help`;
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
    const message = formatErrorMessage(error, this.id ?? 'help');
    const hasCode = error instanceof CommandFailure || error instanceof Refused || error instanceof NoDaemon;
    if (this.jsonEnabled()) this.logJson({ error: { message, exitCode: known, ...(hasCode && { code: error.code }) } });
    for (const line of escapeQuotedArguments(message, this.argv).split('\n')) this.logToStderr(`baton: ${line}`);
    this.exit(known);
  }
}
