/** The word as a POSIX shell has to be given it. */
export const quoted = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
