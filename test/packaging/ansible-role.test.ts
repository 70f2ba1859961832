/** Fast checks of the Ansible role. `npm run test:deb -- ansible` runs the role against real servers. */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';

const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const ROLE = 'packaging/ansible/roles/baton';
const taskFiles = readdirSync(new URL(`../../${ROLE}/tasks`, import.meta.url));
const defaults = parse(read(`${ROLE}/defaults/main.yml`)) as Record<string, string | number | boolean>;

type Task = Record<string, unknown> & { block?: Task[] };
const flatten = (tasks: Task[]): Task[] => tasks.flatMap((task) => (task.block ? flatten(task.block) : [task]));
const tasks = taskFiles.flatMap((name) => flatten(parse(read(`${ROLE}/tasks/${name}`)) as Task[]));

test('the manual lists every variable of the role with its default', () => {
  const rows = [...read('docs/deploying/ansible.md').matchAll(/^\| `(baton_\w+)` \| (.*?) \|/gm)];
  expect(Object.fromEntries(rows.map(([, name, value]) => [name, value]))).toEqual(
    Object.fromEntries(Object.entries(defaults).map(([name, value]) => [name, value === '' ? 'None' : `\`${value}\``])),
  );
});

test('the role uses exactly the variables that have a default', () => {
  const text = ['vars/main.yml', ...taskFiles.map((name) => `tasks/${name}`)].map((path) => read(`${ROLE}/${path}`));
  const used = text.join('').match(/(?<!\w|tags:? )baton_\w+/g);
  expect(new Set(used)).toEqual(new Set(Object.keys(defaults)));
});

test('every task uses one module of ansible.builtin, and every task file is included', () => {
  for (const task of tasks) {
    expect(Object.keys(task).filter((key) => key.includes('.'))).toEqual([
      expect.stringMatching(/^ansible\.builtin\./),
    ]);
  }
  const included = tasks.flatMap(
    (task) => task['ansible.builtin.import_tasks'] ?? task['ansible.builtin.include_tasks'] ?? [],
  );
  expect(new Set(['main.yml', 'install-tie-breaker.yml', ...included])).toEqual(new Set(taskFiles));
});
