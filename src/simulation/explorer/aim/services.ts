/** What stands behind an address dies, while all networks are well. */
import type { Random } from '../../../../drivers/simulator/random.js';
import { chance, pick, shuffled } from '../dice.js';
import { BLOW_MS, drawGround, schedule, strike, type Aim, type Aimed } from './ground.js';

const PARTS = ['first', 'second', 'third'];

/** On one node after the other, or on all for the same reason; nodes fall silent in between. */
function servicesDie(random: Random): Aimed {
  const check = {
    tcp: 80,
    every: '200ms',
    timeout: '100ms',
    fall: pick(random, [1, 2, 3]),
    rise: pick(random, [1, 2]),
  };
  const packages = { web: { addresses: ['10.77.0.100'], checks: [check] } };
  const drawn = drawGround('services-die', { nodes: 3, packages });
  const apartMs = pick(random, [20, 300, 1500]);
  const blows = shuffled(random, PARTS).map((part, n) =>
    strike(Math.round(BLOW_MS + n * apartMs * random.between(0.5, 1.5)), `service-off ${part} web`, 2000 + 500 * n),
  );
  if (chance(random, 0.4)) {
    const how = pick(random, ['isolate second', 'freeze second', 'kill second', 'delay 100ms']);
    blows.push(strike(Math.round(BLOW_MS + random.between(0, 1500)), how, 1500));
  }
  return { drawn, schedule: schedule(blows, { endsAt: BLOW_MS + 6000 }) };
}

export const SERVICES: Record<string, Aim> = {
  'services-die': {
    tries: 'the service behind an address dies on one node after the other, or on all at once',
    isLater: true,
    draw: servicesDie,
  },
};
