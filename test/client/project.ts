/**
 * The root of this repository. This file creates a user's project with baton's client installed: its package.json and
 * compiled modules.
 */

import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createTempDirectory } from '../kit/directory.js';

export const REPOSITORY_ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** Creates the project and returns its folder. It has none of baton's dependencies, because the client needs none. */
export function createProjectWithClient(): string {
  const folder = createTempDirectory('project');
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  const imported = [
    'base/back-off',
    'base/supported-version',
    'core/event-catalog',
    'core/request',
    'core/reporting/placement-causes',
  ].map((name) => `dist/src/${name}.js`);
  for (const path of ['package.json', 'dist/src/client', ...imported]) {
    cpSync(join(REPOSITORY_ROOT, path), join(folder, 'node_modules/baton', path), { recursive: true });
  }
  return folder;
}
