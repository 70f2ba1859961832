/** The one list of what must hold: explorer, drills on the simulator, and replays take it from here. */
import type { SimulatorLab } from '../../../drivers/simulator/lab.js';
import { packagesWithPrograms } from '../../package/programs.js';
import { CheckedMove } from './checked-move.js';
import { ConfigGuard } from './config-guard.js';
import { EpochsRise } from './epochs-rise.js';
import { FitTarget } from './fit-target.js';
import { ForeignState } from './foreign-state.js';
import { HitlessRestart } from './hitless-restart.js';
import { InertInput } from './inert-input.js';
import { InquorateDark } from './inquorate-dark.js';
import type { Facts, Invariant } from './invariant.js';
import { LastWord } from './last-word.js';
import { NoFalseMove } from './no-false-move.js';
import { NoFlapping } from './no-flapping.js';
import { OneHolder } from './one-holder.js';
import { OnePort } from './one-port.js';
import { OneUser } from './one-user.js';
import { PlannedMove } from './planned-move.js';
import { ProgramsInOrder } from './programs-in-order.js';
import { RoutesAtRest } from './routes-at-rest.js';
import { RoutesKept } from './routes-kept.js';
import { ScriptsExclusive } from './scripts-exclusive.js';
import { Served } from './served.js';
import { SignOfLife } from './sign-of-life.js';
import { StationaryStays } from './stationary-stays.js';
import { StoredRevision } from './stored-revision.js';
import { StrangerAnswered } from './stranger-answered.js';
import { SwitchInTime } from './switch-in-time.js';
import { Unbroken } from './unbroken.js';

export interface Choice {
  /** S10, where nothing worse than bad weather happens; whoever knows that arms it. */
  mild?: boolean;
  /** The clock of all is a guess: what stands on the order of moments at two nodes cannot be judged (S1, S9, S11). */
  isEstimated?: boolean;
}

export function allInvariants(facts: Facts, { mild = false, isEstimated = false }: Choice): Invariant[] {
  return [
    ...(isEstimated ? [] : [new OneHolder(facts), new LastWord(facts), new ScriptsExclusive(facts)]),
    new StationaryStays(facts),
    new EpochsRise(facts),
    new InertInput(facts),
    new ForeignState(facts),
    new RoutesKept(facts),
    new ConfigGuard(facts),
    new HitlessRestart(facts),
    new FitTarget(facts),
    ...(facts.lab === null ? [] : inMemory(facts, facts.lab)),
    new NoFlapping(facts),
    ...(mild ? [new NoFalseMove(facts)] : []),
  ];
}

/** What needs facts that only the simulator has: wires and disks, ports of switches, calm. */
function inMemory(facts: Facts, lab: SimulatorLab): Invariant[] {
  const hasVoters = facts.cluster.quorum !== 'none' && facts.cluster.packages.length > 0;
  return [
    new InquorateDark(facts, lab),
    ...(facts.cluster.quorum === 'none' ? [new SignOfLife(facts)] : []),
    new OnePort(facts),
    new SwitchInTime(facts, lab),
    new PlannedMove(facts),
    new CheckedMove(facts, lab),
    ...(packagesWithPrograms(facts.cluster).length > 0 ? [new ProgramsInOrder(facts, lab)] : []),
    ...(facts.cluster.packages.some(({ exclusive }) => exclusive) ? [new OneUser(facts, lab)] : []),
    new StrangerAnswered(facts, lab),
    new Served(facts, lab),
    new RoutesAtRest(facts, lab),
    ...(lab.appliesFiles ? [new Unbroken(facts)] : []),
    ...(lab.appliesFiles && hasVoters ? [new StoredRevision(facts)] : []),
  ];
}
