/** Reads the commands of a recipe, so that a test runs exactly what a reader would type. */

import { readFileSync } from 'node:fs';
import { packageRoot } from '../../../src/config/version.js';

export interface PageStep {
  hosts: string[];
  script: string;
}

export const readDoc = (path: string): string => readFileSync(new URL(path, packageRoot()), 'utf8');

/** Replaces a text that must occur, so that a test cannot silently run something else. */
export function replaced(text: string, from: string, to: string): string {
  if (!text.includes(from)) throw new Error(`The text to replace is missing: ${from}`);
  return text.replaceAll(from, () => to);
}

/**
 * Returns the commands in the `sh` blocks below a heading, up to the next heading. Each group of commands follows a
 * comment such as `# On alpha and beta` or `# On a client`.
 */
export function stepsOf(page: string, heading: string): PageStep[] {
  const section = page.split(/^##+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const blocks = [...section.matchAll(/^( *)```sh\n([^]*?)^\1```$/gm)];
  if (blocks.length === 0) throw new Error(`The page has no commands under "${heading}".`);
  return blocks
    .flatMap(([, indent, block]) => block!.replace(new RegExp(`^${indent}`, 'gm'), '').split(/^(?=# On )/m))
    .map((script) => {
      const where = /^# On (?:an? |each )?([\w, ]+)\n/.exec(script)?.[1];
      if (where === undefined) throw new Error(`These commands do not say on which host they run:\n${script}`);
      return { hosts: where.split(/, | and /), script };
    });
}
