/** Assembles the file tree that the Debian package and the RPM package share. */

import { existsSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MINIMUM_VERSIONS } from '../src/host/platform.js';
import { generateShellCompletions } from './completion.js';
import { configManPage } from './config-man-page.js';
import type { Release } from './control.js';
import { copyrightText, libraryLicense } from './copyright.js';
import { nodeLicenses } from './embedded-node.js';
import { runtimeLibraries, RAW_SOCKET_PATH, type BundledLibrary, type NpmLockFile } from './libraries.js';
import { daemonManPage, manPages, type CommandManifestEntry } from './man-pages.js';
import { PackagingError } from './packaging-error.js';
import { addRuntime, type StagedBinaries } from './runtime.js';
import { sbomText } from './sbom.js';
import type { TargetNode } from './target-node.js';
import { listFilesRecursively, EXECUTABLE_MODE, PackageTree } from './tree.js';

export interface BuildOptions {
  root: string;
  release: Release;
  node: TargetNode;
  /** The directory to which the package is written. */
  out: string;
  /** One of `xz`, `gzip` and `none`. */
  compression: string;
}

/** The paths that differ between distributions. */
export interface Layout {
  /** The directory of baton's programs and libraries. */
  home: string;
  units: string;
  zshCompletions: string;
  /** The file that holds all licenses. */
  licenses: string;
  /** Whether the system has /usr/share/common-licenses. */
  hasCommonLicenses: boolean;
}

export interface StagedTree extends StagedBinaries {
  tree: PackageTree;
  /** A directory for temporary files, which is deleted together with the tree. */
  scratch: string;
}

export const DOC = 'usr/share/doc/baton';

/** Assembles the files in a temporary directory, and returns the result of `pack`. Throws `PackagingError`. */
export async function withStagedTree(
  options: BuildOptions,
  layout: Layout,
  pack: (staged: StagedTree) => string,
): Promise<string> {
  const { root, release, node } = options;
  if (!existsSync(join(root, RAW_SOCKET_PATH))) {
    throw new PackagingError('the optional dependency raw-socket is not installed. Run: npm ci');
  }
  // node-gyp cannot compile raw-socket in a cross build. Without it, baton runs the ping program.
  const libraries = runtimeLibraries(readJson<NpmLockFile>(root, 'package-lock.json')).filter(
    ({ folder }) => !node.isCrossBuild || folder !== RAW_SOCKET_PATH,
  );
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'baton-package-'));
  const scratch = temporary.path;
  const tree = new PackageTree(join(scratch, 'tree'));
  addLicenses(tree, options, layout, libraries);
  const binaries = await addRuntime(tree, unpackedDirectory(layout), root, libraries, node, scratch);
  addSystemFiles(tree, root, layout, scratch);
  addManPages(tree, root, release);
  addDocs(tree, root);
  if (options.compression === 'xz') console.error('Compressing, which takes a minute or two ...');
  return pack({ tree, scratch, ...binaries });
}

const readText = (root: string, path: string): string => readFileSync(join(root, path), 'utf8');
const readJson = <T>(root: string, path: string): T => JSON.parse(readText(root, path)) as T;

/** Returns the directory into which the package is unpacked. baton runs from a copy of it, as scripts/copies.sh explains. */
export const unpackedDirectory = ({ home }: Layout): string => `${home}/unpacked`;

/** Reads a script below packaging/. A line such as `#COPIES#` includes scripts/copies.sh, and the other markers are values. */
export function readScript(root: string, path: string, { home }: Pick<Layout, 'home'>): string {
  return readText(root, `packaging/${path}`)
    .replace(/^#([A-Z]+)#$/gm, (_, name: string) =>
      readText(root, `packaging/scripts/${name.toLowerCase()}.sh`).trimEnd(),
    )
    .replaceAll('#HOME#', `/${home}`)
    .replaceAll('#MINIMUM_KERNEL#', MINIMUM_VERSIONS.Linux);
}

/** Returns an environment in which the packaging tools give every file the commit's timestamp. */
export function reproducibleEnvironment({ date }: Release): NodeJS.ProcessEnv {
  return { ...process.env, SOURCE_DATE_EPOCH: String(Math.floor(date.getTime() / 1000)) };
}

function addLicenses(
  tree: PackageTree,
  { root, node, release }: BuildOptions,
  layout: Layout,
  libraries: readonly BundledLibrary[],
): void {
  const bundled = [
    ...libraries.map((library) => libraryLicense(root, library, layout.hasCommonLicenses)),
    ...(node.isEmbedded ? nodeLicenses(node) : []),
  ];
  tree.write(layout.licenses, copyrightText([{ title: 'baton', terms: readText(root, 'LICENSE') }, ...bundled]));
  tree.write(`${DOC}/sbom.cdx.json`, sbomText(release, bundled));
}

function addSystemFiles(tree: PackageTree, root: string, layout: Layout, scratch: string): void {
  tree.write('usr/bin/baton', readScript(root, 'scripts/baton', layout), EXECUTABLE_MODE);
  for (const unit of ['batond.service', 'baton-gate.service', 'baton-tie-breaker.service']) {
    tree.copy(join(root, 'docs', unit), join(layout.units, unit));
  }
  tree.copy(join(root, 'packaging/scripts/keeper.conf'), join(layout.units, 'baton-keeper-.service.d/no-restart.conf'));
  const { bash, zsh } = generateShellCompletions(root, scratch);
  tree.write('usr/share/bash-completion/completions/baton', bash);
  tree.write(join(layout.zshCompletions, '_baton'), zsh);
}

export function addManPages(tree: PackageTree, root: string, { date }: Release): void {
  const { commands } = readJson<{ commands: Record<string, CommandManifestEntry> }>(root, 'oclif.manifest.json');
  const { version, description } = readJson<{ version: string; description: string }>(root, 'package.json');
  const product = { version, description, date };
  const pages = [
    ...manPages(Object.values(commands), product),
    daemonManPage(commands['daemon']!, product),
    configManPage(readText(root, 'src/config/reference.yaml'), product),
  ];
  for (const [name, page] of pages) tree.compress(`usr/share/man/man${name.at(-1)}/${name}`, page);
}

/** Adds the manual, without its internals, in the layout of the repository, so that relative links keep working. */
export function addDocs(tree: PackageTree, root: string): void {
  const pages = ['README.md', 'SECURITY.md', ...listFilesRecursively(join(root, 'docs')).map((path) => `docs/${path}`)];
  for (const path of pages.filter((it) => !/\.service$|^docs\/(?:samples|internals)\//.test(it))) {
    tree.copy(join(root, path), join(DOC, path));
  }
  for (const name of listFilesRecursively(join(root, 'docs/samples'))) {
    const text = readText(root, `docs/samples/${name}`);
    tree.write(`${DOC}/examples/${name}`, text, text.startsWith('#!') ? EXECUTABLE_MODE : undefined);
  }
  for (const name of listFilesRecursively(join(root, 'packaging/ansible'))) {
    tree.copy(join(root, 'packaging/ansible', name), `${DOC}/examples/ansible/${name}`);
  }
  tree.copy(join(root, 'src/config/reference.yaml'), `${DOC}/examples/reference.yaml`);
  tree.link('../examples', `${DOC}/docs/samples`);
  tree.link('../../examples/reference.yaml', `${DOC}/src/config/reference.yaml`);
  tree.compress(`${DOC}/changelog`, readText(root, 'CHANGELOG.md'));
}
