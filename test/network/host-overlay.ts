/** A machine that boots this host's Debian from an overlay, with one network manager and the shipped units. */

import { execFileSync } from 'node:child_process';
import { mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../src/config/version.js';
import { DebianMachine } from '../deb/machine.js';
import { createTempDirectory } from '../kit/directory.js';

export interface HostSetup {
  /** Maps paths to their contents. It must have baton's configuration file. */
  files: Readonly<Record<string, string>>;
  /** The systemd unit of the network manager. */
  unit: string;
  /** A Debian package that is unpacked into the overlay only, because installing it could change this host's network. */
  unpack?: string | undefined;
}

/**
 * A script that disables this host's services in the overlay and installs baton's units. The checkout is mounted at
 * /srv/shared.
 */
const INSTALL = `set -e
mount -t overlay overlay -o "lowerdir=/,upperdir=$1/upper,workdir=$1/work" "$1/root"; cd "$1/root"
rm -rf etc/systemd/system etc/network/interfaces.d/* etc/systemd/network/* etc/NetworkManager/conf.d/* etc/NetworkManager/system-connections/*
rm -f usr/local/bin/baton usr/bin/baton
mkdir -p etc/systemd/system; : > etc/fstab; : > etc/machine-id
printf '#!/bin/sh\\nexec %s /srv/shared/bin/baton.js "$@"\\n' "$3" > usr/bin/baton; chmod 755 usr/bin/baton
cp "$2"/docs/batond.service "$2"/docs/baton-gate.service etc/systemd/system/
if [ -n "$5" ]; then
  mkdir -p "$1/debs/partial"
  apt-get -qq install -y --download-only --no-install-recommends -o Debug::NoLocking=1 -o "Dir::Cache::archives=$1/debs" "$5"
  for deb in $(find "$1/debs" -name '*.deb'); do dpkg-deb --fsys-tarfile "$deb" | tar -x --keep-directory-symlink; done
  ldconfig -r .
fi
cp -r "$1"/files/. .
systemctl -q --root=. enable batond $4
systemctl -q --root=. mask systemd-udevd.service systemd-udev-trigger.service systemd-firstboot.service getty.target`;

const KEY = `${'5a'.repeat(16)}${'c3'.repeat(16)}\n`;
const PRIVATE_FILE = /\.(?:nmconnection|key)$/;

export class HostOverlay {
  readonly machine: DebianMachine;
  readonly #folder = createTempDirectory('network');

  /** `name` must be unique in this process, and `namespace` is the machine's network namespace. */
  constructor(name: string, namespace: string, { files, unit, unpack = '' }: HostSetup) {
    const folder = this.#folder;
    const checkout = fileURLToPath(packageRoot());
    // The upper layer of an overlay must not be inside its lower layer.
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', folder]);
    this.machine = new DebianMachine({ name, base: '/', folder, shared: checkout, namespace });
    for (const [path, content] of Object.entries({ ...files, '/etc/baton/cluster.key': KEY })) {
      mkdirSync(dirname(join(folder, 'files', path)), { recursive: true });
      writeFileSync(join(folder, 'files', path), content, { mode: PRIVATE_FILE.test(path) ? 0o600 : 0o644 });
    }
    const words = [folder, checkout, process.execPath, unit, unpack];
    execFileSync('unshare', ['--mount', 'sh', '-c', INSTALL, '-', ...words]);
  }

  async remove(): Promise<void> {
    await this.machine.end();
    execFileSync('umount', ['--lazy', this.#folder]);
    rmdirSync(this.#folder);
  }
}
