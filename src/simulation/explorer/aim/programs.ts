/** Programs are started and halted while things go wrong with them, their daemon, and their node. */
import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../input.js';
import type { Blow } from '../blow.js';
import { pick, spanOf } from '../dice.js';
import { drawPrograms, drawTrouble } from '../programs.js';
import type { Drawn } from '../topology.js';
import { BLOW_MS, drawGround, LONG, schedule, strike, type Aim, type Aimed } from './ground.js';

const NODES = ['alpha', 'beta', 'gamma'];
const ADDRESS = '10.77.0.100';
/** Longer than three programs can take for a move, and than leases of the start last. */
const CALM_MS: Ms = 24_000;

const move = (at: Ms): Blow => ({ at, do: 'command', node: 'awake', command: 'package move web' });
const programs = (random: Random): Record<string, unknown> =>
  drawPrograms(random, 'web', [{ address: ADDRESS, net: 'public' }]);

function groundOf(name: string, random: Random, more = {}): Drawn {
  return drawGround(name, { nodes: 3, packages: { web: { addresses: [ADDRESS], ...programs(random) } }, ...more });
}

function inAMove(random: Random): Aimed {
  const drawn = groundOf('programs-in-a-move', random);
  const blows = NODES.map((node) => strike(BLOW_MS, drawTrouble(random, `${node} web`), 5000));
  for (const at of [BLOW_MS + 100, BLOW_MS + 3000]) {
    const how = pick(random, ['kill', 'kill', 'isolate', 'freeze', 'stop', 'power-off', 'keeper-kill']);
    const lastsMs = how === 'keeper-kill' ? null : spanOf(random, [10, 4000]);
    blows.push(move(at), strike(at + spanOf(random, [5, 1500]), `${how} ${pick(random, NODES.slice(0, 2))}`, lastsMs));
  }
  return { drawn, schedule: schedule(blows) };
}

function calledOff(random: Random): Aimed {
  const drawn = groundOf('start-called-off', random);
  const blows = [strike(BLOW_MS, 'program-slow beta web start 170ms', 3000), move(BLOW_MS)];
  const at = BLOW_MS + spanOf(random, [60, 500]);
  blows.push(
    strike(at, pick(random, ['stop beta', 'stop beta', 'isolate beta', 'kill beta']), spanOf(random, [10, 3000])),
  );
  return { drawn, schedule: schedule(blows) };
}

function dying(random: Random): Aimed {
  const drawn = groundOf('programs-die', random);
  const apartMs = spanOf(random, [100, 1000]);
  const blows = Array.from({ length: 8 }, (_, n) =>
    strike(BLOW_MS + n * apartMs, pick(random, ['program-die holder web 1', 'program-die holder web 2'])),
  );
  blows.push(strike(BLOW_MS + spanOf(random, [10, 6000]), 'restart holder'));
  return { drawn, schedule: schedule(blows) };
}

function cutOff(random: Random): Aimed {
  const drawn = groundOf('halt-hangs', random);
  const blows = [strike(BLOW_MS, 'program-hang alpha web halt', LONG), move(BLOW_MS + spanOf(random, [1, 400]))];
  blows.push(strike(BLOW_MS + 200, `${pick(random, ['isolate', 'freeze'])} alpha`, spanOf(random, [900, 4000])));
  return { drawn, schedule: schedule(blows, { endsAt: BLOW_MS + 5000 }) };
}

function inPeace(random: Random): Aimed {
  const drawn = groundOf('programs-in-peace', random, { timing: 'default' });
  return { drawn, schedule: schedule([move(CALM_MS), strike(CALM_MS + 1000, 'restart holder')]) };
}

export const PROGRAMS: Record<string, Aim> = {
  'programs-in-a-move': {
    tries: 'commands fail, hang or are slow in a move, and a daemon, keeper or node goes in the middle of it',
    isLater: true,
    draw: inAMove,
  },
  'start-called-off': {
    tries: 'a node has to give a package up while its programs start',
    isLater: true,
    draw: calledOff,
  },
  'programs-die': { tries: 'programs die again and again, wherever they run', isLater: true, draw: dying },
  'halt-hangs': { tries: 'a holder whose halt hangs is cut off, and comes back', isLater: true, draw: cutOff },
  'programs-in-peace': {
    tries: 'programs move and their daemon restarts, and nothing else',
    isLater: true,
    draw: inPeace,
  },
};
