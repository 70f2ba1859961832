/** An orderly stop: this node wants to be rid of its packages, and waits for it as long as that makes sense. */
import { journal } from '../journal.js';
import type { Ms } from '../input.js';
import * as membership from '../membership/member.js';
import { choose } from './choice.js';
import { gather } from './picture.js';
import { allProgramsMs } from './programs.js';
import type { Context } from './state.js';

const LEAVE_LATEST_MS: Ms = 5000;

export function leave(context: Context): void {
  const { world, state, now, membership: met } = context;
  if (state.leaving !== null) return;
  const names = world.cluster.packages.map(({ name }) => name);
  const placements = membership.document(met)?.placements ?? {};
  const packages = names.filter(
    (name) => placements[name]?.node === world.self.name || world.jobs[name]?.held === true,
  );
  state.leaving = { since: now, packages, mayGo: names.length === 0 };
  membership.leave(world, met);
}

/** Looks whether there is anything left to wait for. */
export function depart(context: Context): void {
  const { state, now } = context;
  const { leaving } = state;
  if (leaving === null || leaving.mayGo) return;
  const late = now - leaving.since >= LEAVE_LATEST_MS + allProgramsMs(context.world.cluster);
  const open = leaving.packages.filter((name) => isOnItsWay(context, name));
  if (open.length > 0 && !late) return;
  leaving.mayGo = true;
  const { jobs } = context.world;
  const kept = Object.keys(jobs).filter((name) => jobs[name]!.held);
  if (kept.length === 0) return;
  journal(context, { event: 'node-stopping', cause: late ? 'too-late' : 'nobody-can-receive', evidence: { kept } });
}

/**
 * Until it runs elsewhere: a coordinator that went as soon as it holds nothing, would leave the new holder without a
 * lease. Nobody moves anything without a coordinator, and a halted or disabled package goes nowhere.
 */
function isOnItsWay(context: Context, name: string): boolean {
  const { world, membership: met, now } = context;
  const document = membership.document(met);
  const candidate = world.cluster.packages.find((one) => one.name === name);
  if (document === null || candidate === undefined || membership.coordinator(met) === null) return false;
  const { orders, placements } = document;
  const node = placements[name]?.node ?? null;
  if (world.jobs[name]?.isUnclean) return false;
  if (candidate.exclusive && node === world.self.name && !isLetGo(context, name)) return true;
  if (node !== null && node !== world.self.name) {
    const there = membership.view(world, met, context.health, now, node);
    if (world.jobs[name]?.held === true) return true;
    const isComing = (there.health === 'alive' || there.health === 'suspect') && there.stores && there.answers;
    if (isComing && there.jobs[name]?.failure === undefined) return there.jobs[name]?.state !== 'running';
    // It died with the package on its way there, or its programs failed: the next one is chosen yet.
  }
  if (orders.clusterHalted || orders.packages[name]?.halted === true) return world.jobs[name]?.held === true;
  if (!(orders.packages[name]?.enabled ?? candidate.enabled)) return false;
  if (candidate.failover === 'manual' || candidate.failover === 'never') return false;
  const others = candidate.nodes.filter((other) => other !== world.self.name);
  const picture = gather(context, document, { since: {}, dueAt: Infinity });
  return choose(picture, orders, placements, candidate, others).node !== null;
}

/** X3: a coordinator waits until the others have that, too. */
function isLetGo({ world, membership: met, now }: Context, name: string): boolean {
  const isCoordinator = membership.coordinator(met) === world.self.name;
  const document = isCoordinator ? membership.changeable(world, met, now) : membership.document(met);
  return document?.placements[name]?.isLetGo === true;
}
