/** A line of the journal as a sentence, with its colour. */
import { isGrave } from '../../cli/output/events-text.js';
import type { Told } from '../../drill/picture/absence.js';
import { healthState, isClusterWide, nicState, NOT_KNOWN, type State } from '../sight.js';

export interface Sentence extends State {
  /** A step on the way, which is shown only on request. */
  isMinor: boolean;
}

const NOTABLE = /^(?:fencing|unfencing|file|keys|mended|port|link-locked|link-unlocked|drill|copy|node-stopping)$/;

export function sentenceOf(line: Told): Sentence {
  const { event, node, peer = '', net = '', nic = '', package: name = '', from = '', to = '' } = line;
  const text = typeof line.evidence?.['text'] === 'string' ? line.evidence['text'] : null;
  const say = (tone: State['tone'], words: string, isMinor = false): Sentence => ({ tone, text: words, isMinor });
  const where = isClusterWide(line.cause) ? '' : ` on ${node}`;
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
      return say(isGrave(line) ? 'bad' : 'quiet', plainly(line), !isGrave(line));
    case 'service':
      // Else the last word on a package that is back would be that it is down.
      if (from === 'down' && to === 'served') return say('good', `${name} is served again`);
      return say(
        isGrave(line) ? 'bad' : 'quiet',
        `${name} is ${to}${text === null ? '' : `: ${text}`}`,
        !isGrave(line),
      );
    case 'alarm-raised':
      return say('bad', `Alarm${where}: ${text ?? line.cause}`);
    case 'alarm-cleared':
      return say('good', `Alarm${where} is over: ${text ?? line.cause}`);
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
      return say(
        isGrave(line) ? 'bad' : 'quiet',
        plainly(line) + by + (text === null ? '' : `: ${text}`),
        !isGrave(line) && !NOTABLE.test(event),
      );
    }
  }
}

function plainly({ node, event, package: name, peer, net, nic, address, from, to, evidence }: Told): string {
  const program = event === 'program' && typeof evidence?.['program'] === 'string' && `${evidence['program']} of`;
  const subject = [event, program, name, peer, net, nic, address, `on ${node}`].filter(Boolean).join(' ');
  return [subject, [from, to].filter(Boolean).join(' → ')].filter(Boolean).join(': ');
}

function steered({ node, cause, to: step, evidence = {} }: Told, answer: string | null): Sentence {
  const [by, name, to] = [evidence['by'], evidence['name'], evidence['to']].map((it) =>
    typeof it === 'string' ? it : '',
  );
  const deed = `${cause.split('-').at(-1)} ${name}${to ? ` to ${to}` : ''}`;
  if (step === 'asked') return { tone: 'quiet', text: `${by} asks on ${node} to ${deed}`, isMinor: false };
  const isDone = step === 'done';
  return {
    tone: isDone ? 'good' : 'bad',
    text: isDone ? `Done for ${by}: ${deed}` : `Failed for ${by}: ${deed}: ${answer?.split('\n')[0]}`,
    isMinor: false,
  };
}
