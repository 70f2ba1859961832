/** Turns a command line, as it is typed into a shell, into the list that the configuration file uses. */

import { existsSync } from 'node:fs';
import { stringifyPortableYaml } from '../portable-yaml.js';

/** The search path of the commands that batond runs. */
const COMMAND_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];
/** Matches a line in which a shell would only split the words. */
const PLAIN_WORDS = /^[\w./+-]+(?: +[\w@%+=:,./-]+)*$/;

export const shellCommand = (line: string): string[] => ['/bin/sh', '-c', line];

/** Returns the absolute path of the program with this name on this host, or null. */
export function findProgram(name: string): string | null {
  if (!/^\w[\w.+-]*$/.test(name)) return null;
  return COMMAND_PATH.map((folder) => `${folder}/${name}`).find((path) => existsSync(path)) ?? null;
}

/** Returns the words of the line, or a shell that runs it if it has quotes, pipes or other syntax. */
export function splitCommandLine(line: string): string[] {
  return PLAIN_WORDS.test(line.trim()) ? line.trim().split(/ +/) : shellCommand(line);
}

/** Formats the command as it is written in the configuration file. */
export function formatCommandList(command: readonly string[]): string {
  const options = { collectionStyle: 'flow', flowCollectionPadding: false, singleQuote: true, lineWidth: 0 } as const;
  return stringifyPortableYaml(command, options).trim();
}
