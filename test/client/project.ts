/** Somebody's project in which baton is installed, as far as the client goes: its package.json and its compiled modules. */
import { cpSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Returns its folder. None of baton's libraries is there: the client needs none. */
export function makeProject(): string {
  const folder = mkdtempSync(join(tmpdir(), 'baton-project-'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  for (const path of ['package.json', 'dist/src/client', 'dist/src/cause.js'])
    cpSync(join(ROOT, path), join(folder, 'node_modules/baton', path), { recursive: true });
  return folder;
}
