/**
 * The process that reads and writes the arbiter disks. It handles one request at a time, exchanged as lines of JSON.
 * While a disk hangs, this process is stuck in the kernel and cannot be killed, but batond can still run and stop. The
 * process holds a lock on this node's block until its write completes, so a later process cannot write before that.
 */

import { readSync, writeSync } from 'node:fs';
import type { DiskRequest } from '../../../src/core/membership/arbiter/arbiter-record.js';
import { setThreadName } from '../../linux/native/syscalls.js';
import { ArbiterDiskSet } from './disks.js';

/** The first line that batond sends to the I/O process. */
export interface DiskProcessInit {
  paths: string[];
  cluster: string;
  node: string;
}

/** Each line that batond sends after the first one. */
export interface DiskProcessRequest {
  question: DiskRequest;
  /** The HMAC keys for the arbiter disks, in hex (see `ArbiterDiskHmacKeys`). */
  keys: string[];
}

function* lines(): Generator<string> {
  const chunk = Buffer.alloc(64 * 1024);
  let rest = Buffer.alloc(0);
  for (;;) {
    const got = readSync(0, chunk, 0, chunk.length, null);
    if (got === 0) return;
    rest = Buffer.concat([rest, chunk.subarray(0, got)]);
    for (let end = rest.indexOf(10); end >= 0; end = rest.indexOf(10)) {
      yield rest.toString('utf8', 0, end);
      rest = rest.subarray(end + 1);
    }
  }
}

function reply(value: unknown): void {
  const line = Buffer.from(`${JSON.stringify(value)}\n`, 'utf8');
  for (let done = 0; done < line.length;) done += writeSync(1, line, done);
}

setThreadName('baton-disk');
// Terminal signals are meant for batond. This process exits when batond does, because its stdin then closes.
process.on('SIGINT', () => undefined);
process.on('SIGHUP', () => undefined);
let disks: ArbiterDiskSet | null = null;
let keys: Buffer[] = [];
for (const line of lines()) {
  const message = JSON.parse(line) as DiskProcessInit | DiskProcessRequest;
  if ('question' in message) {
    keys = message.keys.map((key) => Buffer.from(key, 'hex'));
    reply(disks!.ask(message.question));
  } else {
    const { paths, cluster, node } = message;
    disks = new ArbiterDiskSet(paths, {
      cluster,
      node,
      get keys() {
        return keys;
      },
    });
  }
}
