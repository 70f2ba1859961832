/**
 * Defines the keys under which a stage stores its alarms. An alarm that is cleared under a misspelled key would never end,
 * so the type of a key follows from the alarm's code. Events and recordings contain the keys, so none may change.
 */

import type { AlarmName } from './cause.js';

/** A key that names what the alarm is about, such as an interface, a node or a package. */
type WithSubject<Prefix extends string> = `${Prefix} ${string}`;

/** A node has at most one of each of these alarms, and its key is the code. */
type SingleAlarm = Extract<
  AlarmName,
  | `arbiter-${string}`
  | `file-${string}`
  | 'disk-test-failed'
  | 'dual'
  | 'fencing-failed'
  | 'no-quorum'
  | 'node-removed'
  | 'node-slow'
  | 'other-cluster'
  | 'state-lost'
  | 'state-not-stored'
  | 'unfencing-failed'
  | 'watchdog'
>;

/** The keys that differ from their code. Several faults can have one code, and one fault can change its code. */
interface IrregularKeys {
  'address-conflict': WithSubject<'conflict' | 'duplicate' | 'own-conflict'>;
  'address-in-use': WithSubject<'in use'>;
  'announce-unconfirmed': WithSubject<'unconfirmed'>;
  'gate-flushed': 'gate flushed';
  'gate-refused': 'gate refused';
  'gate-slow': 'gate slow';
  'key-file': 'key-file' | 'key-file-changes';
  locked: WithSubject<'refused'>;
  'mac-refused': WithSubject<'mac'>;
  'node-copied': 'node-copied' | WithSubject<'node-copied'>;
  'program-degraded': WithSubject<'degraded'>;
  'program-failed': WithSubject<'halt' | 'program'>;
  'provider-failing': WithSubject<'provider-failing' | 'provider-test'>;
  'rival-manager': WithSubject<'rival' | 'tampering'>;
  'stale-storage': WithSubject<'unclean'>;
  'standby-unfit': WithSubject<'refused' | 'unfit'>;
  'switch-failed': WithSubject<'floating refused' | 'late' | 'macvlan' | 'switch-failed'> | 'host routes';
  unsuitable: WithSubject<'unanswerable' | 'unsuitable'>;
}

/** The keys of the alarms with that code. Most consist of the code and a subject, as in `node-lost beta`. */
export type AlarmKey<Code extends AlarmName = AlarmName> = Code extends keyof IrregularKeys
  ? IrregularKeys[Code]
  : Code extends SingleAlarm
    ? Code
    : WithSubject<Code>;
