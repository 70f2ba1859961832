/** `baton daemon --shadow`: decisions of the machine are reported, and not carried out. */
import type { Action, Step } from '../action.js';
import type { Input, Ms } from '../input.js';
import type { JournalEntry } from '../status.js';

/** What the machine is told of an action that is held back. */
export interface ShadowAnswer {
  input: Input;
  afterMs: Ms;
}

/** A machine that tries again at once must not spin. */
const REFUSED_AFTER_MS: Ms = 1000;

/**
 * Returns the actions that neither change nor send anything, and holds back the others. A change of the host, or a fence
 * agent, that is held back becomes a line of the journal. If an action that is held back expects an answer, `answers` gets one
 * that says: not done. Because nothing is ever stored, a node in shadow gives no vote, is no candidate and serves nothing (rule
 * P1).
 */
export function shadowed(now: Ms, actions: readonly Action[], answers: ShadowAnswer[]): Action[] {
  const refuse = (input: Input, afterMs: Ms = REFUSED_AFTER_MS): Action[] => {
    answers.push({ input, afterMs });
    return [];
  };
  return actions.flatMap((action): Action[] => {
    switch (action.kind) {
      case 'journal':
        return isEcho(action.entry) ? [] : [action];
      case 'observe':
      case 'answer-operator':
      case 'tell-listeners':
      case 'exit':
        return [action];
      case 'send-frame':
      case 'send-echo':
      case 'persist':
      case 'read-file':
      case 'take-file':
      case 'note-file':
      case 'send-datagram':
      case 'send-serial':
        return [];
      case 'store':
        return refuse({
          kind: 'persisted',
          id: action.id,
          failed: { code: 'ECANCELED', text: 'shadow: nothing is stored' },
        });
      case 'ask-arbiter': {
        const answer = { outcome: 'unknown', text: 'shadow: nobody is asked' } as const;
        return refuse({ kind: 'arbiter-answered', id: action.id, answer }, action.withinMs);
      }
      case 'write-gate': {
        const outcome = { ok: false, why: 'failed', text: 'shadow: nothing is written' } as const;
        return refuse({ kind: 'gate-written', id: action.id, outcome, tookMs: 0 });
      }
      case 'run-check':
        return refuse({ kind: 'check-answered', id: action.id, result: 'unknown', text: '' });
      case 'run-agent': {
        const outcome = { how: 'refused', text: 'shadow: nothing is run' } as const;
        refuse({ kind: 'agent-exited', id: action.id, outcome, output: '', tookMs: 0 });
        const evidence = { program: action.command[0] };
        return [{ kind: 'journal', entry: { at: now, event: 'shadow', cause: 'held-back', evidence } }];
      }
      case 'run-program':
      case 'end-program':
      case 'forget-program':
      case 'feed-watchdog':
      case 'disarm-watchdog':
      case 'end-agent':
        return [];
      case 'change-host':
        refuse(
          {
            kind: 'host-changed',
            id: action.id,
            failed: { step: 0, code: 'ECANCELED', text: 'shadow: nothing is changed' },
            undone: true,
          },
          0,
        );
        // The machine tries each second to take keepalived's floating address away, and has told of that address already.
        if (action.steps.every((step) => step.do === 'delete-address')) return [];
        return [
          {
            kind: 'journal',
            entry: {
              at: now,
              event: 'shadow',
              cause: 'held-back',
              evidence: { steps: action.steps.map(describeStep) },
            },
          },
        ];
    }
  });
}

/** The machine reports each of the refusals above as a failure, again and again. That would bury what it has decided. */
function isEcho({ evidence = {} }: JournalEntry): boolean {
  return Object.values(evidence).some((it) => typeof it === 'string' && /\bshadow: no(?:thing|body) is /.test(it));
}

function describeStep(step: Step): string {
  switch (step.do) {
    case 'add-address':
    case 'delete-address':
      return `${step.do} ${step.address.local}/${step.address.prefixLength} ${step.nic}`;
    case 'replace-route':
    case 'append-route':
    case 'delete-route':
      return `${step.do} ${step.route.destination} ${step.route.nic}`;
    case 'set-neighbour':
    case 'delete-neighbour':
      return `${step.do} ${step.neighbour.address} ${step.nic}`;
    case 'join-group':
    case 'leave-group':
      return `${step.do} ${step.group} ${step.nic}`;
    case 'flush-neighbours':
    case 'delete-macvlan':
      return `${step.do} ${step.nic}`;
    case 'add-macvlan':
      return `${step.do} ${step.mac} ${step.nic} on ${step.below}`;
    case 'set-mac':
      return `${step.do} ${step.mac} ${step.nic}`;
    case 'set-link':
      return `${step.do} ${step.nic} ${step.up ? 'up' : 'down'}`;
    case 'set-sysctl':
      return `${step.do} ${step.name} ${step.value}`;
  }
}
