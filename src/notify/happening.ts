/** The journal lines that are worth a message. Each of them is written on one node only, or names the node that is to tell it. */
import { moveKindOf } from '../cause.js';
import type { JournalLine } from '../client/document.js';
import { EVENTS, type NotifyEvent } from '../config/notify-events.js';
import type { NodeStatus } from '../status.js';
import type { News } from './message.js';

/** What has to be remembered of earlier lines. */
export interface Past {
  /** How batond was last seen: `stopped` after it said that it stops. Absent: it never ran with `notify`. */
  daemon?: 'running' | 'stopped';
  /** Package → the epoch under which it last ran here. */
  epochs: Record<string, string>;
}

/** The move that follows from these orders is told by the package's new node. */
const MOVES = /^(?:package-(?:move|start)|takeover|surrender)$/;

/** Null: nothing is to be told. Changes `past`. `status` is the newest one, which may be later than the line. */
export function newsOf(line: JournalLine, status: NodeStatus, past: Past): News | null {
  const news = read(line, status, past);
  return news && { ...news, node: news.node ?? line.node, ...(line.package && { package: line.package }) };
}

function read(line: JournalLine, status: NodeStatus, past: Past): News | null {
  const { event, node, cause, to } = line;
  if (event === 'node-started') return started(line, past);
  if (event === 'node-stopping') return stopping(line, status, past);
  if (event === 'package' && to === 'running') return arrived(line, status, past);
  if (event === 'program' && to === 'failed') return died(line, status);
  if (event === 'switch-done' && cause !== 'stop') return switched(line);
  if (event === 'file') return changed(line);
  if (event === 'fencing' && to === 'done' && line.peer !== undefined)
    return { event: 'node-fenced', node: line.peer, text: `${line.peer} has been shut by a fence agent` };
  if (event === 'operator' && line.evidence?.['done'] === true && !MOVES.test(cause))
    return { event, text: `by an operator on ${said(line, 'asked') ?? node}: ${said(line, 'text') ?? cause}` };
  if (event === 'link-locked' || event === 'link-unlocked')
    return { event: 'operator', text: `an operator has ${event.slice('link-'.length)} ${line.nic} of ${node}` };
  if (event === 'console') return to === 'asked' ? null : steered(line);
  // A job may copy something each minute. That is news only as the end of a trouble.
  if (event === 'copy' && cause === 'done' && said(line, 'ends') === undefined) return null;
  if (event === 'drill' || event === 'copy') return noted(line, `${event}-${cause}`);
  return null;
}

function said({ evidence }: JournalLine, key: string): string | undefined {
  const value = evidence?.[key];
  return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;
}

function started({ node }: JournalLine, past: Past): News {
  const hasCrashed = past.daemon === 'running';
  past.daemon = 'running';
  if (!hasCrashed) return { event: 'node-started', text: `batond has started on ${node}` };
  const text = `batond runs on ${node} again. It had ended without being stopped: by a crash, a kill or a loss of power`;
  return { event: 'node-crashed', text };
}

/** The others tell that a node has stopped. The last one has to say so itself. */
function stopping({ node, cause }: JournalLine, { peers }: NodeStatus, past: Past): News | null {
  past.daemon = 'stopped';
  if (cause !== 'stop' || peers.some(({ health }) => health === 'alive')) return null;
  return { event: 'node-stopped', text: `batond stops on ${node}, and no other node of the cluster is heard` };
}

/** The new holder tells of a move: it lives and has a network, which is not sure of the coordinator that decided it. */
function arrived(line: JournalLine, { packages }: NodeStatus, past: Past): News | null {
  const { node, package: name = '', cause } = line;
  const epoch = said(line, 'epoch') ?? '';
  const isKnown = past.epochs[name] === epoch || cause === 'adopted';
  past.epochs[name] = epoch;
  if (isKnown) return null;
  const reason = packages.find((it) => it.name === name && it.epoch === epoch)?.reasons?.at(-1);
  if (reason === undefined) return { event: 'package-moved', text: `${name} has come to ${node}` };
  const { from = node } = reason;
  const why = reason.text === '' ? '' : `: ${reason.text}`;
  if (from === node) return { event: 'package-started', text: `${name} runs on ${node}${why}` };
  return moveKindOf(reason.cause) !== 'failure'
    ? { event: 'package-moved', text: `${name} has moved from ${from} to ${node}${why}` }
    : { event: 'package-failed-over', text: `${name} has failed over from ${from} to ${node}, and runs there${why}` };
}

/** Where it is not started again, the alarm `program-failed` tells of it. */
function died(line: JournalLine, { alarms }: NodeStatus): News | null {
  const { node, package: name } = line;
  const text = said(line, 'text') ?? '';
  if (alarms.some((it) => it.what === 'program-failed' && it.text.startsWith(`${name} `) && it.text.endsWith(text)))
    return null;
  return { event: 'program-died', text: `a program of ${name} has failed on ${node}: ${text}` };
}

function switched({ node, net, from, to, cause }: JournalLine): News {
  const text = `the addresses of net ${net} on ${node} have moved from ${from} to ${to}`;
  if (cause === 'operator') return { event: 'nic-switched', text: `${text}: an operator wants them there` };
  if (cause === 'switch-back') return { event: 'nic-switched', text: `${text}, which works again` };
  return { event: 'nic-failed-over', text: `${text}, because ${from} has failed (${cause})` };
}

/** Each node writes that it takes a revision. The one that the revision came from tells it. */
function changed(line: JournalLine): News | null {
  const { node, to, cause } = line;
  if (to === 'going-back' && cause === 'no-coordinator')
    return { event: 'file-went-back', text: `${node} found no coordinator under the new cluster file, and left it` };
  if (said(line, 'by') !== node) return null;
  const revision = `revision ${said(line, 'number')}`;
  if (cause === 'went-back')
    return { event: 'file-went-back', text: `the cluster file has gone back, as ${revision}: ${said(line, 'why')}` };
  return { event: 'file-applied', text: `another cluster file was applied on ${node}: ${revision}` };
}

/** The page notes an action when it is asked for, and again with what came of it. */
function steered(line: JournalLine): News {
  const by = said(line, 'by');
  const who = by === undefined ? '' : `by ${by} on the page of ${line.node}: `;
  return { event: 'console-action', text: `${who}${said(line, 'text') ?? line.cause}` };
}

/** Of another duty of the companion, which has put it in words. */
function noted(line: JournalLine, event: string): News | null {
  if (!Object.hasOwn(EVENTS, event)) return null;
  return { event: event as NotifyEvent, text: said(line, 'text') ?? `${line.event} on ${line.node}: ${line.cause}` };
}
