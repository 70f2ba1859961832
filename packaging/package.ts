/** Builds the Debian package from a compiled checkout. It does not need root. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { generateShellCompletions } from './completion.js';
import { configManPage } from './config-man-page.js';
import { debianChangelogText, debianControlText, type DebianRelease } from './control.js';
import { copyrightText, libraryLicense } from './copyright.js';
import { runtimeLibraries, RAW_SOCKET_PATH, type BundledLibrary, type NpmLockFile } from './libraries.js';
import { daemonManPage, manPages, type CommandManifestEntry } from './man-pages.js';
import { PackagingError } from './packaging-error.js';
import { addRuntime, nodeLicense } from './runtime.js';
import { runTool } from './tools.js';
import { listFilesRecursively, EXECUTABLE_MODE, PackageTree } from './tree.js';

export interface DebianBuildOptions {
  root: string;
  release: DebianRelease;
  /** The directory to which the .deb file is written. */
  out: string;
  /** The compression type, as accepted by `dpkg-deb -Z`. */
  compression: string;
}

const DOC = 'usr/share/doc/baton';

/** Builds the package and returns the path of the .deb file. Throws `PackagingError`. */
export async function buildDebianPackage(options: DebianBuildOptions): Promise<string> {
  const { root, release } = options;
  if (!existsSync(join(root, RAW_SOCKET_PATH)))
    throw new PackagingError('the optional dependency raw-socket is not installed. Run: npm ci');
  const libraries = runtimeLibraries(readJson<NpmLockFile>(root, 'package-lock.json'));
  const scratch = mkdtempSync(join(tmpdir(), 'baton-deb-'));
  try {
    const tree = new PackageTree(join(scratch, 'tree'));
    addCopyright(tree, root, libraries);
    const binaries = await addRuntime(tree, root, libraries);
    addSystemFiles(tree, root, scratch);
    addManPages(tree, root, release);
    addDocs(tree, root, release);
    const architecture = runTool('dpkg', ['--print-architecture']).trim();
    addControl(tree, options, architecture, sharedLibraries(binaries, scratch));
    if (options.compression === 'xz') console.error('package:deb: compressing, which takes a minute or two ...');
    return pack(tree, options, `baton_${release.version}_${architecture}.deb`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

const readText = (root: string, path: string): string => readFileSync(join(root, path), 'utf8');
const readJson = <T>(root: string, path: string): T => JSON.parse(readText(root, path)) as T;

function addCopyright(tree: PackageTree, root: string, libraries: readonly BundledLibrary[]): void {
  const parts = [
    { title: 'baton', terms: readText(root, 'LICENSE') },
    ...libraries.map((library) => libraryLicense(root, library)),
    { title: `Node.js ${process.versions.node}`, terms: nodeLicense() },
  ];
  tree.write(`${DOC}/copyright`, copyrightText(parts));
}

function addSystemFiles(tree: PackageTree, root: string, scratch: string): void {
  tree.copy(join(root, 'packaging/debian/baton'), 'usr/bin/baton', EXECUTABLE_MODE);
  tree.copy(join(root, 'packaging/debian/lintian-overrides'), 'usr/share/lintian/overrides/baton');
  for (const unit of ['batond.service', 'baton-gate.service'])
    tree.copy(join(root, 'docs', unit), `lib/systemd/system/${unit}`);
  tree.copy(join(root, 'packaging/debian/keeper.conf'), 'lib/systemd/system/baton-keeper-.service.d/no-restart.conf');
  const { bash, zsh } = generateShellCompletions(root, scratch);
  tree.write('usr/share/bash-completion/completions/baton', bash);
  tree.write('usr/share/zsh/vendor-completions/_baton', zsh);
}

export function addManPages(tree: PackageTree, root: string, { date }: DebianRelease): void {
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

/** Adds the documentation with the same layout as in the repository, so that relative links keep working. */
export function addDocs(tree: PackageTree, root: string, release: DebianRelease): void {
  const pages = [
    'README.md',
    'scenarios/README.md',
    ...listFilesRecursively(join(root, 'docs')).map((path) => `docs/${path}`),
  ];
  for (const path of pages.filter((it) => !/\.service$|^docs\/samples\//.test(it)))
    tree.copy(join(root, path), join(DOC, path));
  for (const name of listFilesRecursively(join(root, 'docs/samples'))) {
    const text = readText(root, `docs/samples/${name}`);
    tree.write(`${DOC}/examples/${name}`, text, text.startsWith('#!') ? EXECUTABLE_MODE : undefined);
  }
  for (const name of listFilesRecursively(join(root, 'packaging/ansible')))
    tree.copy(join(root, 'packaging/ansible', name), `${DOC}/examples/ansible/${name}`);
  tree.copy(join(root, 'src/config/reference.yaml'), `${DOC}/examples/reference.yaml`);
  tree.link('../examples', `${DOC}/docs/samples`);
  tree.link('../../examples/reference.yaml', `${DOC}/src/config/reference.yaml`);
  tree.compress(`${DOC}/changelog`, readText(root, 'CHANGELOG.md'));
  tree.compress(`${DOC}/changelog.Debian`, debianChangelogText(release));
}

/** Returns the system packages that the binaries link against, with their minimum versions. */
function sharedLibraries(binaries: readonly string[], scratch: string): string {
  // dpkg-shlibdeps requires a debian/control file, although it uses nothing from it.
  mkdirSync(join(scratch, 'debian'));
  writeFileSync(join(scratch, 'debian/control'), '');
  return runTool('dpkg-shlibdeps', ['-O', ...binaries], { cwd: scratch })
    .trim()
    .replace('shlibs:Depends=', '');
}

function addControl(
  tree: PackageTree,
  { root, release }: DebianBuildOptions,
  architecture: string,
  libraries: string,
): void {
  const files = listFilesRecursively(tree.folder);
  const sizeKiB = files.reduce((sum, path) => sum + Math.ceil(statSync(tree.resolve(path)).size / 1024), 0);
  const sums = files.map((path) => `${createHash('md5').update(tree.read(path)).digest('hex')}  ${path}\n`);
  tree.write('DEBIAN/md5sums', sums.join(''));
  tree.write('DEBIAN/control', debianControlText(release, architecture, libraries, sizeKiB));
  for (const script of ['postinst', 'prerm', 'postrm'])
    tree.copy(join(root, 'packaging/debian', script), `DEBIAN/${script}`, EXECUTABLE_MODE);
}

function pack(tree: PackageTree, { release, out, compression }: DebianBuildOptions, name: string): string {
  const file = join(out, name);
  const unfinished = `${file}.${process.pid}`;
  // Every file gets the commit's timestamp, so that builds are reproducible.
  const env = { ...process.env, SOURCE_DATE_EPOCH: String(Math.floor(release.date.getTime() / 1000)) };
  try {
    runTool('dpkg-deb', ['--root-owner-group', `-Z${compression}`, '--build', tree.folder, unfinished], { env });
    renameSync(unfinished, file);
  } finally {
    rmSync(unfinished, { force: true });
  }
  return file;
}
