/** Runs a system program and returns its output. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Returns the program's standard output, or null if the program is missing or fails. */
export async function commandOutput(program: string, args: string[]): Promise<string | null> {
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
