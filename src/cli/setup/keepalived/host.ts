/** What the import needs to know about the host on which it runs. */

import { existsSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { runToolSync } from '../../../../drivers/host-tool.js';
import { MIB, readRegularFileSync } from '../../../config/reading/bounded-file.js';
import { whyProgramCannotRun } from '../../../host/programs/program-readiness.js';

export interface InspectedProgram {
  isExecutable: boolean;
  /** Why baton would refuse to run this executable file as root, or null if it would not. */
  whyUnsafe: string | null;
  /** The text of a script. It is null for a binary, and for a file that cannot be read. */
  text: string | null;
  isUnreadable?: boolean;
}

export interface ImportHost {
  /** Resolves a program name to its absolute path, or returns it unchanged. */
  locate: (program: string) => string;
  /** Returns null if the path is not a file. */
  inspect: (path: string) => InspectedProgram | null;
  hasUser: (name: string) => boolean;
}

/** The search path of a systemd service. The operator's own PATH may lead to other programs. */
const SERVICE_PATH = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];

export const thisHost: ImportHost = {
  locate(program) {
    const folders = program.includes('/') ? [] : [...SERVICE_PATH, ...(process.env['PATH'] ?? '').split(delimiter)];
    return folders.map((folder) => join(folder, program)).find((path) => existsSync(path)) ?? program;
  },
  inspect(path) {
    const stat = existsSync(path) ? statSync(path) : null;
    if (!stat?.isFile()) return null;
    const isExecutable = (stat.mode & 0o111) !== 0;
    return { isExecutable, whyUnsafe: isExecutable ? whyProgramCannotRun(path) : null, ...readScript(path) };
  },
  hasUser: (name) => runToolSync('id', ['-u', name], { timeoutMs: 10_000 }).code === 0,
};

function readScript(path: string): Pick<InspectedProgram, 'text' | 'isUnreadable'> {
  try {
    const bytes = readRegularFileSync(path, MIB);
    return { text: bytes.includes(0) ? null : bytes.toString() };
  } catch (error) {
    return { text: null, isUnreadable: (error as NodeJS.ErrnoException).code === 'EACCES' };
  }
}
