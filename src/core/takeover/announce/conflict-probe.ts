/**
 * A stranger that has an address of ours and only answers is heard by nobody but those whom it answers: new clients all go to
 * it. So who serves an address asks the net for it now and then, in a way that tells nobody anything (RFC 5227 section 1.1:
 * the probe). Whoever answers is a rival, and is met as one.
 *
 * A question goes out of the NIC that has the address, under that NIC's own MAC: the answer comes to it, whatever MAC the
 * address has.
 */
import { questionFrame } from '../../health/target.js';
import type { Ms } from '../../input.js';
import type { Context } from '../context.js';
import type { FloatingAddress } from '../floating-address.js';
import { nicFor } from '../net-nic.js';
import { netOf } from '../own-nets.js';
import { runningOn } from './refresh.js';

/** For one address, where they are few. */
const ASK_EVERY: Ms = 10_000;
/** Between two questions on one net, however many addresses there are. */
const PAUSE_MIN: Ms = 250;
/** Where announcements are limited, this part of the rate is for these questions. */
const RATE_PART = 1 / 10;

export function seekStrangers(context: Context): void {
  const { world, state, now } = context;
  const seeking = (state.floating.seeking ??= {});
  for (const { net } of world.self.nets) {
    const known = seeking[net];
    if (known !== undefined && known.dueAt > now) continue;
    const running = runningOn(context, net);
    if (running.length === 0) {
      delete seeking[net];
      continue;
    }
    if (known !== undefined) ask(context, net, nextOf(context, running, known.next));
    seeking[net] = { dueAt: now + pauseMs(context, net, running.length), next: (known?.next ?? -1) + 1 };
  }
}

function pauseMs({ world }: Context, net: string, addresses: number): Ms {
  const rate = netOf(world, net)?.announceRate;
  return Math.max(ASK_EVERY / addresses, PAUSE_MIN, rate === undefined ? 0 : 1000 / (rate * RATE_PART));
}

/** They take turns. Of many each comes seldom, so every second question is for one that has a rival: has it gone? */
function nextOf({ state }: Context, running: FloatingAddress[], next: number): FloatingAddress {
  const claimed = running.filter(({ prefix }) => prefix.address in state.floating.rivals);
  if (claimed.length === 0) return running[next % running.length]!;
  const list = next % 2 === 0 ? running : claimed;
  return list[Math.floor(next / 2) % list.length]!;
}

function ask(context: Context, net: string, { prefix }: FloatingAddress): void {
  const nic = nicFor(context, net);
  const seen = nic === null ? undefined : context.world.host[nic];
  if (nic === null || !seen?.carrier) return;
  context.out.push({ kind: 'send-frame', nic, bytes: questionFrame(seen, prefix.family, prefix.address) });
}
