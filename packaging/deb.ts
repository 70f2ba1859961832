/** Builds the Debian package from a compiled checkout. It does not need root. */

import { createHash } from 'node:crypto';
import { mkdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { arm64Libraries } from './arm64-node.js';
import { debianChangelogText, debianControlText } from './control.js';
import { DOC, readScript, reproducibleEnvironment, unpackedDirectory, withStagedTree } from './package.js';
import type { BuildOptions, Layout, StagedTree } from './package.js';
import { SYSTEM_NODE } from './target-node.js';
import { runTool } from './tools.js';
import { EXECUTABLE_MODE, listFilesRecursively, type PackageTree } from './tree.js';

const DEBIAN_LAYOUT: Layout = {
  home: 'usr/lib/baton',
  units: 'lib/systemd/system',
  zshCompletions: 'usr/share/zsh/vendor-completions',
  licenses: `${DOC}/copyright`,
  hasCommonLicenses: true,
};

/** Builds the package and returns the path of the .deb file. Throws `PackagingError`. */
export function buildDebianPackage(options: BuildOptions): Promise<string> {
  const { root, release, node } = options;
  return withStagedTree(options, DEBIAN_LAYOUT, (staged) => {
    const { tree } = staged;
    tree.copy(join(root, 'packaging/debian/lintian-overrides'), 'usr/share/lintian/overrides/baton');
    tree.compress(`${DOC}/changelog.Debian`, debianChangelogText(release));
    const architecture = node.isCrossBuild ? 'arm64' : runTool('dpkg', ['--print-architecture']).trim();
    addControl(staged, options, architecture);
    return pack(tree, options, `baton_${release.version}_${architecture}.deb`);
  });
}

/** Returns the system packages that the binaries link against, with their minimum versions. */
function sharedLibraries({ tree, binaries, scratch }: StagedTree): string {
  // dpkg-shlibdeps requires a debian/control file, although it uses nothing from it.
  mkdirSync(join(scratch, 'debian'));
  writeFileSync(join(scratch, 'debian/control'), '');
  const ownLibraries = [`-l${tree.resolve(join(unpackedDirectory(DEBIAN_LAYOUT), 'lib'))}`, '--ignore-missing-info'];
  return runTool('dpkg-shlibdeps', ['-O', ...ownLibraries, ...binaries], { cwd: scratch })
    .trim()
    .replace('shlibs:Depends=', '');
}

function addControl(staged: StagedTree, { root, release, node }: BuildOptions, architecture: string): void {
  const { tree } = staged;
  const files = listFilesRecursively(tree.folder);
  const sizeKiB = files.reduce((sum, path) => sum + Math.ceil(statSync(tree.resolve(path)).size / 1024), 0);
  const sums = files.map((path) => `${createHash('md5').update(tree.read(path)).digest('hex')}  ${path}\n`);
  tree.write('DEBIAN/md5sums', sums.join(''));
  const libraries = node.isCrossBuild ? arm64Libraries(staged.binaries) : sharedLibraries(staged);
  tree.write('DEBIAN/control', debianControlText(release, node, architecture, libraries, sizeKiB));
  if (!node.isEmbedded) tree.write('DEBIAN/triggers', `interest-noawait ${SYSTEM_NODE}\n`);
  for (const script of ['preinst', 'postinst', 'prerm', 'postrm']) {
    tree.write(`DEBIAN/${script}`, readScript(root, `debian/${script}`, DEBIAN_LAYOUT), EXECUTABLE_MODE);
  }
}

function pack(tree: PackageTree, { release, out, compression }: BuildOptions, name: string): string {
  const file = join(out, name);
  const unfinished = `${file}.${process.pid}`;
  const env = reproducibleEnvironment(release);
  try {
    runTool('dpkg-deb', ['--root-owner-group', `-Z${compression}`, '--build', tree.folder, unfinished], { env });
    renameSync(unfinished, file);
  } finally {
    rmSync(unfinished, { force: true });
  }
  return file;
}
