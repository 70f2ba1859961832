/** Cards that come up in any order at a boot, or are set down and up: what the kernel drops then, nobody wished away. */
import type { Random } from '../../../../drivers/simulator/random.js';
import type { Aim } from './ground.js';
import { chance, pick } from '../dice.js';
import { withRoutes } from './blindness.js';
import { BLOW_MS, drawGround, schedule, strike, type Aimed } from './ground.js';

/** The network configuration comes with the carrier of the primary: before, between and after the daemon's start and its first switch. */
function bootsInAnyOrder(random: Random): Aimed {
  const net = { upDelay: pick(random, ['500ms', '4s']) };
  const drawn = drawGround('boots-in-any-order', { ...withRoutes(2), nodes: 2, standby: chance(random, 0.8), net });
  const offMs = Math.round(random.between(20, 400));
  const late = (): number => offMs + Math.round(random.between(0, pick(random, [700, 4000])));
  const blows = [
    strike(BLOW_MS, 'manager alpha.eth0', 12_000),
    strike(BLOW_MS + 1, 'cut alpha.eth0', late()),
    strike(BLOW_MS + 3, 'power-off alpha', offMs),
  ];
  if (drawn.switches.length > 1 && chance(random, 0.6)) blows.push(strike(BLOW_MS + 2, 'cut alpha.eth1', late()));
  return { drawn, schedule: schedule(blows, { endsAt: BLOW_MS + 12_500 }) };
}

function setDownAndUp(random: Random): Aimed {
  const drawn = drawGround('set-down-and-up', { ...withRoutes(2), nodes: 2, standby: chance(random, 0.4) });
  const blows = Array.from({ length: pick(random, [1, 1, 2, 3]) }, (_, n) =>
    strike(
      BLOW_MS + n * 1500 + random.between(0, 600),
      'admin-down alpha.eth0',
      Math.round(pick(random, [1, random.between(1, 50), random.between(50, 800)])),
    ),
  );
  return { drawn, schedule: schedule(blows, { endsAt: BLOW_MS + 7000 }) };
}

export const LINKS: Record<string, Aim> = {
  'boots-in-any-order': {
    tries: 'a node boots, and its cards get their carrier and their configuration in any order',
    isLater: true,
    draw: bootsInAnyOrder,
  },
  'set-down-and-up': {
    tries: 'somebody sets a card with many routes down and up',
    isLater: true,
    draw: setDownAndUp,
  },
};
