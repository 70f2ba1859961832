import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { addDocs, addManPages } from '../../packaging/package.js';
import { listFilesRecursively, PackageTree } from '../../packaging/tree.js';
import { directoryForTest } from '../kit/scoped-directory.js';

test('the Debian package contains every page of the manual apart from its internals, and man pages in sections 1, 5 and 8', () => {
  const scratch = directoryForTest('docs');
  const tree = new PackageTree(join(scratch, 'tree'));
  const release = { version: '1-1', maintainer: 'A <a@example.org>', date: new Date(0) };
  addDocs(tree, resolve('.'));
  addManPages(tree, resolve('.'), release);
  const pages = listFilesRecursively('docs').filter((path) => path.endsWith('.md') && !path.startsWith('internals/'));
  expect(pages).toContain('reference/guarantees.md');
  expect(listFilesRecursively(tree.folder).filter((path) => path.includes('/docs/internals/'))).toEqual([]);
  expect(listFilesRecursively(tree.folder)).toEqual(
    expect.arrayContaining([
      ...pages.map((path) => `usr/share/doc/baton/docs/${path}`),
      'usr/share/doc/baton/SECURITY.md',
      'usr/share/man/man1/baton.1.gz',
      'usr/share/man/man5/baton-config.5.gz',
      'usr/share/man/man8/batond.8.gz',
    ]),
  );
});
