/** Tells cheaply whether any TCP connection on the host has opened or closed, so that most listings can be skipped. */

import { openSync, readSync } from 'node:fs';

const text = Buffer.alloc(4096);
let descriptor: number | undefined;

export interface TcpCounters {
  /**
   * A value that changes whenever a connection opens or closes. It consists of ActiveOpens, PassiveOpens, AttemptFails,
   * EstabResets and CurrEstab (RFC 4022).
   */
  changes: string;
  /** The number of established connections (CurrEstab). */
  established: number;
}

/** Returns null if the counters cannot be read. */
export function readTcpCounters(): TcpCounters | null {
  try {
    descriptor ??= openSync('/proc/net/snmp', 'r');
    const length = readSync(descriptor, text, 0, text.length, 0);
    const match = /\nTcp:(?: -?\d+){4}((?: \d+){4} (\d+))/.exec(text.toString('latin1', 0, length));
    return match && { changes: match[1]!, established: Number(match[2]) };
  } catch {
    return null;
  }
}
