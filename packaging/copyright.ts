/** Generates the package's license file, with the licenses of baton and of everything that the package bundles. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BundledLibrary } from './libraries.js';
import { PackagingError } from './packaging-error.js';

export interface LicenseSection {
  title: string;
  terms: string;
}

/** A piece of other software in the package. `purl` is its package URL, by which vulnerability scanners identify it. */
export interface BundledComponent extends LicenseSection {
  name: string;
  version: string;
  /** The license, as an SPDX expression. */
  license: string;
  purl: string;
}

/** Every Debian system has these license texts, and Debian policy requires referring to them instead of copying them. */
const COMMON_LICENSES = ['Apache-2.0', 'MPL-2.0'];

export function copyrightText(parts: readonly LicenseSection[]): string {
  const rule = '='.repeat(78);
  const head = 'This file holds the licenses of baton and of the other software that this\npackage contains.\n';
  return [head, ...parts.map(({ title, terms }) => `${rule}\n${title}\n${rule}\n\n${terms.trim()}\n`)]
    .join('\n')
    .replaceAll('\r', '');
}

/**
 * Returns a library's license section. Throws a `PackagingError` if the library states no license, because it may then not be
 * redistributed.
 */
export function libraryLicense(
  root: string,
  { folder, name, version, license }: BundledLibrary,
  hasCommonLicenses = true,
): BundledComponent {
  const title = `${name} ${version} (${license})`;
  const component = { title, name, version, license, purl: `pkg:npm/${name.replace('@', '%40')}@${version}` };
  const readMatchingFiles = (pattern: RegExp): string =>
    readdirSync(join(root, folder))
      .filter((file) => pattern.test(file))
      .map((file) => readFileSync(join(root, folder, file), 'utf8'))
      .join('\n');
  const authorLine = (): string => {
    const { author } = JSON.parse(readMatchingFiles(/^package\.json$/)) as { author?: string | { name: string } };
    return author === undefined ? '' : `By ${typeof author === 'string' ? author : author.name}.\n`;
  };
  const ownText = readMatchingFiles(/^(?:licen[cs]e|copying)/i);
  if (COMMON_LICENSES.includes(license) && (hasCommonLicenses || ownText === '')) {
    const place = hasCommonLicenses
      ? `in /usr/share/common-licenses/${license}`
      : `at https://spdx.org/licenses/${license}`;
    return {
      ...component,
      terms: `${authorLine()}The terms are ${place}.\n${readMatchingFiles(/^notice/i)}`,
    };
  }
  const terms = ownText || licenseSection(readMatchingFiles(/^readme/i));
  if (terms === '') throw new PackagingError(`${folder} has no license file, and its README has no license section`);
  if (/^licen[cs]e\s+MIT\s*$/i.test(terms)) return { ...component, terms: `${authorLine()}\n${mitTerms(root)}` };
  return { ...component, terms: `${terms}\n${readMatchingFiles(/^notice/i)}` };
}

/** Returns the terms of the MIT license, for a library that only names it. They are baton's terms, without its copyright line. */
function mitTerms(root: string): string {
  const text = readFileSync(join(root, 'LICENSE'), 'utf8');
  return text.slice(text.indexOf('Permission is hereby granted'));
}

/** Returns the license section of a README, or an empty string if there is none. */
function licenseSection(readme: string): string {
  return readme.split(/^#+ /m).find((section) => /^licen[cs]e\s*\n/i.test(section)) ?? '';
}
