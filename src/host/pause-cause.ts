/** Detects why batond could pause on this host for longer than the default `nodeTimeout`. */

import { canUseRealTimeScheduling } from '../../drivers/linux/runtime/priority.js';
import { readFileOrNull } from './host-files.js';

export type PauseCause = 'virtual-machine' | 'no-real-time';

/** Only x86 has a processor flag, so other architectures are recognized by their firmware. */
const SIGNS: Readonly<Record<string, RegExp>> = {
  '/proc/cpuinfo': /^flags\s*:.*\bhypervisor\b/m,
  '/sys/hypervisor/type': /\S/,
  '/sys/class/dmi/id/sys_vendor': /QEMU|VMware|Xen|innotek|Parallels|Amazon EC2|Google|Hetzner/,
  '/sys/class/dmi/id/product_name': /KVM|Virtual|OpenStack/,
  '/proc/device-tree/compatible': /dummy-virt|xenvm|qemu/,
};

export function isVirtualMachine(read: (path: string) => string | null = readFileOrNull): boolean {
  return Object.entries(SIGNS).some(([path, sign]) => sign.test(read(path) ?? ''));
}

export function findPauseCause(): PauseCause | null {
  if (isVirtualMachine()) return 'virtual-machine';
  return canUseRealTimeScheduling() ? null : 'no-real-time';
}
