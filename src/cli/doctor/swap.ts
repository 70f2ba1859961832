/** Warns if batond has pages in swap, which its unit can prevent only with the memory controller of cgroup v2. */

import { readFileOrNull } from '../../host/host-files.js';
import type { Diagnosis } from './diagnosis.js';

export function diagnoseSwap(pid: number, read: (path: string) => string | null = readFileOrNull): Diagnosis[] {
  const swappedKib = Number(/^VmSwap:\s*(\d+)/m.exec(read(`/proc/${pid}/status`) ?? '')?.[1] ?? 0);
  if (swappedKib === 0) return [];
  const text = `${swappedKib} KiB of batond's memory are in swap, and waiting for them can cause an outage or a needless failover`;
  const fix = /\bmemory\b/.test(read('/sys/fs/cgroup/cgroup.controllers') ?? '')
    ? 'Set MemorySwapMax=0 in batond.service, or forbid swap for its container, and restart batond.'
    : 'MemorySwapMax=0 needs the memory controller of cgroup v2. Boot with "systemd.unified_cgroup_hierarchy=1 cgroup_enable=memory", or turn swap off.';
  return [{ what: 'swapped-out', severity: 'warning', text, fix }];
}
