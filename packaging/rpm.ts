/** Builds the RPM package from a compiled checkout. It does not need root. */

import { copyFileSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MINIMUM_VERSIONS } from '../src/host/platform.js';
import { DESCRIPTION, SUMMARY, type Release } from './control.js';
import { readScript, reproducibleEnvironment, withStagedTree, type BuildOptions, type Layout } from './package.js';
import { describeNode, majorOf, SYSTEM_NODE, type TargetNode } from './target-node.js';
import { runTool } from './tools.js';

const RED_HAT_LAYOUT: Layout = {
  // SELinux labels the files below /usr/libexec as programs, and those below /usr/lib as libraries.
  home: 'usr/libexec/baton',
  units: 'usr/lib/systemd/system',
  zshCompletions: 'usr/share/zsh/site-functions',
  licenses: 'usr/share/licenses/baton/LICENSE',
  hasCommonLicenses: false,
};
const PAYLOADS: Record<string, string> = { xz: 'w6.xzdio', gzip: 'w6.gzdio', none: 'w0.ufdio' };

export interface SpecFacts {
  release: Release;
  node: TargetNode;
  /** The names of the shared libraries that the package contains, which it must neither provide nor require. */
  sonames: readonly string[];
  scriptlets: string;
}

/** Returns the spec file, which packs the files in the build root as they are. */
export function rpmSpecText({ release, node, sonames, scriptlets }: SpecFacts): string {
  const [version, number] = release.version.split('-');
  const exclude = `%global __requires_exclude ^(${sonames.map((it) => it.replace(/[.+]/g, '[$&]')).join('|')})[(]`;
  // Red Hat and Fedora give their packages nodejs and nftables the epoch 1.
  const ofNode = node.isEmbedded
    ? `Provides: bundled(nodejs) = ${node.version}`
    : `Requires: ${SYSTEM_NODE}, nodejs >= 1:${majorOf(node)}`;
  return `%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global __provides_exclude_from ^/${RED_HAT_LAYOUT.home}/
%global __requires_exclude_from ^/usr/share/
${sonames.length > 0 ? exclude : ''}

Name: baton
Version: ${version}
Release: ${number}
Summary: ${SUMMARY[0]!.toUpperCase()}${SUMMARY.slice(1)}
License: MIT
Packager: ${release.maintainer.replaceAll('%', '%%')}
Requires: glibc >= ${MINIMUM_VERSIONS.glibc}, iproute, iputils, nftables >= 1:${MINIMUM_VERSIONS.nftables}, psmisc
Conflicts: systemd < ${MINIMUM_VERSIONS.systemd}
${ofNode}
Requires(posttrans): coreutils, findutils, grep
Requires(pre,preun): coreutils
Recommends: openssh-clients
Suggests: bash-completion, fence-agents-all, resource-agents, rsync

%description
${DESCRIPTION}

${describeNode(node)}

${scriptlets}
%files
/usr/bin/baton
/${RED_HAT_LAYOUT.home}
/${RED_HAT_LAYOUT.units}/*
/usr/share/bash-completion/completions/baton
/${RED_HAT_LAYOUT.zshCompletions}/_baton
%doc /usr/share/man/man*/*
%doc /usr/share/doc/baton
%license /usr/share/licenses/baton
`;
}

/** Builds the package and returns the path of the .rpm file. Throws `PackagingError`. */
export function buildRpmPackage(options: BuildOptions): Promise<string> {
  const { root, release, node, out, compression } = options;
  return withStagedTree(options, RED_HAT_LAYOUT, ({ tree, scratch, sonames }) => {
    const [spec, built] = [join(scratch, 'baton.spec'), join(scratch, 'built')];
    const scriptlets = readScript(root, 'rpm/scriptlets.spec', RED_HAT_LAYOUT);
    writeFileSync(spec, rpmSpecText({ release, node, sonames, scriptlets }));
    const macros = {
      _topdir: join(scratch, 'rpmbuild'),
      _dbpath: join(scratch, 'rpmdb'),
      _tmppath: scratch,
      _rpmdir: built,
      _build_name_fmt: '%%{NAME}-%%{VERSION}-%%{RELEASE}.%%{ARCH}.rpm',
      _binary_payload: PAYLOADS[compression]!,
      _buildhost: 'localhost',
      use_source_date_epoch_as_buildtime: '1',
      clamp_mtime_to_source_date_epoch: '1',
      source_date_epoch_from_changelog: '0',
    };
    const defines = Object.entries(macros).flatMap(([name, value]) => ['--define', `${name} ${value}`]);
    // rpmbuild 4.20 ignores --buildroot, so the files are linked into the build root that it chooses.
    writeFileSync(spec, `\n%install\nmkdir -p '%{buildroot}'\ncp -alT '${tree.folder}' '%{buildroot}'\n`, {
      flag: 'a',
    });
    runTool('rpmbuild', ['-bb', '--quiet', ...defines, spec], { env: reproducibleEnvironment(release) });
    const name = readdirSync(built)[0]!;
    const unfinished = join(out, `${name}.${process.pid}`);
    try {
      copyFileSync(join(built, name), unfinished);
      renameSync(unfinished, join(out, name));
    } finally {
      rmSync(unfinished, { force: true });
    }
    return join(out, name);
  });
}
