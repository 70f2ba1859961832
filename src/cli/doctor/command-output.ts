/** Runs a program of the system and returns its output. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Standard output, or nothing if the program is missing or fails. */
export async function outputOf(program: string, args: string[]): Promise<string | null> {
  try {
    return (
      await promisify(execFile)(program, args, {
        maxBuffer: 1 << 26,
        timeout: 5000,
        env: { ...process.env, LC_ALL: 'C' },
      })
    ).stdout;
  } catch {
    return null;
  }
}
