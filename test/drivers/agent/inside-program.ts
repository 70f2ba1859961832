/** A folder of root-owned test programs. It is below /run, because nothing below /tmp is trusted. */

import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTempDirectory, removeDirectory } from '../../kit/directory.js';

export interface Programs {
  folder: string;
  write(name: string, script: string): string;
  remove(): void;
}

export function programs(): Programs {
  mkdirSync('/run', { recursive: true });
  const folder = createTempDirectory(`agent-${process.pid}`, '/run');
  chmodSync(folder, 0o755);
  return {
    folder,
    write: (name, script) => {
      const path = join(folder, name);
      writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
      return path;
    },
    remove: () => removeDirectory(folder),
  };
}
