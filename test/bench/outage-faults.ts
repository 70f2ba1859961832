/** The faults of the `outages` benchmark that the scenario language lacks on a real kernel. */

import { chmodSync, copyFileSync, mkdirSync } from 'node:fs';
import { namespacePids } from '../../drivers/namespaces/power.js';
import { compileProber, NetworkProbeProcess } from '../../drivers/namespaces/prober.js';
import { loadNftRules, runOrThrow, runUnchecked } from '../../drivers/namespaces/shell.js';
import type { OutageSite } from './outage-site.js';
import { TIE_BREAKER } from './tie-breaker.js';

/** Gives alpha's state directory a file system of its own. */
export async function mountStateDisk({ lab }: OutageSite): Promise<void> {
  const [image, folder] = [lab.pathOf('alpha', 'disk'), lab.pathOf('alpha', 'state')];
  mkdirSync(folder);
  await runOrThrow('mkfs.ext4', ['-q', image, '64M']);
  await runOrThrow('mount', ['-o', 'loop', image, folder]);
  chmodSync(folder, 0o700);
}

export async function freezeStateDisk(site: OutageSite): Promise<void> {
  const folder = site.lab.pathOf('alpha', 'state');
  // On any other directory, fsfreeze would stop the host's own file system.
  await runOrThrow('mountpoint', [folder]);
  site.beforeDestroy(() => runUnchecked('fsfreeze', ['--unfreeze', folder]));
  await runOrThrow('fsfreeze', ['--freeze', folder]);
}

/** Holds back every frame that the tie-breaker's host sends. */
export async function delayTieBreaker(site: OutageSite, byMs: number): Promise<void> {
  const { host } = TIE_BREAKER;
  const namespace = site.lab.namespaceOf(host);
  await site.ip(host, 'tuntap add dev late mode tap', 'link set late up');
  await NetworkProbeProcess.start(await compileProber(), namespace, host, ['relay', 'late', 'eth0', `${byMs}-${byMs}`]);
  // The delayed packet passes the same hook again, and is recognized by its DSCP value.
  const chain = 'type filter hook egress device "eth0" priority 0; ip dscp != cs1 ip dscp set cs1 fwd to "late";';
  await loadNftRules(namespace, `table netdev late { chain out { ${chain} }; }\n`);
}

/** Deeply nested JSON of 1 MB is the most expensive to parse. */
const INVALID_MESSAGES = `
const frame = Buffer.from('    ' + '['.repeat(500000) + ']'.repeat(500000));
frame.writeUInt32BE(frame.length - 4);
for (let i = 0; i < 20; i++)
  net.connect(${TIE_BREAKER.port}, '${TIE_BREAKER.address}').on('error', () => {}).resume().write(frame);
setTimeout(() => process.exit(), 8000);`;

export async function sendInvalidMessages({ lab }: OutageSite): Promise<void> {
  await runOrThrow('ip', ['netns', 'exec', lab.namespaceOf('client'), process.execPath, '-e', INVALID_MESSAGES]);
}

/** Gives alpha a Node.js of its own, because the kernel does not page out code that other processes use. */
export async function installPrivateRuntime({ lab, program }: OutageSite): Promise<void> {
  if (program !== 'baton') return;
  const runtime = lab.pathOf('alpha', 'node');
  copyFileSync(process.execPath, runtime);
  await runOrThrow('sync', [runtime]);
  lab.install('alpha', undefined, runtime);
}

/** Calls process_madvise (440) with MADV_PAGEOUT (21) on each read-only file mapping. It fails on locked pages. */
const PAGE_OUT = `
import ctypes, os, sys, time
syscall, areas = ctypes.CDLL(None).syscall, []
for pid in sys.argv[2:]:
    process = os.pidfd_open(int(pid))
    for fields in map(str.split, open(f'/proc/{pid}/maps')):
        start, end = (int(it, 16) for it in fields[0].split('-'))
        if fields[4] != '0' and 'w' not in fields[1]:
            areas.append((process, (ctypes.c_size_t * 2)(start, end - start)))
until = time.monotonic() + float(sys.argv[1])
while time.monotonic() < until:
    for process, area in areas:
        syscall(440, process, area, ctypes.c_size_t(1), 21, 0)
    time.sleep(0.005)`;

/** Keeps evicting the code of alpha's processes from the page cache, as the kernel does when memory is short. */
export async function evictCode({ lab }: OutageSite, forMs: number): Promise<void> {
  const pids = await namespacePids(lab.namespaceOf('alpha'));
  await runOrThrow('python3', ['-c', PAGE_OUT, String(forMs / 1000), ...pids.map(String)]);
}
