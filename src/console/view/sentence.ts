/** A line of the journal as a sentence, with its colour. */
import type { Told } from '../../drill/picture/absence.js';
import { healthState, nicState, NOT_KNOWN, type State } from '../sight.js';

export interface Sentence extends State {
  /** A step on the way, which is shown only on request. */
  isMinor: boolean;
}

const GRAVE = /^(?:switch-failed|switch-refused|clash|cabling|stalled|address-conflict|rival)$/;
const NOTABLE = /^(?:fencing|unfencing|file|keys|mended|port|link-locked|link-unlocked|drill|copy|node-stopping)$/;

export function sentenceOf(line: Told): Sentence {
  const { event, node, peer = '', net = '', nic = '', package: name = '', from = '', to = '' } = line;
  const text = typeof line.evidence?.['text'] === 'string' ? line.evidence['text'] : null;
  const say = (tone: State['tone'], words: string, isMinor = false): Sentence => ({ tone, text: words, isMinor });
  switch (event) {
    case 'node-started':
      return say('quiet', `batond has started on ${node}`);
    case 'formed':
      return say('good', 'the cluster has formed');
    case 'state-lost':
      return say('quiet', `${node} begins without a record of the cluster`);
    case 'nic-health': {
      const state = nicState(to);
      const isRoutine =
        to === 'up unproven' || (to === 'up' && [NOT_KNOWN, 'up unproven', 'suspect missed'].includes(from));
      return say(state.tone, `${nic} of ${node} is ${state.text}`, isRoutine || to.startsWith('suspect'));
    }
    case 'switch-done':
      return say('good', `${node} has switched ${net} from ${from} to ${to}`);
    case 'peer-health':
      return say(
        healthState(to).tone,
        `${peer} ${to === 'left' ? 'has' : 'is'} ${to}`,
        to === 'suspect' || (from === 'suspect' && to === 'alive'),
      );
    case 'path':
      // One that stays down raises an alarm.
      return say(to === 'up' ? 'good' : 'warn', `the path to ${peer} over ${net} is ${to}`, true);
    case 'coordinator':
      return to === '' ? say('warn', 'no coordinator is heard') : say('quiet', `${to} coordinates`);
    case 'lease':
      return say(to === 'valid' ? 'good' : 'warn', `the lease of ${node} is ${to}`, to === 'valid');
    case 'package':
      if (to === NOT_KNOWN) return say('bad', `${name} was on ${node}, which is not heard`);
      return say(
        to === 'running' ? 'good' : /failed|unclean/.test(to) ? 'bad' : 'quiet',
        `${name} is ${to} on ${node}`,
        /starting|halting/.test(to),
      );
    case 'check':
      return say(to === 'fails' ? 'bad' : 'good', `the check of ${name} ${to} on ${node}`);
    case 'program':
      return say(to === 'failed' ? 'bad' : 'quiet', plainly(line), to !== 'failed');
    case 'alarm-raised':
      return say('bad', `Alarm: ${text ?? line.cause}`);
    case 'alarm-cleared':
      return say('good', `Alarm is over: ${text ?? line.cause}`);
    case 'operator': {
      // The coordinator notes where each order was given. A lock has a line of its own, on every node.
      const asked = line.evidence?.['asked'];
      if (typeof asked !== 'string') return say('quiet', text ?? plainly(line));
      return say('quiet', `Asked on ${asked}: ${text}`, line.cause.endsWith('lock'));
    }
    case 'console':
      return steered(line, text);
    default: {
      const by = typeof line.evidence?.['by'] === 'string' ? `, by ${line.evidence['by']}` : '';
      const isGrave = GRAVE.test(event) || to === 'failed';
      return say(
        isGrave ? 'bad' : 'quiet',
        plainly(line) + by + (text === null ? '' : `: ${text}`),
        !isGrave && !NOTABLE.test(event),
      );
    }
  }
}

function plainly({ event, package: name, peer, net, nic, address, from, to }: Told): string {
  const subject = [event, name, peer, net, nic, address].filter(Boolean).join(' ');
  return [subject, [from, to].filter(Boolean).join(' → ')].filter(Boolean).join(': ');
}

function steered({ cause, to: step, evidence = {} }: Told, answer: string | null): Sentence {
  const [by, name, to] = [evidence['by'], evidence['name'], evidence['to']].map((it) =>
    typeof it === 'string' ? it : '',
  );
  const deed = `${cause.split('-').at(-1)} ${name}${to ? ` to ${to}` : ''}`;
  if (step === 'asked') return { tone: 'quiet', text: `${by} asks to ${deed}`, isMinor: false };
  const isDone = step === 'done';
  return {
    tone: isDone ? 'good' : 'bad',
    text: isDone ? `Done for ${by}: ${deed}` : `Failed for ${by}: ${deed}: ${answer?.split('\n')[0]}`,
    isMinor: false,
  };
}
