/** Every link in a Markdown page, and every page that the source names, leads to an existing file and heading. */

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import {
  allPages,
  pageAnchors,
  lineNumberAt,
  linkTargets,
  manualPages,
  parsePage,
  readPage,
  readRepositoryFile,
  repositoryFiles,
  REPOSITORY_ROOT,
  type MarkdownPage,
} from './markdown.js';

const pages = allPages();
const anchors = new Map(pages.map((page) => [page.path, pageAnchors(page)]));

function problemWith(path: string, anchor: string | undefined): string | null {
  if (!existsSync(join(REPOSITORY_ROOT, path))) return `${path} does not exist`;
  return anchor !== undefined && anchors.get(path)?.has(anchor) === false ? `${path} has no anchor #${anchor}` : null;
}

function localLinks(page: MarkdownPage): { line: number; path: string; anchor: string | undefined }[] {
  return linkTargets(page)
    .filter(({ text }) => !/^[a-z]+:/.test(text))
    .map(({ line, text }) => {
      const [file, anchor] = text.split('#');
      return { line, path: file ? join(dirname(page.path), file) : page.path, anchor };
    });
}

function brokenLinks(page: MarkdownPage): string[] {
  return localLinks(page).flatMap(({ line, path, anchor }) => {
    const problem = problemWith(path, anchor);
    return problem === null ? [] : [`${page.path}:${line}: ${problem}`];
  });
}

test('every link in a Markdown file leads to an existing file and anchor', () => {
  expect(pages.flatMap(brokenLinks).join('\n')).toBe('');
});

test('every documentation page that the source code mentions exists, including its anchor', () => {
  // The changelog and the files that were recorded from earlier releases name pages as they were then.
  const files = repositoryFiles().filter(
    (path) => !/^(?:CHANGELOG\.md|test\/.*\.(?:json|jsonl|txt))$|\.(?:png|gz)$/.test(path),
  );
  const broken = files.flatMap((file) => {
    const text = readRepositoryFile(file);
    return [...text.matchAll(/(?<![\w/-])(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g)].flatMap((match) => {
      const problem = problemWith(match[1]!, match[2]);
      return problem === null ? [] : [`${file}:${lineNumberAt(text, match.index)}: ${problem}`];
    });
  });
  expect(broken.join('\n')).toBe('');
});

test('an index lists every page of the manual and of the internals', () => {
  const listed = ['docs/README.md', 'docs/internals/README.md']
    .flatMap((index) => localLinks(readPage(index)))
    .map(({ path }) => path);
  const paths = manualPages().map(({ path }) => path);
  expect(paths.filter((path) => /^docs\/(?!README)/.test(path) && !listed.includes(path))).toEqual([]);
});

test('the link checker finds a missing file or anchor, and ignores links in code', () => {
  const markdown = '[a](none.txt) [b](README.md#none)\n[c](README.md#limits) `[d](none)`\n```sh\n[e](none)\n```\n';
  expect(brokenLinks(parsePage('page.md', markdown))).toEqual([
    'page.md:1: none.txt does not exist',
    'page.md:1: README.md has no anchor #none',
  ]);
});

test('heading anchors are generated as on GitHub', () => {
  const page = parsePage('page.md', '# `quorum: none`, again?\n## Limits\n## Limits\n```sh\n# comment\n```\n');
  expect([...pageAnchors(page)]).toEqual(['quorum-none-again', 'limits', 'limits-1']);
});
