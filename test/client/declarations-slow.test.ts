/** Tests what a user gets after installing the npm package and importing it. */

import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { removeDirectory } from '../kit/directory.js';
import { createProjectWithClient, REPOSITORY_ROOT } from './project.js';

const project = createProjectWithClient();
const node = (code: string) =>
  execFileSync(process.execPath, ['--input-type=module', '-e', code], { cwd: project, encoding: 'utf8' });
afterAll(() => removeDirectory(project));

test('importing the client by package name, by path or by deep import gives the same module', () => {
  const output = node(`
    import * as named from 'baton';
    import * as byPath from '${project}/node_modules/baton/dist/src/client/index.js';
    import { Control } from 'baton/dist/src/client/control.js';
    console.log(named === byPath, named.Control === Control, ...Object.keys(named));`);
  expect(output).toBe('true true Baton CallTimedOut Control NoDaemon Refused Unresponsive\n');
});

test("the client's type declarations are complete, need no other package and catch mistakes", () => {
  node(`
    import { writeDeclarations } from '${REPOSITORY_ROOT}bin/declarations.mjs';
    await writeDeclarations('${REPOSITORY_ROOT}', '${project}/node_modules/baton/dist');`);
  const program = `
    import { Baton, type Moved } from 'baton';
    const baton = new Baton();
    const holder: string | null | undefined = (await baton.status()).status.packages[0]?.node;
    const count: number = await (await baton.callsTo('web', { after: (moved: Moved) => moved.to })).once(async () => 1);
    await baton.report('web', 'fine');
    await baton.ask({ ask: 'package-move' });
    for await (const line of baton.events()) if (line.event === 'plased') break;`;
  writeFileSync(join(project, 'program.ts'), program);
  const words = '--noEmit --strict --skipDefaultLibCheck --module nodenext --target es2022 program.ts'.split(' ');
  const tsc = join(REPOSITORY_ROOT, 'node_modules/typescript/bin/tsc');
  const { stdout } = spawnSync(process.execPath, [tsc, ...words], { cwd: project, encoding: 'utf8' });
  expect(stdout.match(/^\S+?\(\d+/gm), stdout).toEqual(['program.ts(6', 'program.ts(7', 'program.ts(8']);
});
