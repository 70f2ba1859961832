/**
 * Formats what `baton status` shows about the active configuration, edits that have not been applied, and nodes that
 * run another version of baton.
 */
import type { DaemonStatus } from '../../client/document.js';
import type { RevisionOrigin } from '../../core/configured/revision.js';
import type { ConfigRevisionStatus } from '../../core/status.js';
import type { Colorizer } from '../../render/text/colors.js';
import { formatTimeSpan } from '../../render/text/words.js';

export function revisionOriginText({ by, cause, why }: Partial<RevisionOrigin>): string {
  if (cause === undefined) return 'received from the other nodes';
  if (cause === 'went-back') return `a rollback to the previous configuration (${why})`;
  return cause === 'applied' ? `applied on ${by}` : `loaded from the file on ${by} at startup`;
}

export function configStatusText(daemon: DaemonStatus, paint: Colorizer): string[] {
  const { file, now } = daemon.status;
  const lines = [...(file ? [revisionText(file, now, paint)] : []), ...diskText(daemon), ...versionsText(daemon)];
  return lines.map((line, i) => (file && i === 0 ? line : paint.warn(line)));
}

function revisionText(file: ConfigRevisionStatus, now: number, paint: Colorizer): string {
  const { number, departs, state, backAt, missing } = file;
  if (missing !== undefined)
    return paint.warn(`This node serves with an older configuration file than revision ${missing.number}.`);
  if (departs === 'edited')
    return paint.warn(
      `This node was started with an edited configuration file instead of revision ${number}. To see the changes, run: baton plan`,
    );
  if (departs === 'went-back')
    return paint.warn(
      `This node has rolled back from configuration revision ${number} independently of the other nodes.`,
    );
  const summary = `configuration: revision ${number}, ${revisionOriginText(file)}`;
  const left = formatTimeSpan(Math.max(0, (backAt ?? now) - now));
  if (state === 'unconfirmed')
    return paint.warn(`${summary}; it will roll back in ${left} unless you run: baton apply --keep`);
  return state === 'trial' ? paint.warn(`${summary}; the probation period ends in ${left}`) : paint.dim(summary);
}

function diskText({ diskFile }: DaemonStatus): string[] {
  if (diskFile?.state !== 'edited') return [];
  const older = diskFile.isOfOlder ? ' before the active revision arrived' : '';
  return [
    `The configuration file on this node was edited${older}, and the changes have not been applied. To see them, run: baton plan`,
  ];
}

function versionsText({ version, status }: DaemonStatus): string[] {
  const own = version.replace(/[-+].*/, '');
  const packagesNote = (node: string): string =>
    status.packages.some((pkg) => pkg.node === node) ? ', and its packages stay there meanwhile' : '';
  return status.peers.flatMap(({ node, version: its = own, isRestarting }) => [
    ...(isRestarting ? [`batond is restarting on ${node}${packagesNote(node)}.`] : []),
    ...(its === own ? [] : [`${node} runs baton ${its}, but this node runs ${version}.`]),
  ]);
}
