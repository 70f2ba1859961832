/** The coordinator puts another cluster file into the document, if the cluster can take it now (rules F1, F6). */
import type { Letter } from '../frame/letter.js';
import { nextRevision } from '../membership/cluster-file.js';
import { ARBITER, type AppliedFile, type Document } from '../membership/document.js';
import * as membership from '../membership/member.js';
import { isQuorum } from '../membership/quorum.js';
import { numberOf, type FileChange, type TextId } from '../revision.js';
import { lives, livingPeers, type Context } from './state.js';
import { obtain } from './texts.js';

/** A text says why not. Null: it is proposed, or the asker has to ask again. */
export function hearProposal(context: Context, from: string, letter: Letter & { says: 'propose' }): string | null {
  const { world, state, now, membership: met } = context;
  const document = membership.changeable(world, met, now);
  if (document === null || document.file?.id === letter.id || !isAtRest(document)) return null;
  const number = numberOf(state.known?.revision);
  if (letter.base !== number) return `revision ${number} came from ${document.file?.by ?? 'another node'} meanwhile`;
  const reading = obtain(context, letter.id, from === world.self.name ? [] : [from]);
  if (reading === null) return null;
  const { change, problems } = reading;
  if (change === null || problems.length > 0) return `${world.self.name}: ${problems.join('; ')}`;
  const refusal =
    busyWith(document) ?? obstacle(context, document, change) ?? unfitFor(context, document, change, letter);
  if (refusal !== null) return refusal;
  const trial = {
    nodes: change.nodes.filter((node) => node === world.self.name || met.peers[node]?.health === 'alive'),
    packages: change.packages.filter((name) => isRunning(context, document, name)),
    ...(letter.confirmMs > 0 && { confirmMs: letter.confirmMs }),
  };
  propose(context, document, letter.id, change, { by: from, cause: 'applied', trial });
  return null;
}

/** As `hearProposal`. */
export function hearKeep(context: Context, { number }: Letter & { says: 'keep' }): string | null {
  const { world, now, out, membership: met } = context;
  const document = membership.changeable(world, met, now);
  if (document?.file?.number !== number || document.file.trial?.confirmMs === undefined) return null;
  const { nodes, packages } = document.file.trial;
  const file = { ...document.file, trial: { nodes, packages } };
  membership.proposeDocument(world, met, now, { ...document, file }, 'file-keep', out);
  return null;
}

/** Leases of both files may run under it, so it has the longer T(L). */
export function propose(
  context: Context,
  document: Document,
  id: TextId,
  change: FileChange,
  how: Pick<AppliedFile, 'by' | 'cause' | 'why' | 'trial'>,
): void {
  const { world, state, now, out, membership: met } = context;
  const revision = nextRevision(document, state.known?.revision, id);
  const before = { digest: document.digest, id: state.file.id };
  const file: AppliedFile = { ...revision, before, barred: change.barred, ...how };
  const overMs = Math.max(membership.grantedOverMs(world, document), change.overMs);
  membership.proposeDocument(world, met, now, { ...document, digest: change.digest, overMs, file }, how.cause, out);
}

/** Is nothing under way that ends by itself in a moment? */
export function isAtRest({ voters, placements, file }: Document): boolean {
  if (voters.previous !== undefined || Object.values(placements).some(({ giver }) => giver !== undefined)) return false;
  return file?.before === undefined || (file.trial !== undefined && file.barred === undefined);
}

/** F6: one file at a time. */
function busyWith({ file }: Document): string | null {
  if (file?.trial === undefined) return null;
  return `revision ${file.number} is on trial${file.trial.confirmMs ? ' until it is confirmed: baton apply --keep' : ''}`;
}

/** What makes it unsafe to go to that file now, forth or back; null: nothing. */
export function obstacle(context: Context, document: Document, change: FileChange): string | null {
  const { orders, restarts, fences, placements } = document;
  if (orders.kept !== undefined) return 'the cluster is in maintenance; end that first: baton cluster run';
  if (restarts !== undefined) return `${Object.keys(restarts).join(', ')} restarts; try again in a moment`;
  const shut = Object.keys({ ...fences, ...context.membership.fencing.nodes }).filter(
    (node) => change.nodes.includes(node) && (fences?.[node] !== undefined || !lives(context, node)),
  );
  if (change.hasOtherAgents && shut.length > 0)
    return `the fence agents cannot change while they keep ${shut.join(', ')} shut`;
  for (const [name, { node, isLetGo }] of Object.entries(placements)) {
    const isExclusive = context.world.cluster.packages.some((one) => one.name === name && one.exclusive);
    if (node === null || isLetGo || !isExclusive) continue;
    if (change.halts.includes(name) || !change.nodes.includes(node))
      return `${name} is exclusive, and has to be halted for this change: baton package halt ${name}`;
  }
  return null;
}

/** What would cost clients more than the operator was told; null: nothing. */
function unfitFor(
  context: Context,
  document: Document,
  change: FileChange,
  { cold, checked }: Letter & { says: 'propose' },
): string | null {
  const { world, membership: met } = context;
  if (livingPeers(context).length + 1 > checked)
    return `${world.self.name} coordinates, and hears a node that has not read the file; try again, or apply it there`;
  if (change.cold.length > 0) {
    if (!cold) return `all daemons have to restart for ${change.cold.join(', ')}: baton apply --cold`;
    const away = world.cluster.nodes.filter(({ name }) => change.nodes.includes(name) && !lives(context, name));
    if (away.length > 0) return `${away.map(({ name }) => name).join(', ')} is away, and could not follow afterwards`;
  }
  for (const [name, { node, state }] of Object.entries(document.placements))
    if (
      node !== null &&
      state === 'run' &&
      !change.nodes.includes(node) &&
      lives(context, node) &&
      change.packages.includes(name)
    )
      return `${name} runs on ${node}, which leaves the cluster: baton package move ${name}`;
  const stays = (voter: string): boolean => {
    const name = voter.slice(0, voter.lastIndexOf('/'));
    if (name === ARBITER) return !change.hasOtherArbiter && met.arbiter?.missed === 0;
    return change.nodes.includes(name) && lives(context, name);
  };
  if (met.kind === 'solo' || isQuorum(document.voters, stays)) return null;
  return 'the voters that live and stay in the file are no majority of the present ones: change one voter at a time';
}

/** Where the document has placed it, as that node says. */
export function isRunning({ world, now, health, membership: met }: Context, document: Document, name: string): boolean {
  const { node = null, state } = document.placements[name] ?? {};
  if (node === null || state !== 'run') return false;
  const holder = membership.view(world, met, health, now, node);
  return holder.health === 'alive' && holder.jobs[name]?.state === 'running';
}
