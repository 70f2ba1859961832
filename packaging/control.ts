/** Pure functions that generate the Debian package's metadata: version, control file and changelog. */

import { isOlderVersion, MINIMUM_VERSIONS } from '../src/host/platform.js';
import { describeNode, majorOf, type TargetNode } from './target-node.js';

export interface Release {
  /** The package version in the form VERSION-RELEASE, which dpkg and rpm order in the same way. */
  version: string;
  /** The maintainer, in the form `Name <address>`. */
  maintainer: string;
  date: Date;
}

export const SUMMARY = 'high-availability daemon with virtual IP failover';
export const DESCRIPTION = `baton keeps virtual IP addresses, and the services behind them, available
when a network interface, a service or a whole server fails. It moves the
addresses of a failed interface to a standby interface, and fails services
and storage over to another server. Quorum and leases prevent split brain.`;

/** The packages of the programs that baton runs. Shared library dependencies are derived from the binaries. */
export const DEBIAN_DEPENDS = ['iproute2', 'iputils-ping', 'nftables'];

/**
 * Returns the Debian version. It includes the commit time, so that apt treats a later commit of the same version as an
 * upgrade.
 */
export function debianVersion(npmVersion: string, committed: Date): string {
  // npm marks a pre-release with a hyphen, but dpkg needs a tilde to sort it before its release.
  return `${npmVersion.replace('-', '~')}+${committed.toISOString().replace(/\D/g, '').slice(0, 14)}-1`;
}

/** The binaries may need a newer C library than baton's minimum, depending on the machine that built them. */
function withMinimumVersion(dependency: string): string {
  const [, name, version = '0'] = /^(\S+)(?: \(>= ([\d.]+))?/.exec(dependency)!;
  const minimum = { libc6: MINIMUM_VERSIONS.glibc, nftables: MINIMUM_VERSIONS.nftables }[name!];
  return minimum !== undefined && isOlderVersion(version, minimum) ? `${name} (>= ${minimum})` : dependency;
}

/** Returns the control file. `libraries` is the dependency list that dpkg-shlibdeps prints. */
export function debianControlText(
  release: Release,
  node: TargetNode,
  architecture: string,
  libraries: string,
  sizeKiB: number,
): string {
  const ofNode = node.isEmbedded ? [] : [`nodejs (>= ${majorOf(node)})`];
  return `Package: baton
Version: ${release.version}
Architecture: ${architecture}
Maintainer: ${release.maintainer}
Installed-Size: ${sizeKiB}
Depends: ${[...libraries.split(', '), ...ofNode, ...DEBIAN_DEPENDS].map(withMinimumVersion).join(', ')}
Breaks: systemd (<< ${MINIMUM_VERSIONS.systemd})
Recommends: openssh-client, psmisc
Suggests: awscli, bash-completion, etcd-server, fence-agents, hcloud-cli, resource-agents, rsync
Section: admin
Priority: optional
Node-Version: ${node.version}
Description: ${SUMMARY}
${DESCRIPTION.replace(/^/gm, ' ')}
 .
 ${describeNode(node)}
`;
}

export function debianChangelogText({ version, maintainer, date }: Release): string {
  return `baton (${version}) unstable; urgency=medium

  * Built from the baton repository. See changelog.gz for the list of changes.

 -- ${maintainer}  ${date.toUTCString().replace('GMT', '+0000')}
`;
}
