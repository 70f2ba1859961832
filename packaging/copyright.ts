/** Generates the Debian copyright file, with the licenses of baton and of everything that the package bundles. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BundledLibrary } from './libraries.js';
import { PackagingError } from './packaging-error.js';

export interface LicenseSection {
  title: string;
  terms: string;
}

/** Every Debian system has these license texts, and Debian policy requires referring to them instead of copying them. */
const COMMON_LICENSES = ['Apache-2.0', 'MPL-2.0'];

export function copyrightText(parts: readonly LicenseSection[]): string {
  const rule = '='.repeat(78);
  const head = 'This package holds baton, the Node.js that runs it, and the npm packages that\nbaton is built with.\n';
  return [head, ...parts.map(({ title, terms }) => `${rule}\n${title}\n${rule}\n\n${terms.trim()}\n`)]
    .join('\n')
    .replaceAll('\r', '');
}

/**
 * Returns a library's license section. Throws a `PackagingError` if the library states no license, because it may then not be
 * redistributed.
 */
export function libraryLicense(root: string, { folder, name, version, license }: BundledLibrary): LicenseSection {
  const title = `${name} ${version} (${license})`;
  const readMatchingFiles = (pattern: RegExp): string =>
    readdirSync(join(root, folder))
      .filter((file) => pattern.test(file))
      .map((file) => readFileSync(join(root, folder, file), 'utf8'))
      .join('\n');
  if (COMMON_LICENSES.includes(license)) {
    const { author } = JSON.parse(readMatchingFiles(/^package\.json$/)) as { author?: string | { name: string } };
    const by = author === undefined ? '' : `By ${typeof author === 'string' ? author : author.name}.\n`;
    return {
      title,
      terms: `${by}The terms are in /usr/share/common-licenses/${license}.\n${readMatchingFiles(/^notice/i)}`,
    };
  }
  const terms = readMatchingFiles(/^(?:licen[cs]e|copying)/i) || licenseSection(readMatchingFiles(/^readme/i));
  if (terms === '') throw new PackagingError(`${folder} has no license file, and its README has no license section`);
  return { title, terms };
}

/** Returns the license section of a README, or an empty string if there is none. */
function licenseSection(readme: string): string {
  return readme.split(/^#+ /m).find((section) => /^licen[cs]e\s*\n/i.test(section)) ?? '';
}
