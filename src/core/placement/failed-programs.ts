/** What follows for the cluster when a node says that the programs of a package have failed there (rule R6). */
import { compareVersions, showVersion, type Orders } from '../membership/document.js';
import { uncleanText } from '../membership/exclusive.js';
import type { Job } from '../world.js';
import type { Picture } from './state.js';

type Known = Pick<Picture, 'document' | 'nodes'>;

/** What the node says of the present placement. A failure of an earlier one does not count: the package was put there anew. */
export function failureWherePlaced({ document, nodes }: Known, name: string): Job['failure'] {
  const placement = document.placements[name];
  const job = nodes[placement?.node ?? '']?.jobs[name];
  if (job?.failure === undefined || job.epoch === null) return undefined;
  return compareVersions(job.epoch, placement!.epoch) === 0 ? job.failure : undefined;
}

/** Did a program end with exit code 1, and the package is not yet both disabled and halted for that? */
export function mustBeDisabled(picture: Known, name: string): boolean {
  if (failureWherePlaced(picture, name) !== 'everywhere') return false;
  const { placements, orders } = picture.document;
  const { state, epoch } = placements[name]!;
  return state === 'run' || orders.packages[name]?.failedIn !== showVersion(epoch);
}

/** The epoch is noted, so that an operator can enable the package while its node still tells of the failure. */
export function withFailedDisabled(picture: Picture, orders: Orders): Orders {
  const failed = picture.packages.filter(({ name }) => mustBeDisabled(picture, name));
  if (failed.length === 0) return orders;
  const packages = { ...orders.packages };
  for (const { name } of failed) {
    const failedIn = showVersion(picture.document.placements[name]!.epoch);
    packages[name] = { ...packages[name], enabled: false, failedIn };
  }
  return { ...orders, packages };
}

export function isBarred({ nodes }: Pick<Picture, 'nodes'>, name: string, node: string): boolean {
  return nodes[node]?.jobs[name]?.failure === 'here';
}

export function barredText(name: string, node: string): string {
  return `a program of ${name} has failed on ${node}`;
}

export function disabledText({ document }: Known, name: string): string {
  return `a program of ${name} ended with exit code 1 on ${document.placements[name]!.node!}, so it is disabled; when that is mended: baton package enable ${name}`;
}

/** By the document, which outlives the daemon that told of the failure. */
export function isDisabledByFailure(
  { document: { orders, placements } }: Pick<Known, 'document'>,
  name: string,
): boolean {
  const { enabled, failedIn } = orders.packages[name] ?? {};
  return enabled === false && placements[name] !== undefined && failedIn === showVersion(placements[name].epoch);
}

/** In words; null: its node is not heard, or does not say so. */
export function uncleanWherePlaced({ document, nodes }: Known, name: string): string | null {
  const node = document.placements[name]?.node ?? '';
  const { health, jobs } = nodes[node] ?? {};
  return (health === 'alive' || health === 'suspect') && jobs![name]?.isUnclean ? uncleanText(name, node) : null;
}
