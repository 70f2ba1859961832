/** What on this host undermines exclusive packages: mounts at boot, and a watchdog that is missing or somebody else's. */
import { realpathSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Package } from '../config/cluster.js';
import { programsOf } from '../package/programs.js';
import { namesIn, readIfAny } from './host-files.js';
import type { ProgramFinding } from './program-finding.js';

interface BootMount {
  device: string;
  folder: string;
  fix: string;
}

export function mountedAtBoot(one: Package, etc = '/etc'): ProgramFinding[] {
  // A reset is no guard for what is mounted again right after it.
  const severity = one.onLeaseLoss === 'reboot' ? 'error' : 'warning';
  return programsOf(one).flatMap(({ mountPoint, ocf }) => {
    if (mountPoint === undefined) return [];
    const own = ocf?.parameters['device'];
    const text = `${mountPoint} of ${one.name} is mounted at boot, too, wherever the package is: two nodes that mount it destroy it`;
    return [...ofFstab(etc), ...ofUnits(etc)]
      .filter(
        ({ device, folder }) => resolve(folder) === resolve(mountPoint) || (own && deviceOf(own) === deviceOf(device)),
      )
      .map(({ fix }): ProgramFinding => ({ severity, text, fix }));
  });
}

function ofFstab(etc: string): BootMount[] {
  return (readIfAny(join(etc, 'fstab')) ?? '').split('\n').flatMap((line, i) => {
    const [device = '', folder, , options = ''] = line
      .trim()
      .split(/\s+/)
      .map((word) => word.replaceAll('\\040', ' '));
    const isByHand = options.split(',').includes('noauto') && !options.includes('x-systemd.automount');
    if (device.startsWith('#') || folder === undefined || isByHand) return [];
    return { device, folder, fix: `remove line ${i + 1} of ${join(etc, 'fstab')}` };
  });
}

function ofUnits(etc: string): BootMount[] {
  const units = join(etc, 'systemd/system');
  const wanted = namesIn(units).filter((name) => /\.(?:wants|requires)$/.test(name));
  return wanted.flatMap((target) =>
    namesIn(join(units, target))
      .filter((unit) => /\.(?:auto)?mount$/.test(unit))
      .map((unit) => {
        const text = readIfAny(join(units, target, unit)) ?? '';
        const [device = '', folder = '/'] = [/^What=(.*)$/m.exec(text)?.[1], /^Where=(.*)$/m.exec(text)?.[1]];
        return { device, folder, fix: `do: systemctl disable ${unit}` };
      }),
  );
}

/** A disk has many names: `UUID=…`, `-U …`, `LABEL=…`, `-L …`, and links in /dev. */
function deviceOf(name: string): string {
  const path = name.replace(/^(?:UUID=|-U *)/, '/dev/disk/by-uuid/').replace(/^(?:LABEL=|-L *)/, '/dev/disk/by-label/');
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

/** It is not opened, for that arms it. */
export function watchdogFindings(device: string, etc = '/etc'): ProgramFinding[] {
  if (!statSync(device, { throwIfNoEntry: false })?.isCharacterDevice())
    return [
      { severity: 'error', text: `there is no watchdog ${device}`, fix: 'load its driver, or: modprobe softdog' },
    ];
  const file = join(etc, 'systemd/system.conf');
  return [file, ...namesIn(`${file}.d`).map((name) => join(`${file}.d`, name))]
    .filter((path) => /^RuntimeWatchdogSec=(?!0$|off$|$)/m.test(readIfAny(path) ?? ''))
    .map((path) => ({
      severity: 'warning',
      text: 'systemd takes a watchdog, and each has one owner',
      fix: `remove RuntimeWatchdogSec from ${path}`,
    }));
}
