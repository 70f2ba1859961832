/** Bugs in who should run what, and when it may go elsewhere. */
import type { Mutant } from './mutant.js';

export const PACKAGE: readonly Mutant[] = [
  {
    name: 'stale-pass-believed',
    plants: 'a package leaves a failing check for a node that passed at any time, and may fail for the same reason',
    edits: [
      {
        file: 'src/package/checked.ts',
        find: '  return there?.passes === true && there.failure >=',
        replace: '  return there?.passes === true && 0 * there.failure + Infinity >=',
      },
    ],
    caughtBy: ['L6'],
    aim: 'services-die',
    seed: 2,
  },
  {
    name: 'halt-and-start-overlap',
    plants: 'a package is started elsewhere once its holder was told to halt it, done or not',
    edits: [
      {
        file: 'src/membership/proposal.ts',
        find: "if (ordered === 'halt' && hasLetGo(context, post, node, name))",
        replace: "if (ordered === 'halt')",
      },
    ],
    caughtBy: ['S1', 'S9', 'S11'],
    aim: 'moves-with-stops',
    seed: 2,
  },
  {
    name: 'let-go-not-heard',
    plants: 'that a holder let go counts for nothing: only the end of its lease does',
    edits: [
      {
        file: 'src/membership/proposal.ts',
        find: 'return hasCommitted(post, node) && !post.answered',
        replace: 'return false && !post.answered',
      },
    ],
    caughtBy: ['L1', 'L3', 'L4', 'L5'],
    aim: 'plain-moves',
    seed: 3,
  },
  {
    name: 'epoch-kept',
    plants: 'a package that goes to another node keeps its epoch',
    edits: [
      {
        file: 'src/membership/proposal.ts',
        find: '    return { node, epoch, state: ordered, giver: { node: present.node, epoch: present.epoch } };',
        replace:
          '    return { node, epoch: present.epoch, state: ordered, giver: { node: present.node, epoch: present.epoch } };',
      },
    ],
    caughtBy: ['S4'],
    aim: 'plain-moves',
    seed: 1,
  },
  {
    name: 'failback-at-once',
    plants: 'a package goes home the moment that its primary node is there',
    edits: [
      {
        file: 'src/package/better-place.ts',
        find: '  if (!picture.lasts(`home-fit ${candidate.name} ${run}`, 5 * picture.nodeTimeoutMs)) return null;',
        replace: '  picture.lasts(`home-fit ${candidate.name} ${run}`, 5 * picture.nodeTimeoutMs);',
      },
    ],
    caughtBy: ['L6', 'S10'],
    aim: 'home-comes-and-goes',
    seed: 1,
  },
  {
    name: 'wish-outlives-target',
    plants: 'a package waits for the node that an operator chose, dead or not, as long as the request lives',
    edits: [
      {
        file: 'src/package/placement.ts',
        find: ' && failure(picture, name, wish) === null;',
        replace: ' && (failure(picture, name, wish) === null || true);',
      },
      {
        file: 'src/package/task.ts',
        find: '      if (failed !== null) return `',
        replace: "      if (failed === '') return `",
      },
    ],
    caughtBy: ['L1'],
    aim: 'ill-in-a-move',
    seed: 2,
  },
  {
    name: 'dead-holder-keeps-it',
    plants: 'a package of a node that is lost stays there',
    edits: [
      {
        file: 'src/membership/proposal.ts',
        find: '  return now >= Math.max(leaseBound(post, node), silentAt(world, state, post, node));',
        replace: '  return now < 0 * Math.max(leaseBound(post, node), silentAt(world, state, post, node));',
      },
    ],
    caughtBy: ['L1'],
    aim: 'holder-dead',
    seed: 2,
  },
  {
    name: 'disk-of-target-unseen',
    plants: 'a package is moved to a node that says that it can store nothing',
    edits: [
      {
        file: 'src/package/candidate.ts',
        find: '  if (!stores) return ',
        replace: "  if (health === 'alive') return null;\n  if (!stores) return ",
      },
      {
        file: 'src/package/candidate.ts',
        find: '  if (there.isBehind) return ',
        replace: '  if (there.isBehind && !byOperator) return ',
      },
    ],
    caughtBy: ['L6'],
    aim: 'move-to-a-full-disk',
    seed: 4,
  },
  {
    name: 'served-in-fragments',
    plants: 'a holder that loses its lease again and again keeps its packages',
    edits: [
      {
        file: 'src/membership/fitness.ts',
        find: '  return lapses.length === LAPSES && now',
        replace: '  return lapses.length > LAPSES && now',
      },
    ],
    caughtBy: ['L1'],
    aim: 'ill-in-a-move',
    seed: 1,
  },
];
