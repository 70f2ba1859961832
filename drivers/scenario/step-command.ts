/** Parses the command of a step, and finds the configuration files that it names. */

/** Parses `NODE: COMMAND` into the node name and the command's arguments. Throws an Error if the text has another form. */
export function parseNodeCommand(text: string): [node: string, words: string[]] {
  const match = /^([^\s:]+): *(.+)$/.exec(text);
  if (!match) {
    throw new Error(
      `"${text}" is not a valid command. Use the form NODE: COMMAND, such as "alpha: link switch --net public".`,
    );
  }
  return [match[1]!, match[2]!.trim().split(/\s+/)];
}

const FLAGS_WITH_VALUE = ['--confirm', '--revision', '--run-dir', '--state-dir'];

function argumentIndexes(words: readonly string[]): number[] {
  const isArgument = (word: string, i: number): boolean =>
    i > 0 && !word.startsWith('--') && !FLAGS_WITH_VALUE.includes(words[i - 1]!);
  return words.flatMap((word, i) => (isArgument(word, i) && !['-y', '-h'].includes(word) ? i : []));
}

/** Returns the position of the file among the words of a `plan` or `apply` command, if it has one. */
export function appliedFileIndex(words: readonly string[]): number | undefined {
  return words[0] === 'plan' || words[0] === 'apply' ? argumentIndexes(words)[0] : undefined;
}

/** Returns whether the command could read a configuration file in any other way than as the file of `plan` or `apply`. */
export function namesOtherFile(words: readonly string[]): boolean {
  const [first = ''] = words;
  const verb = first.split(':')[0]!;
  const isObscured = words.includes('--') || (first.startsWith('-') && words.length > 1);
  if (isObscured || words.some((word) => /^--(?:config|against)(?:=|$)/.test(word))) return true;
  if (verb === 'import' || verb === 'scenario') return true;
  if (verb === 'check') return argumentIndexes(words).length > 0;
  return (verb === 'plan' || verb === 'apply') && (verb !== first || argumentIndexes(words).length > 1);
}
