/** What `status` says of the cluster file in force, of edits that are not, and of nodes with another version of baton. */
import type { DaemonStatus } from '../../client/document.js';
import type { Origin } from '../../revision.js';
import type { FileStatus } from '../../status.js';
import type { Paint } from './paint.js';
import { span } from './words.js';

export function originText({ by, cause, why }: Partial<Origin>): string {
  if (cause === undefined) return 'taken over from the other nodes';
  if (cause === 'went-back') return `the file before once more, for ${why}`;
  return cause === 'applied' ? `applied on ${by}` : `the file that ${by} was started with`;
}

export function fileText(daemon: DaemonStatus, paint: Paint): string[] {
  const { file, now } = daemon.status;
  const lines = [...(file ? [revisionText(file, now, paint)] : []), ...diskText(daemon), ...versionsText(daemon)];
  return lines.map((line, i) => (file && i === 0 ? line : paint.warn(line)));
}

function revisionText(file: FileStatus, now: number, paint: Paint): string {
  const { number, departs, state, backAt } = file;
  if (departs === 'edited')
    return paint.warn(`this node was started with a file edited by hand, not revision ${number}: baton plan`);
  if (departs === 'went-back') return paint.warn(`this node has gone back from revision ${number} by itself`);
  const told = `file: revision ${number}, ${originText(file)}`;
  const left = span(Math.max(0, (backAt ?? now) - now));
  if (state === 'unconfirmed') return paint.warn(`${told}; it goes back in ${left}, unless: baton apply --keep`);
  return state === 'trial' ? paint.warn(`${told}; on trial, ${left} left`) : paint.dim(told);
}

function diskText({ diskFile }: DaemonStatus): string[] {
  if (diskFile?.state !== 'edited') return [];
  const older = diskFile.isOfOlder ? ' before the revision in force came' : '';
  return [`the cluster file of this node was edited${older}, and is not in force: baton plan`];
}

function versionsText({ version, status }: DaemonStatus): string[] {
  const own = version.replace(/[-+].*/, '');
  return status.peers.flatMap(({ node, version: its = own, isRestarting }) => [
    ...(isRestarting ? [`${node} restarts; its packages wait for it`] : []),
    ...(its === own ? [] : [`${node} runs baton ${its}, this node ${version}`]),
  ]);
}
