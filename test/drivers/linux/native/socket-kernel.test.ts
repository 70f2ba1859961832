import { openSync, writeFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import { join } from 'node:path';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startNetlinkRequestThread } from '../../../../drivers/linux/native/request-thread.js';
import { AF, assembleBpf, ERRNO, openSocket, packetAddress, SOCK } from '../../../../drivers/linux/native/socket.js';
import { readBatch, readNames } from '../../../../drivers/linux/native/syscalls.js';
import { openTimer } from '../../../../drivers/linux/native/timer.js';
import { encodeLinkByName, RTM_GETLINK } from '../../../../drivers/linux/netlink/link.js';
import { decodeMessages, encodeMessage, NLM_F_REQUEST } from '../../../../drivers/linux/netlink/message.js';
import { createTempDirectory, removeDirectory } from '../../../kit/directory.js';
import { asRoot, Namespace } from '../inside.js';
import type * as cases from '../inside/socket.js';

const module = new URL('../inside/socket.ts', import.meta.url);
type Cases = typeof cases;
type Value<K extends keyof Cases> = Awaited<ReturnType<Extract<Cases[K], (...args: never[]) => unknown>>>;

describe('readBatch', () => {
  it('readBatch rereads each file from its beginning and reports an error code for each failed read', () => {
    const dir = createTempDirectory('socket');
    const write = (name: string, text: string): string => (writeFileSync(join(dir, name), text), join(dir, name));
    const fds = Int32Array.of(openSync(write('a', '12\n'), 'r'), -1, openSync(write('b', '345678'), 'r'));
    const slab = new Uint8Array(12).fill(0x55);
    const lengths = new Int32Array(3);
    expect(readBatch(fds, slab, 4, lengths)).toBe(1);
    expect([...lengths]).toEqual([3, -ERRNO.EBADF, 4]);
    expect(new TextDecoder().decode(slab)).toBe('12\n\0\0\0\0\x003456');
    write('a', '7\n');
    readBatch(fds, slab, 4, lengths);
    expect(new TextDecoder().decode(slab.subarray(0, 4))).toBe('7\n\0\0');
    removeDirectory(dir);
  });

  it.each([
    [new Uint8Array(7), 4, new Int32Array(2)],
    [new Uint8Array(8), 0, new Int32Array(2)],
    [new Uint8Array(8), 4, new Int32Array(1)],
  ])('readBatch rejects buffers that are too small', (slab, slot, lengths) => {
    expect(() => readBatch(Int32Array.of(1, 2), slab, slot, lengths)).toThrow(/EINVAL/);
  });
});

it('a native polling tick with no changes to report does not block timers, immediates or the thread pool', async () => {
  const timer = openTimer();
  const due = new Float64Array(1);
  timer.watch(Int32Array.of(-1), new Uint8Array(16), 16, 1, 1e9);
  timer.start(() => undefined);
  timer.setBeat(5, due);
  const [first = 0] = due;
  for (let round = 0; round < 5; round++) await Promise.all([sleep(20), turn(), stat('.')]);
  timer.close();
  expect(due[0]).toBeGreaterThan(first + 50);
});

it('the native netlink request thread accepts one request at a time and delivers its reply asynchronously', async () => {
  const socket = openSocket(AF.netlink, SOCK.raw, 0);
  const answers: (Buffer | number)[] = [];
  const thread = startNetlinkRequestThread(socket, 'requests', (answer) => answers.push(answer));
  const request = encodeMessage(RTM_GETLINK, NLM_F_REQUEST, 7, encodeLinkByName('lo'));
  thread.ask(request);
  expect(() => thread.ask(request)).toThrow(/EBUSY/);
  await expect.poll(() => answers.length).toBe(1);
  expect(decodeMessages(answers[0] as Buffer).map(({ sequence }) => sequence)).toEqual([7]);
  // This request is larger than the socket's buffer.
  thread.ask(new Uint8Array(64 << 20));
  await expect.poll(() => answers[1]).toBe(-ERRNO.EMSGSIZE);
  thread.ask(request);
  thread.close();
  thread.close();
  expect(() => thread.ask(request)).toThrow(/EBADF/);
  await sleep(20);
  expect(answers).toHaveLength(2);
  socket.close();
  expect(() => startNetlinkRequestThread(socket, 'requests', () => undefined)).toThrow(/EBADF/);
});

it('readNames resolves ifindexes to NIC names, and leaves unknown ones empty', () => {
  const slab = new Uint8Array(48).fill(1);
  readNames(Int32Array.of(1, 999_999, 0), slab);
  expect(new TextDecoder().decode(slab)).toBe('lo'.padEnd(48, '\0'));
});

it("struct sockaddr_ll and struct sock_filter are encoded in the kernel's layout (little-endian host)", () => {
  expect(Buffer.from(packetAddress(258, 0x88b5)).toString('hex')).toBe('110088b502010000' + '00'.repeat(12));
  expect(Buffer.from(assembleBpf([[0x28, 1, 2, 12]])).toString('hex')).toBe('280001020c000000');
});

describe.skipIf(!asRoot)('native socket in a namespace (needs root)', () => {
  let ns: Namespace;
  beforeAll(() => {
    ns = new Namespace('sock', 'a');
    ns.ip('link add eth0 type veth peer name eth1');
    for (const nic of ['eth0', 'eth1']) {
      ns.run('sysctl', '-qw', `net.ipv6.conf.${nic}.disable_ipv6=1`);
      ns.ip(`link set ${nic} up`);
    }
  });
  afterAll(() => ns.remove());

  const call = <K extends keyof Cases>(name: K, ...args: unknown[]): Promise<Value<K>> =>
    ns.call<Value<K>>(module, name, ...args);

  it('a native socket sends 100 frames in one batch and receives them in order with their senders, at most 16 per event loop turn', async () => {
    const { sent, numbers, batches, last, eth1 } = await call('batch', 100);
    expect(sent).toBe(100);
    expect(numbers).toEqual(Array.from({ length: 101 }, (_, i) => i));
    expect(Math.max(...batches)).toBeLessThanOrEqual(16);
    expect(last).toEqual({ ifindex: eth1, type: 1, length: 300, cut: true });
  });

  it('a native socket keeps receiving after ENETDOWN', async () => {
    const { errors, frames, whileDown } = await call('survivesDown');
    expect(errors).toEqual([-ERRNO.ENETDOWN]);
    expect(whileDown).toBe(-ERRNO.ENETDOWN);
    expect(frames).toBeGreaterThan(0);
  });

  it('a netlink socket keeps receiving after ENOBUFS, and messages from the kernel have port ID 0', async () => {
    const { errors, heardLater, portIds } = await call('survivesOverrun');
    expect(errors).toContain(-ERRNO.ENOBUFS);
    expect(heardLater).toBe(true);
    expect(portIds).toEqual([0]);
  });

  it('a blocking receive waits for a reply, but no longer than its timeout', async () => {
    const got = await call('blockingReceive');
    expect(got).toMatchObject({ quiet: 0, sent: 32, portId: 0, family: 16, empty: -ERRNO.EAGAIN });
    expect(got.answered).toBeGreaterThan(0);
    expect(got.bytes).toBeGreaterThan(100);
  });

  it("the addon loads in several threads at once, and a thread's descriptors are closed when it exits", async () => {
    const { ends, left } = await call('threads', 3);
    expect(ends).toEqual(Array.from({ length: 3 }, () => 'ended'));
    expect(left).toBe(0);
  });

  it('the native timer fires at the requested time, fires immediately if that time has passed, and never fires when disarmed', async () => {
    const { ahead, past, disarmed } = await call('timer');
    expect(ahead).toBeGreaterThanOrEqual(0);
    expect(past).toBe(true);
    expect(disarmed).toBe(null);
  });

  it('a native socket error names the error code and the system call that failed', async () => {
    const got = await call('errors');
    expect(got.family).toEqual({ code: 'EAFNOSUPPORT', syscall: 'socket', errno: -97 });
    expect(got.bind).toEqual({ code: 'ENODEV', syscall: 'bind', errno: -19 });
    expect(got.option).toEqual({ code: 'ENODEV', syscall: 'setsockopt', errno: -19 });
    expect(got.closed).toEqual({ code: 'EBADF', syscall: 'send', errno: -9 });
    expect(got.unattached).toEqual({ code: 'EINVAL', syscall: 'poll', errno: -22 });
    expect(got.span).toEqual({ code: 'EINVAL', syscall: 'sendmmsg', errno: -22 });
    expect(got.device).toBe('eth0');
    expect(got.unattachedReceive).toBe(-ERRNO.EINVAL);
  });
});
