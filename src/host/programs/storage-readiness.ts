/**
 * Finds host settings that undermine exclusive packages: file systems that are mounted at boot, and a watchdog that is
 * missing, unsuitable or in use.
 */

import { realpathSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { runToolSync } from '../../../drivers/host-tool.js';
import { findWatchdogDefect, readWatchdogTraits } from '../../../drivers/linux/watchdog/watchdog-traits.js';
import type { Package } from '../../base/cluster.js';
import { programsInStartOrder } from '../../base/configured/package-programs.js';
import { shellWord } from '../../config/shell-quote.js';
import { detectConfinement } from '../container.js';
import { listDirectoryOrEmpty, readFileOrNull } from '../host-files.js';
import type { ProgramFinding } from './program-finding.js';

interface BootMount {
  device: string;
  folder: string;
  fix: string;
}

export function checkBootMounts(pkg: Package, etc = '/etc'): ProgramFinding[] {
  // Resetting the node does not protect a file system that is mounted again right after the reboot.
  const severity = pkg.onLeaseLoss === 'reboot' ? 'error' : 'warning';
  return programsInStartOrder(pkg).flatMap(({ mountPoint, ocf }) => {
    if (mountPoint === undefined) return [];
    const own = ocf?.parameters['device'];
    const text = `${mountPoint} of package ${pkg.name} is also mounted at boot, even on a standby node, and mounting it on two nodes at once can destroy the file system`;
    return [...fstabMounts(etc), ...mountUnits(etc)]
      .filter(
        ({ device, folder }) =>
          resolve(folder) === resolve(mountPoint) || (own && canonicalDevicePath(own) === canonicalDevicePath(device)),
      )
      .map(({ fix }): ProgramFinding => ({ severity, text, fix }));
  });
}

function fstabMounts(etc: string): BootMount[] {
  return (readFileOrNull(join(etc, 'fstab')) ?? '').split('\n').flatMap((line, i) => {
    const [device = '', folder, , options = ''] = line
      .trim()
      .split(/\s+/)
      .map((word) => word.replaceAll('\\040', ' '));
    const isByHand = options.split(',').includes('noauto') && !options.includes('x-systemd.automount');
    if (device.startsWith('#') || folder === undefined || isByHand) return [];
    return { device, folder, fix: `remove line ${i + 1} of ${join(etc, 'fstab')}` };
  });
}

function mountUnits(etc: string): BootMount[] {
  const units = join(etc, 'systemd/system');
  const wanted = listDirectoryOrEmpty(units).filter((name) => /\.(?:wants|requires)$/.test(name));
  return wanted.flatMap((target) =>
    listDirectoryOrEmpty(join(units, target))
      .filter((unit) => /\.(?:auto)?mount$/.test(unit))
      .map((unit) => {
        const text = readFileOrNull(join(units, target, unit)) ?? '';
        const [device = '', folder = '/'] = [/^What=(.*)$/m.exec(text)?.[1], /^Where=(.*)$/m.exec(text)?.[1]];
        return { device, folder, fix: `run: systemctl disable ${shellWord(unit)}` };
      }),
  );
}

/** Resolves any of a disk's names to its device path: `UUID=…`, `-U …`, `LABEL=…`, `-L …`, or a link in /dev. */
function canonicalDevicePath(name: string): string {
  const path = name.replace(/^(?:UUID=|-U *)/, '/dev/disk/by-uuid/').replace(/^(?:LABEL=|-L *)/, '/dev/disk/by-label/');
  try {
    return realpathSync(path);
  } catch {
    // A logical volume has no device file while it is inactive, as on a standby node.
    const mapped = (_: string, ...names: string[]): string =>
      `/dev/mapper/${names
        .slice(0, 2)
        .map((it) => it.replaceAll('-', '--'))
        .join('-')}`;
    return path.replace(/^\/dev\/(?!mapper\/)([^/]+)\/([^/]+)$/, mapped);
  }
}

/** Checks the watchdog device without opening it, because opening it would arm it. */
export function checkWatchdogDevice(device: string, etc = '/etc'): ProgramFinding[] {
  if (!statSync(device, { throwIfNoEntry: false })?.isCharacterDevice()) {
    return [
      {
        severity: 'error',
        text: `the watchdog device ${device} does not exist`,
        fix:
          detectConfinement() === 'none'
            ? 'load the driver of the hardware watchdog or, for a software watchdog, run: modprobe softdog'
            : "pass the host's watchdog device to the container, and note that it resets the whole host",
      },
    ];
  }
  const kernelLog = (): string => runToolSync('dmesg', []).stdout;
  const defect = findWatchdogDefect(readWatchdogTraits(device, { kernelLog }));
  if (defect) return [{ severity: 'error', text: `the watchdog ${device} ${defect.text}`, fix: defect.fix }];
  const file = join(etc, 'systemd/system.conf');
  return [file, ...listDirectoryOrEmpty(`${file}.d`).map((name) => join(`${file}.d`, name))]
    .filter((path) => /^RuntimeWatchdogSec=(?!0$|off$|$)/m.test(readFileOrNull(path) ?? ''))
    .map((path) => ({
      severity: 'warning',
      text: 'systemd is configured to use a watchdog, and only one process can use each watchdog device',
      fix: `remove RuntimeWatchdogSec from ${path}`,
    }));
}
