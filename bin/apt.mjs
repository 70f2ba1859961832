/** Installs Debian packages for bin/setup.mjs without leaving their services running. Tests start their own instances. */

import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';

/** Debian's package scripts ask this program before they start a service, and exit code 101 forbids the start. */
const POLICY = '/usr/sbin/policy-rc.d';
/** The policy applies only to our own apt-get, so it is harmless if an interrupted setup leaves it behind. */
const POLICY_SCRIPT = `#!/bin/sh
# Written by baton's bin/setup.mjs for the duration of one installation. It is safe to delete.
[ -z "$BATON_SETUP_INSTALLS" ] || exit 101
`;

/** The units that systemd starts at boot. The list is empty if systemd does not run this host. */
function enabledUnits() {
  if (!existsSync('/run/systemd/system')) return [];
  const links = readdirSync('/etc/systemd/system', { recursive: true });
  return [...new Set(links.filter((path) => dirname(path).endsWith('.wants')).map((path) => basename(path)))];
}

export function installDebianPackages(packages, { run, say }) {
  const env = { DEBIAN_FRONTEND: 'noninteractive', BATON_SETUP_INSTALLS: '1' };
  // A new machine often holds the dpkg lock for its own updates.
  const args = ['install', '-qy', '--no-install-recommends', '-o', 'DPkg::Lock::Timeout=300'];
  const install = (names) => run('apt-get', [...args, ...names], env);
  // If one package source is broken, the others may still be enough.
  run('apt-get', ['update', '-q'], env);

  const enabledBefore = enabledUnits();
  // An existing policy file belongs to the administrator, so it is not overwritten.
  const ownsPolicy = !existsSync(POLICY);
  if (ownsPolicy) writeFileSync(POLICY, POLICY_SCRIPT, { mode: 0o755 });
  try {
    // One unavailable package must not block the others.
    if (!install(packages)) for (const name of packages) install([name]);
  } finally {
    if (ownsPolicy) rmSync(POLICY, { force: true });
  }

  const added = enabledUnits().filter((unit) => !enabledBefore.includes(unit));
  if (added.length === 0) return;
  say(`Disabling the services that these packages enabled: ${added.join(', ')}.`);
  for (const unit of added) run('systemctl', ['disable', '--now', unit]);
}
