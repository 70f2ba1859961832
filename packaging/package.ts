/** Builds the Debian package of a compiled checkout. It needs no root. */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { completions } from './completion.js';
import { changelogText, controlText, type Release } from './control.js';
import { copyrightText, partOf } from './copyright.js';
import { librariesOf, RAW_SOCKET, type Library, type Lock } from './libraries.js';
import { manPages, type Described } from './man-pages.js';
import { Refusal } from './refusal.js';
import { addRuntime, nodeLicense } from './runtime.js';
import { runTool } from './tools.js';
import { filesBelow, PROGRAM_MODE, Tree } from './tree.js';

export interface Order {
  root: string;
  release: Release;
  /** The folder that gets the file. */
  out: string;
  /** As `dpkg-deb -Z` names it. */
  compression: string;
}

const DOC = 'usr/share/doc/baton';

/** Returns the path of the file. Throws Refusal. */
export async function buildPackage(order: Order): Promise<string> {
  const { root, release } = order;
  if (!existsSync(join(root, RAW_SOCKET))) throw new Refusal('npm has left out raw-socket; do: npm ci');
  const libraries = librariesOf(jsonOf<Lock>(root, 'package-lock.json'));
  const scratch = mkdtempSync(join(tmpdir(), 'baton-deb-'));
  try {
    const tree = new Tree(join(scratch, 'tree'));
    addCopyright(tree, root, libraries);
    const binaries = await addRuntime(tree, root, libraries);
    addSystemFiles(tree, root, scratch);
    addManPages(tree, root, release);
    addDocs(tree, root, release);
    const architecture = runTool('dpkg', ['--print-architecture']).trim();
    addControl(tree, order, architecture, sharedLibraries(binaries, scratch));
    if (order.compression === 'xz') console.error('package:deb: compressing, which takes a minute or two ...');
    return pack(tree, order, `baton_${release.version}_${architecture}.deb`);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

const textOf = (root: string, path: string): string => readFileSync(join(root, path), 'utf8');
const jsonOf = <T>(root: string, path: string): T => JSON.parse(textOf(root, path)) as T;

function addCopyright(tree: Tree, root: string, libraries: readonly Library[]): void {
  const parts = [
    { title: 'baton', terms: textOf(root, 'LICENSE') },
    ...libraries.map((library) => partOf(root, library)),
    { title: `Node.js ${process.versions.node}`, terms: nodeLicense() },
  ];
  tree.write(`${DOC}/copyright`, copyrightText(parts));
}

function addSystemFiles(tree: Tree, root: string, scratch: string): void {
  tree.copy(join(root, 'packaging/debian/baton'), 'usr/bin/baton', PROGRAM_MODE);
  tree.copy(join(root, 'packaging/debian/lintian-overrides'), 'usr/share/lintian/overrides/baton');
  for (const unit of ['batond.service', 'baton-gate.service'])
    tree.copy(join(root, 'docs', unit), `lib/systemd/system/${unit}`);
  const { bash, zsh } = completions(root, scratch);
  tree.write('usr/share/bash-completion/completions/baton', bash);
  tree.write('usr/share/zsh/vendor-completions/_baton', zsh);
}

function addManPages(tree: Tree, root: string, { date }: Release): void {
  const { commands } = jsonOf<{ commands: Record<string, Described> }>(root, 'oclif.manifest.json');
  const { version, description } = jsonOf<{ version: string; description: string }>(root, 'package.json');
  for (const [name, page] of manPages(Object.values(commands), { version, description, date }))
    tree.compress(`usr/share/man/man1/${name}`, page);
}

/** The pages lie as in the repository, so that their links to each other hold. */
function addDocs(tree: Tree, root: string, release: Release): void {
  const pages = ['README.md', 'scenarios/README.md', ...filesBelow(join(root, 'docs')).map((path) => `docs/${path}`)];
  for (const path of pages.filter((it) => !/\.service$|^docs\/samples\//.test(it)))
    tree.copy(join(root, path), join(DOC, path));
  for (const name of filesBelow(join(root, 'docs/samples'))) {
    const text = textOf(root, `docs/samples/${name}`);
    tree.write(`${DOC}/examples/${name}`, text, text.startsWith('#!') ? PROGRAM_MODE : undefined);
  }
  tree.copy(join(root, 'src/config/reference.yaml'), `${DOC}/examples/reference.yaml`);
  tree.link('../examples', `${DOC}/docs/samples`);
  tree.link('../../examples/reference.yaml', `${DOC}/src/config/reference.yaml`);
  tree.compress(`${DOC}/changelog`, textOf(root, 'CHANGELOG.md'));
  tree.compress(`${DOC}/changelog.Debian`, changelogText(release));
}

/** The packages of this system that the binaries are linked to, with the versions that they need. */
function sharedLibraries(binaries: readonly string[], scratch: string): string {
  // It wants to run in a source package, though it reads nothing of it.
  mkdirSync(join(scratch, 'debian'));
  writeFileSync(join(scratch, 'debian/control'), '');
  return runTool('dpkg-shlibdeps', ['-O', ...binaries], { cwd: scratch })
    .trim()
    .replace('shlibs:Depends=', '');
}

function addControl(tree: Tree, { root, release }: Order, architecture: string, libraries: string): void {
  const files = filesBelow(tree.folder);
  const sizeKiB = files.reduce((sum, path) => sum + Math.ceil(statSync(tree.at(path)).size / 1024), 0);
  const sums = files.map((path) => `${createHash('md5').update(tree.read(path)).digest('hex')}  ${path}\n`);
  tree.write('DEBIAN/md5sums', sums.join(''));
  tree.write('DEBIAN/control', controlText(release, architecture, libraries, sizeKiB));
  for (const script of ['postinst', 'prerm', 'postrm'])
    tree.copy(join(root, 'packaging/debian', script), `DEBIAN/${script}`, PROGRAM_MODE);
}

function pack(tree: Tree, { release, out, compression }: Order, name: string): string {
  const file = join(out, name);
  const unfinished = `${file}.${process.pid}`;
  // Every file gets the time of the commit, so that two builds of one checkout are the same bytes.
  const env = { ...process.env, SOURCE_DATE_EPOCH: String(Math.floor(release.date.getTime() / 1000)) };
  try {
    runTool('dpkg-deb', ['--root-owner-group', `-Z${compression}`, '--build', tree.folder, unfinished], { env });
    renameSync(unfinished, file);
  } finally {
    rmSync(unfinished, { force: true });
  }
  return file;
}
