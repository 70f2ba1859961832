/** The name `baton` in the npm registry belongs to another project, so no page may tell users to fetch it. */

import { expect, test } from 'vitest';
import { readRepositoryFile, repositoryFiles } from './markdown.js';

const FETCHES = String.raw`(?:npm|pnpm|yarn|bun)(?:\s+(?:-\S+|global))*\s+(?:install|i|add|exec|x|dlx|update|upgrade|pack)|npx|bunx`;
const FROM_REGISTRY = new RegExp(
  String.raw`\b(?:${FETCHES})(?:\s+-\S+)*(?: [\w@/-]+)*?\s+['"]?baton(?![\w/-]|\.\w)`,
  'g',
);

test.each([
  ['npm install baton', true],
  ['Run `npm i -g baton`.', true],
  ['npm -g install baton@latest', true],
  ['npm install --save yaml baton', true],
  ['npm install\nbaton.', true],
  ['npx baton status', true],
  ['npx -y baton', true],
  ['yarn global add baton', true],
  ['npm install -g ./baton-VERSION.tgz', false],
  ['npm install baton-0.3.0.tgz', false],
  ['npm uninstall -g baton', false],
])('whether %j fetches baton from the registry: %s', (text, fetches) =>
  expect(text.match(FROM_REGISTRY) !== null).toBe(fetches),
);

test('no page, sample or playbook installs baton from the npm registry', () => {
  const paths = repositoryFiles().filter((path) => /\.md$|^(?:docs|packaging)\/(?!pictures\/)/.test(path));
  expect(paths).toContain('README.md');
  const found = paths.flatMap((path) =>
    (readRepositoryFile(path).match(FROM_REGISTRY) ?? []).map((command) => `${path}: ${command}`),
  );
  expect(found).toEqual([]);
});
