/** Aims at a node that misses one step of a change of the cluster file: the document, its commit, or all of it. */
import type { Random } from '../../../../drivers/simulator/random.js';
import type { Ms } from '../../../input.js';
import type { Blow } from '../blow.js';
import { chance, pick, shuffled } from '../dice.js';
import type { Drawn } from '../topology.js';
import { COORDINATOR } from '../kinds.js';
import { BLOW_MS, PLANNED_MS, TIMING } from './changes.js';
import { drawGround, LONG, schedule, strike, type Aim, type Aimed, type Ground } from './ground.js';

export const MISSED_FILE: Readonly<Record<string, Aim>> = {
  'file-missed': {
    tries:
      'a node hears of a cluster file without its document, proposes one in vain, or finds only the arbiter when it is back',
    isLater: true,
    draw: (random) => pick(random, [wordAlone, wordAlone, lostProposal, backAlone])(random),
  },
};

/** By then a revision has passed its trial. */
const TRIED_MS: Ms = 3500;
/** The document follows the last node's check of the text at once. One that stands still for so long leaves room for a blow before it. */
const CHECKED_MS: Ms = 50;
const UNSENT_MS: Ms = 10;

/** The files `more`, with an address more, and `moved`, where one has gone from the package of `giver` to that of `taker`. */
function withMove(ground: Ground, giver: string, taker: string): Drawn {
  const draw = (web: string[], mail: string[]): Drawn =>
    drawGround('file-missed', {
      ...ground,
      timing: TIMING,
      packages: {
        web: { nodes: [giver, taker], addresses: ['10.77.0.100', ...web] },
        mail: { nodes: [taker, giver], addresses: ['10.77.0.110', ...mail] },
      },
    });
  const drawn = draw(['10.77.0.101'], []);
  const more = draw(['10.77.0.101', '10.77.0.102'], []).scenario.cluster;
  const moved = draw([], ['10.77.0.101']).scenario.cluster;
  return { ...drawn, scenario: { ...drawn.scenario, files: { more, moved } } };
}

function applying(at: Ms, node: string, file: string): Blow[] {
  return [
    { at: at - PLANNED_MS, do: 'command', node, command: `plan ${file}` },
    { at, do: 'command', node, command: `apply ${file}` },
  ];
}

/** Five nodes, so that three commit while both holders still have their leases. The taker hears of that, and is not heard. */
function wordAlone(random: Random): Aimed {
  const [giver, taker, slow] = shuffled(random, ['beta', 'gamma', 'delta', 'epsilon']) as [string, string, string];
  const drawn = withMove({ nodes: 5 }, giver, taker);
  const earlier = chance(random, 0.5) ? applying(BLOW_MS, COORDINATOR, 'more') : [];
  const at = BLOW_MS + (earlier.length > 0 ? TRIED_MS : 0) + random.between(0, 200);
  const blows = [
    ...earlier,
    ...applying(at, COORDINATOR, 'moved'),
    strike(at - 1, `freeze ${slow}`, CHECKED_MS),
    strike(at + UNSENT_MS, `freeze ${giver}`, 1500),
    strike(at + UNSENT_MS, `drop in ${taker}.eth0`, random.between(300, 500)),
    strike(at + UNSENT_MS, `drop out ${taker}.eth0`, random.between(500, 1200)),
  ];
  return { drawn, schedule: schedule(blows) };
}

/** The coordinator is cut off with its proposal, and the others may commit the same text as another revision. */
function lostProposal(random: Random): Aimed {
  const [giver, taker] = shuffled(random, ['alpha', 'beta', 'gamma']) as [string, string];
  const drawn = withMove({ nodes: 3 }, giver, taker);
  const blows = [
    ...applying(BLOW_MS, COORDINATOR, 'moved'),
    strike(BLOW_MS - 1, 'freeze gamma', CHECKED_MS),
    strike(BLOW_MS + UNSENT_MS, `drop out ${COORDINATOR}.eth0`, 3 * CHECKED_MS),
    strike(BLOW_MS + 2 * CHECKED_MS, `isolate ${COORDINATOR}`, random.between(3500, 5000)),
    ...(chance(random, 0.7) ? applying(BLOW_MS + 3000, pick(random, drawn.nodes), 'moved') : []),
  ];
  return { drawn, schedule: schedule(blows, { endsAt: BLOW_MS + 6000 }) };
}

/** The arbiter has the document, and the only node with its text is off. */
function backAlone(random: Random): Aimed {
  const drawn = withMove({ nodes: 2, arbiter: pick(random, ['etcd', 'disk'] as const) }, 'alpha', 'beta');
  const at = BLOW_MS + 3500;
  const goneAt = at + random.between(50, TRIED_MS);
  const blows = [
    strike(BLOW_MS, 'power-off beta', goneAt + 500 - BLOW_MS),
    ...applying(at, 'alpha', 'moved'),
    strike(goneAt, 'power-off alpha', LONG),
  ];
  return { drawn, schedule: schedule(blows, { healsAll: false }) };
}
