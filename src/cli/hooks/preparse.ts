import type { Hook } from '@oclif/core';

/**
 * Keeps oclif from filling an omitted optional argument from standard input, where it would consume the rest of a script.
 * As a hook, this also covers the commands of oclif's plugins. Scripts may still pipe in a required argument.
 */
const ignoreStdinForOptionalArguments: Hook.Preparse = ({ argv, options }) => {
  for (const argument of Object.values(options.args ?? {})) {
    if (!argument.required) argument.ignoreStdin = true;
  }
  return Promise.resolve(argv);
};

export default ignoreStdinForOptionalArguments;
