/** Tests a NIC whose carrier changes the kernel reports at most once per second, as it does for every physical NIC. */

import { setTimeout as sleep } from 'node:timers/promises';
import { assertThat, type VmCase, type VmFixture } from './case.js';
import { GuestDaemon } from './guest-daemon.js';
import type { VirtualMachine } from './machine.js';
import { VmNetwork } from './segment.js';
import { SLOW_GUEST_TIMING } from './timing.js';

const EVENTS = '/tmp/events.log';
/**
 * The time limit, measured from the QEMU monitor command. `carrierPoll` is 20 ms; the rest allows for an emulated
 * processor on a busy machine.
 */
const KNOWN_WITHIN_MS = 1000;
/** The tolerance for comparing two clocks over a serial line. */
const CLOCKS_MS = 100;
const LAST_EVENT_MS = 4000;

/** The last carrier loss follows the preceding recovery so closely that the kernel delays its event. */
const LINK_CHANGES = [
  { up: false, waitMs: 2000 },
  { up: true, waitMs: 2000 },
  { up: false, waitMs: 400 },
  { up: true, waitMs: 300 },
  { up: false, waitMs: LAST_EVENT_MS },
];

/** Returns the offset to add to a host time to get the guest's time, taken from the fastest of several round trips. */
async function offsetMs(machine: VirtualMachine): Promise<number> {
  let best = { tookMs: Infinity, offset: 0 };
  for (let i = 0; i < 8; i++) {
    const asked = Date.now();
    const guest = Number(await machine.runOrThrow('echo $EPOCHREALTIME')) * 1000;
    const tookMs = Date.now() - asked;
    if (tookMs < best.tookMs) best = { tookMs, offset: guest - asked - tookMs / 2 };
  }
  return best.offset;
}

/** Returns the times at which `ip monitor` received a carrier loss event. */
async function carrierLossEvents(machine: VirtualMachine): Promise<number[]> {
  const lines = (await machine.runOrThrow(`cat ${EVENTS}`)).split('\n');
  return lines.flatMap((line) => {
    const at = /^\[(\S+)\]/.exec(line)?.[1];
    return at === undefined || !line.includes('NO-CARRIER') ? [] : [Date.parse(`${at.slice(0, 23)}Z`)];
  });
}

async function run(fixture: VmFixture): Promise<void> {
  const segment = await VmNetwork.build('carrier', ['sw', 'sw']);
  try {
    const machine = await fixture.boot('alpha', { namespace: segment.namespace, cards: VmNetwork.cards(2) });
    await machine.runOrThrow('ip link set eth0 up; ip link set eth1 up');
    const daemon = await GuestDaemon.start(machine, 'alpha', {
      timing: { ...SLOW_GUEST_TIMING, carrierPoll: '20ms' },
      nets: { public: { upDelay: '1s', autoSwitchBack: false } },
      nodes: { alpha: { public: { primary: 'eth0', standby: ['eth1'], address: ['10.77.0.1/24'] } } },
    });
    // The full path is needed because busybox has its own `ip`.
    await machine.runOrThrow(`(setsid /bin/ip -ts -o monitor link dev eth0 > ${EVENTS} 2>&1 &)`);
    const offset = await offsetMs(machine);
    const mark = await daemon.mark();
    const losses: number[] = [];
    for (const { up, waitMs } of LINK_CHANGES) {
      if (!up) losses.push(Date.now() + offset);
      await machine.do('set_link', { name: 'card0', up });
      await sleep(waitMs);
    }
    const healthLines = (await daemon.log(mark)).filter((line) => line.event === 'nic-health' && line.nic === 'eth0');
    const known = healthLines.filter(({ to }) => to === 'down carrier').map(({ time }) => Date.parse(time));
    report(fixture, losses, known, await carrierLossEvents(machine));
  } finally {
    await segment.destroy();
  }
}

function report(
  fixture: VmFixture,
  losses: readonly number[],
  known: readonly number[],
  events: readonly number[],
): void {
  assertThat(known.length === losses.length, `${losses.length} losses, batond knew of ${known.length}`);
  for (const [i, at] of losses.entries()) {
    const event = events.find((moment) => moment >= at - CLOCKS_MS);
    const kernel = event === undefined ? 'none came' : `came after ${(event - at).toFixed(0)} ms`;
    fixture.report(`carrier lost: batond knew after ${(known[i]! - at).toFixed(0)} ms; the kernel's event: ${kernel}`);
  }
  for (const [i, at] of losses.entries()) {
    assertThat(known[i]! - at <= KNOWN_WITHIN_MS, `batond knew only after ${(known[i]! - at).toFixed(0)} ms`);
  }
}

export const CARRIER_CASE: VmCase = {
  name: 'carrier',
  title: 'batond detects a carrier loss even when the kernel delays the link event',
  run,
};
