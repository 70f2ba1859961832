import { expect, test } from 'vitest';
import { causesWhere } from '../../src/core/reporting/placement-causes.js';
import { readRepositoryFile } from './markdown.js';

test('the page of automatic actions lists exactly the causes of moves that no operator orders', () => {
  const page = readRepositoryFile('docs/operating/automatic-actions.md');
  const listed = [...page.matchAll(/^\| (`.+?`) \|/gm)].flatMap(([, cell]) => cell!.match(/[a-z-]+/g)!);
  expect(listed.sort()).toEqual(causesWhere(({ isMove, isCommand, isHeld }) => isMove && !isCommand && !isHeld).sort());
});
