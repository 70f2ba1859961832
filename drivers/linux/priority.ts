/** Gives the daemon's threads priority over other programs, so that a busy host does not make a lease end. */
import { readdirSync } from 'node:fs';
import { setPriority } from 'node:os';
import { SCHED, setScheduler } from './socket.js';

/** Above all ordinary threads, below the kernel's own (50). */
const REAL_TIME = 10;
/** Threads that one with it starts do not inherit the priority (sched(7)). */
const SCHED_RESET_ON_FORK = 0x40000000;
/** A share nine times that of an ordinary thread. */
const NICE = -10;

/** SCHED_FIFO for the calling thread. Throws `NodeJS.ErrnoException` without CAP_SYS_NICE. */
export function askForRealTime(): void {
  setScheduler(SCHED.fifo | SCHED_RESET_ON_FORK, REAL_TIME);
}

/** Is it allowed? Tried with the calling thread, which is an ordinary one again then. */
export function mayAskForRealTime(): boolean {
  try {
    askForRealTime();
  } catch {
    return false;
  }
  try {
    setScheduler(SCHED.other, 0);
  } catch {
    // A process that has real-time priority by RLIMIT_RTPRIO alone cannot clear the flag again.
    setScheduler(SCHED.other | SCHED_RESET_ON_FORK, 0);
  }
  return true;
}

/**
 * Gives every thread of this process, and those that it will start, a higher share of the processor: libuv's pool syncs records
 * that messages wait for, the hands add addresses. Neither they nor the gate's thread get real-time priority: a thread
 * that waits for nf_tables while a large firewall is loaded spins in the kernel, and would hold up the engine. Does nothing
 * without CAP_SYS_NICE.
 */
export function raiseProcess(): void {
  for (const task of readdirSync('/proc/self/task')) {
    try {
      setPriority(Number(task), NICE);
    } catch {
      // Not allowed, or a thread that has just ended.
    }
  }
}
