/**
 * Determines whether a watchdog device really resets its node after batond hangs or dies. Other nodes rely on that
 * reset when they take over shared storage.
 */

import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** These flags come from linux/watchdog.h. */
const WDIOF_MAGICCLOSE = 0x100;
const WDIOF_ALARMONLY = 0x400;
/** /dev/watchdog (10:130) is a second name for the first watchdog. */
const FIRST_WATCHDOG = '10:130';
const SOFTDOG = 'Software Watchdog';
const MODPROBE_FOLDERS = ['etc/modprobe.d', 'run/modprobe.d', 'usr/lib/modprobe.d', 'lib/modprobe.d'];

/** The capabilities that the driver reports through WDIOC_GETSUPPORT. */
export interface WatchdogSupport {
  options: number;
  identity: string;
}

export interface WatchdogTraits {
  /** The WDIOF flags, or null if they are unknown. */
  options: number | null;
  /** Whether the driver has `nowayout` set, which means that its timer can never be stopped. */
  isNowayout: boolean;
  /** Whether the device is softdog with `soft_noboot`, which logs a message instead of resetting the node. */
  onlyLogs: boolean;
}

export interface WatchdogSources {
  /**
   * The capabilities read from the open device. If this is absent, they are read from sysfs, where older kernels do not
   * show the flags.
   */
  support?: WatchdogSupport;
  /** The output of dmesg, for callers that may read it. */
  kernelLog?: () => string;
  root?: string;
}

/** Returns why the watchdog device cannot be relied on to reset the node, or null if it can. */
export function findWatchdogDefect({
  options,
  isNowayout,
  onlyLogs,
}: WatchdogTraits): { text: string; fix: string } | null {
  if (onlyLogs) {
    return {
      text: 'only logs a message and never resets the node (softdog has soft_noboot)',
      fix: 'remove soft_noboot from the options of softdog, and load the module again',
    };
  }
  if (options === null) return null;
  if (options & WDIOF_ALARMONLY) {
    return {
      text: 'only raises an alarm and never resets the node (WDIOF_ALARMONLY)',
      fix: 'set watchdog.device to another watchdog, or use a fence agent',
    };
  }
  if (options & WDIOF_MAGICCLOSE || isNowayout) return null;
  return {
    text: 'is disarmed when batond dies, so it would not reset the node (no WDIOF_MAGICCLOSE)',
    fix: 'load its driver with nowayout=1, or set watchdog.device to another watchdog',
  };
}

/** Reads a watchdog's traits without opening the device, because opening it would arm it. */
export function readWatchdogTraits(
  device: string,
  { support, kernelLog, root = '/' }: WatchdogSources,
): WatchdogTraits {
  const { rdev } = statSync(device);
  const number = `${(rdev >> 8) & 0xfff}:${rdev & 0xff}`;
  const folder = join(root, number === FIRST_WATCHDOG ? 'sys/class/watchdog/watchdog0' : `sys/dev/char/${number}`);
  const options = read(join(folder, 'options'));
  const identity = support?.identity ?? read(join(folder, 'identity'));
  return {
    options: support?.options ?? (options === '' ? null : Number(options)),
    isNowayout: read(join(folder, 'nowayout')) === '1',
    onlyLogs: identity === SOFTDOG && hasSoftNoboot(root, kernelLog?.() ?? ''),
  };
}

/**
 * Returns whether softdog has `soft_noboot` set. sysfs does not show this parameter, so it is taken from the kernel
 * log, or else from the kernel command line or the modprobe configuration.
 */
function hasSoftNoboot(root: string, kernelLog: string): boolean {
  const lastValue = (text: string, pattern: RegExp): string | undefined => [...text.matchAll(pattern)].at(-1)?.[1];
  const configured = MODPROBE_FOLDERS.flatMap((folder) => configurationsIn(join(root, folder))).join('\n');
  const value =
    lastValue(kernelLog, /softdog: .*\bsoft_noboot=(\d+)/g) ??
    lastValue(read(join(root, 'proc/cmdline')), /\bsoftdog\.soft[_-]noboot=(\d+)/g) ??
    lastValue(configured, /^\s*options\s+softdog\s.*\bsoft[_-]noboot=(\d+)/gm);
  return Number(value ?? 0) !== 0;
}

function configurationsIn(folder: string): string[] {
  try {
    return readdirSync(folder).flatMap((name) => (name.endsWith('.conf') ? read(join(folder, name)) : []));
  } catch {
    return [];
  }
}

function read(path: string): string {
  try {
    return readFileSync(path, 'utf8').trim();
  } catch {
    return '';
  }
}
