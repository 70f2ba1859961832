/** Reads the repository's Markdown pages and splits each one into prose, code blocks, links and anchors. */

import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const REPOSITORY_ROOT = fileURLToPath(new URL('../..', import.meta.url));

export interface PageExcerpt {
  /** The line of the page on which the text begins. */
  line: number;
  text: string;
}

export interface CodeBlock extends PageExcerpt {
  /** The words after the opening fence, such as `yaml` or `yaml other`. An indented block has the word `indented`. */
  info: string;
}

export interface MarkdownPage {
  /** The page's path, relative to the root of the repository. */
  path: string;
  /** The page with its code blocks replaced by empty lines. */
  prose: string;
  blocks: CodeBlock[];
}

/** Lists the files that git tracks or would track, so that build output and dependencies are left out. */
export function repositoryFiles(): string[] {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const paths = execFileSync('git', args, { cwd: REPOSITORY_ROOT, encoding: 'utf8' }).split('\0');
  return paths.filter((path) => path !== '' && existsSync(join(REPOSITORY_ROOT, path)));
}

export function readRepositoryFile(path: string): string {
  return readFileSync(join(REPOSITORY_ROOT, path), 'utf8');
}

export function lineNumberAt(text: string, offset: number): number {
  return text.slice(0, offset).split('\n').length;
}

const FENCED = /^(?<indent> *)(?<fence>`{3,})(?<info>.*)\n(?<text>[^]*?)^ *\k<fence> *$/gm;
const INDENTED = /(?<=\n\n)(?: {4,}(?![-*] |\d+\. )\S.*\n)+/g;

export function parsePage(path: string, markdown: string): MarkdownPage {
  const blocks: CodeBlock[] = [];
  const blank = (text: string): string => text.replace(/[^\n]/g, '');
  for (const { groups, index } of markdown.matchAll(FENCED)) {
    const text = groups!['text']!.replace(new RegExp(`^${groups!['indent']}`, 'gm'), '');
    blocks.push({ line: lineNumberAt(markdown, index) + 1, info: groups!['info']!.trim(), text });
  }
  const unfenced = markdown.replace(FENCED, blank);
  for (const { 0: text, index } of unfenced.matchAll(INDENTED)) {
    blocks.push({ line: lineNumberAt(unfenced, index), info: 'indented', text });
  }
  return { path, prose: unfenced.replace(INDENTED, blank), blocks };
}

export function readPage(path: string): MarkdownPage {
  return parsePage(path, readRepositoryFile(path));
}

export function allPages(): MarkdownPage[] {
  return repositoryFiles()
    .filter((path) => path.endsWith('.md'))
    .map(readPage);
}

/** Returns README.md and the pages under docs/. */
export function manualPages(): MarkdownPage[] {
  return allPages().filter(({ path }) => path === 'README.md' || path.startsWith('docs/'));
}

const CODE_SPAN = /(?<!`)(`+)((?:[^\n]|\n(?!\n))+?)\1(?!`)/g;

export function codeSpans({ prose }: MarkdownPage): PageExcerpt[] {
  return [...prose.matchAll(CODE_SPAN)].map((match) => ({
    line: lineNumberAt(prose, match.index),
    text: match[2]!.replace(/\s+/g, ' ').trim(),
  }));
}

/** Returns the target of every inline link, image and link definition. */
export function linkTargets({ prose }: MarkdownPage): PageExcerpt[] {
  const text = prose.replace(CODE_SPAN, (span) => span.replace(/[^\n]/g, 'x'));
  return [...text.matchAll(/\]\(([^)\s]+)[^)]*\)|^\[[^\]]+\]: +(\S+)/gm)].map((match) => ({
    line: lineNumberAt(text, match.index),
    text: (match[1] ?? match[2])!,
  }));
}

/** Returns the anchors that GitHub generates for the headings, and those that the page declares in HTML. */
export function pageAnchors({ prose }: MarkdownPage): Set<string> {
  const anchors = new Set<string>();
  for (const [, heading] of prose.matchAll(/^#{1,6} +(.+?) *$/gm)) {
    const slug = heading!
      .replace(/\]\([^)]*\)/g, '')
      .toLowerCase()
      .replace(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-');
    let anchor = slug;
    for (let count = 1; anchors.has(anchor); count++) anchor = `${slug}-${count}`;
    anchors.add(anchor);
  }
  for (const [, name] of prose.matchAll(/<a (?:id|name)="([^"]+)"/g)) anchors.add(name!);
  return anchors;
}
