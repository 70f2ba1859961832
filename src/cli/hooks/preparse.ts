import { Errors, type Hook, type Interfaces } from '@oclif/core';

/** By default, oclif waits only 10 ms for a piped argument, which a busy host needs to read it. */
const STDIN_TIMEOUT_MS = 1000;

/** Several lines are a piped file, which may hold passwords, so the error does not quote them. */
function refuseSeveralPipedLines(name: string, argument: Interfaces.Arg<unknown>, argv: readonly string[]): void {
  const { parse, options } = argument;
  // oclif would test the choices first, and quote the input.
  delete argument.options;
  argument.parse = (input, ...rest) => {
    if (/[\r\n]/.test(input) && !argv.includes(input)) {
      const advice = name === 'file' ? 'Give the path of the file on the command line' : 'Give it on the command line';
      throw new Errors.CLIError(`${name.toUpperCase()} is missing, and standard input has several lines. ${advice}`);
    }
    if (options?.includes(input) === false) {
      throw new Errors.CLIError(`Expected ${input} to be one of: ${options.join(', ')}`);
    }
    return parse(input, ...rest);
  };
}

/**
 * Keeps oclif from filling an omitted optional argument from standard input, where it would consume the rest of a script.
 * As a hook, this also covers the commands of oclif's plugins. Scripts may still pipe in one line as a required argument.
 */
const limitArgumentsFromStdin: Hook.Preparse = ({ argv, options }) => {
  process.env['OCLIF_STDIN_TIMEOUT_MS'] ??= String(STDIN_TIMEOUT_MS);
  for (const [name, argument] of Object.entries(options.args ?? {})) {
    if (argument.required) refuseSeveralPipedLines(name, argument, argv);
    else argument.ignoreStdin = true;
  }
  return Promise.resolve(argv);
};

export default limitArgumentsFromStdin;
