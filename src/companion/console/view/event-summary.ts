/** Turns an event into a sentence and a color for the web console. */

import { hasTrait, isEventUsedFor } from '../../../core/event-catalog.js';
import { isCriticalAlarmCode } from '../../../render/alarm/catalog.js';
import type { NodeLogEntry } from '../../../render/charts/node-history.js';
import { isClusterWideAlarm } from '../../../render/diagnosis/alarm-findings.js';
import { eventSentence } from '../../../render/events/sentence.js';
import { nicStateLabel } from '../../../render/events/states.js';
import { UNKNOWN_STATE, type DisplayState } from '../snapshot.js';

export interface EventSummary extends DisplayState {
  /** Whether the event is an intermediate step, which is shown only on request. */
  isMinor: boolean;
}

/**
 * Returns the sentence and color for an event. A fault of an interface or a node is only a warning, because the package
 * gets its own red event if clients were affected.
 */
export function summarizeEvent(line: NodeLogEntry): EventSummary {
  const { event, node, net = '', nic = '', package: name = '', from = '', to = '' } = line;
  const text = typeof line.evidence?.['text'] === 'string' ? line.evidence['text'] : null;
  const summary = (tone: DisplayState['tone'], sentence: string, isMinor = false): EventSummary => ({
    tone,
    text: sentence,
    isMinor,
  });
  const where = isClusterWideAlarm(line.cause) ? '' : ` on ${node}`;
  const plain = eventSentence(line);
  const isSevere = hasTrait(line, 'severe');
  switch (event) {
    case 'node-started':
    case 'state-lost':
      return summary('quiet', plain);
    case 'stalled':
      // This event is minor, because any consequence of the delay, such as a lost lease, gets its own event.
      return summary('warn', withNode(plain, node), true);
    case 'formed':
      return summary('good', plain);
    case 'nic-health': {
      // A lossy interface misses poll frames all the time, and its alarm is the event that matters.
      const isRoutine =
        to === 'up unproven' ||
        (to === 'up lossy' && from === 'suspect missed') ||
        (to === 'up' && [UNKNOWN_STATE, 'up unproven', 'suspect missed'].includes(from));
      const sentence = `Interface ${nic} on ${node} is ${nicStateLabel(to)}`;
      return summary(to === 'up' ? 'good' : 'warn', sentence, isRoutine || to.startsWith('suspect'));
    }
    case 'switch-done':
      return summary('good', `Node ${node} moved its addresses on network ${net} from ${from} to ${to}`);
    case 'peer-health':
      return summary(
        to === 'alive' ? 'good' : 'warn',
        plain,
        to === 'suspect' || (from === 'suspect' && to === 'alive'),
      );
    case 'path':
      // This event is minor, because a heartbeat path that stays down raises an alarm.
      return summary(to === 'up' ? 'good' : 'warn', plain, true);
    case 'coordinator':
      return summary(to === '' ? 'warn' : 'quiet', plain);
    case 'lease':
      return summary(to === 'valid' ? 'good' : 'warn', plain, to === 'valid');
    case 'package':
      if (to === UNKNOWN_STATE) {
        return summary('bad', `Package ${name} was running on ${node}, which is no longer online`);
      }
      return summary(
        to === 'running' ? 'good' : /failed|unclean/.test(to) ? 'bad' : 'quiet',
        plain,
        /starting|halting/.test(to),
      );
    case 'check':
      return summary(to === 'fails' ? 'warn' : 'good', plain);
    case 'program':
      return summary(isSevere ? 'bad' : 'quiet', plain, !isSevere);
    case 'service':
      // Always show the recovery, or the last visible event for the package would say that it is down.
      if (from === 'down' && to === 'served') return summary('good', plain);
      return summary(isSevere ? 'bad' : 'quiet', plain, !isSevere);
    case 'alarm-raised':
      return summary(isCriticalAlarmCode(line.cause) ? 'bad' : 'warn', `Alarm${where}: ${text ?? line.cause}`);
    case 'alarm-cleared':
      return summary(
        'good',
        `Alarm${where} resolved. It was: ${(line.evidence?.['statement'] as string | undefined) ?? text ?? line.cause}`,
      );
    case 'operator': {
      // The coordinator logs the node on which each admin command was issued. For a lock or unlock command that entry
      // is minor, because every node also shows a separate event for the lock.
      const isLock = line.cause.endsWith('lock');
      if (typeof line.evidence?.['asked'] === 'string') return summary('quiet', plain, isLock);
      return summary('quiet', isLock && text !== null ? text : withNode(plain, node));
    }
    case 'console':
      return summarizeAdminAction(line, text);
    default:
      return summary(isSevere ? 'bad' : 'quiet', withNode(plain, node), !isSevere && !isEventUsedFor(event, 'console'));
  }
}

/** The list mixes the events of all nodes, so each sentence has to say which node it is from. */
function withNode(sentence: string, node: string): string {
  return sentence.includes(` ${node}`) ? sentence : `On ${node}: ${sentence}`;
}

function summarizeAdminAction(
  { node, cause, to: step, evidence = {} }: NodeLogEntry,
  answer: string | null,
): EventSummary {
  const [by, name, to] = [evidence['by'], evidence['name'], evidence['to']].map((it) =>
    typeof it === 'string' ? it : '',
  );
  const action = `"${cause.split('-').at(-1)} ${name}${to ? ` to ${to}` : ''}"`;
  if (step === 'asked') return { tone: 'quiet', text: `${by} requested ${action} on ${node}`, isMinor: false };
  const isDone = step === 'done';
  return {
    tone: isDone ? 'good' : 'bad',
    text: `The request ${action} by ${by} ${isDone ? 'succeeded' : `failed: ${answer?.split('\n')[0]}`}`,
    isMinor: false,
  };
}
