/** The copyright file: the terms of baton, and of all that the package brings along. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Library } from './libraries.js';
import { Refusal } from './refusal.js';

export interface Part {
  title: string;
  terms: string;
}

/** Every Debian system has these texts, and its policy wants them referred to. */
const ON_EVERY_SYSTEM = ['Apache-2.0', 'MPL-2.0'];

export function copyrightText(parts: readonly Part[]): string {
  const rule = '='.repeat(78);
  const head = 'This package holds baton, the Node.js that runs it, and the npm packages that\nbaton is built with.\n';
  return [head, ...parts.map(({ title, terms }) => `${rule}\n${title}\n${rule}\n\n${terms.trim()}\n`)]
    .join('\n')
    .replaceAll('\r', '');
}

/** Throws a Refusal where a library does not state its terms: it may not be passed on then. */
export function partOf(root: string, { folder, name, version, license }: Library): Part {
  const title = `${name} ${version} (${license})`;
  const textOf = (pattern: RegExp): string =>
    readdirSync(join(root, folder))
      .filter((file) => pattern.test(file))
      .map((file) => readFileSync(join(root, folder, file), 'utf8'))
      .join('\n');
  if (ON_EVERY_SYSTEM.includes(license)) {
    const { author } = JSON.parse(textOf(/^package\.json$/)) as { author?: string | { name: string } };
    const by = author === undefined ? '' : `By ${typeof author === 'string' ? author : author.name}.\n`;
    return { title, terms: `${by}The terms are in /usr/share/common-licenses/${license}.\n${textOf(/^notice/i)}` };
  }
  const terms = textOf(/^(?:licen[cs]e|copying)/i) || licenseSection(textOf(/^readme/i));
  if (terms === '') throw new Refusal(`${folder} has no licence file, and no section on it in its README`);
  return { title, terms };
}

/** Empty: there is none. */
function licenseSection(readme: string): string {
  return readme.split(/^#+ /m).find((section) => /^licen[cs]e\s*\n/i.test(section)) ?? '';
}
