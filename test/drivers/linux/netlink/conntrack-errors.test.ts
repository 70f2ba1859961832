/** Tests a listing on a host that tracks connections, but whose kernel answers the request with an error. */

import type * as Fs from 'node:fs';
import { endianness } from 'node:os';
import { expect, it, vi } from 'vitest';
import { isTrackingUnreadable, listTrackedFlows } from '../../../../drivers/linux/netlink/conntrack.js';
import { encodeMessage } from '../../../../drivers/linux/netlink/message.js';

const NLMSG_ERROR = 2;
const ERRNO = { EPERM: 1, EINVAL: 22 };
let errno = 0;

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof Fs>();
  const readFileSync = (...args: Parameters<typeof fs.readFileSync>) =>
    String(args[0]).endsWith('nf_conntrack_count') ? '3\n' : fs.readFileSync(...args);
  return { ...fs, readFileSync };
});
vi.mock('../../../../drivers/linux/netlink/threaded-session.js', () => ({
  withThreadedSession: (_: number, work: (ask: () => Promise<Buffer>) => unknown) => {
    const body = Buffer.alloc(20);
    body[`writeInt32${endianness()}`](-errno);
    return work(() => Promise.resolve(encodeMessage(NLMSG_ERROR, 0, 0, [body])));
  },
}));

it('a kernel without the netlink interface yields no entries, so that sockets are still drained and reset', async () => {
  errno = ERRNO.EINVAL;
  expect([await listTrackedFlows(['10.0.0.1']), isTrackingUnreadable()]).toEqual([[], true]);
});

it('any other error is reported', async () => {
  errno = ERRNO.EPERM;
  await expect(listTrackedFlows(['10.0.0.1'])).rejects.toMatchObject({ code: 'EPERM' });
  expect(isTrackingUnreadable()).toBe(false);
});
