/** What dpkg is told about the package: version, control file, changelog. Pure. */

export interface Release {
  /** Of the Debian package. */
  version: string;
  /** `Name <address>` */
  maintainer: string;
  date: Date;
}

/** The programs that baton calls. Those of the C library come from its binaries. */
export const DEPENDS = ['iproute2', 'iputils-ping', 'nftables'];

/** The time of the commit is part of it, so that apt takes a later commit of one version for an upgrade. */
export function debianVersion(npmVersion: string, committed: Date): string {
  // A pre-release comes before its release: npm says that with a hyphen, dpkg with a tilde.
  return `${npmVersion.replace('-', '~')}+${committed.toISOString().replace(/\D/g, '').slice(0, 14)}-1`;
}

/** `libraries`: as dpkg-shlibdeps names them. */
export function controlText(release: Release, architecture: string, libraries: string, sizeKiB: number): string {
  return `Package: baton
Version: ${release.version}
Architecture: ${architecture}
Maintainer: ${release.maintainer}
Installed-Size: ${sizeKiB}
Depends: ${[libraries, ...DEPENDS].join(', ')}
Recommends: openssh-client
Suggests: bash-completion, etcd-server, fence-agents, resource-agents, rsync
Section: admin
Priority: optional
Description: network-layer failover and link monitor
 baton watches the network cards of a server and moves the addresses of a
 failed card to its standby. When a whole server fails, another takes over its
 floating addresses and starts the programs and storage behind them.
 .
 The package brings its own Node.js.
`;
}

export function changelogText({ version, maintainer, date }: Release): string {
  return `baton (${version}) unstable; urgency=medium

  * Built from baton's repository. Its changes are in changelog.gz.

 -- ${maintainer}  ${date.toUTCString().replace('GMT', '+0000')}
`;
}
