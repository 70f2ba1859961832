import { expect, test } from 'vitest';
import { listFilesRecursively, PackageTree } from '../../packaging/tree.js';
import { directoryForTest } from '../kit/scoped-directory.js';

test('the list of files includes hidden ones, and follows no symbolic link', () => {
  const tree = new PackageTree(directoryForTest('tree'));
  for (const path of ['.hidden', 'examples/a/one', 'examples/two']) tree.write(path, '');
  tree.link('../examples', 'docs/samples');
  expect(listFilesRecursively(tree.folder)).toEqual(['.hidden', 'examples/a/one', 'examples/two']);
});
