/** Defines the alarms as data. The catalog in `render/alarm` has the words and the traits of each code. */
import type { Ms } from './input.js';

/** The names of what an alarm is about. They stay the same while it is raised. */
export interface AlarmSubject {
  package?: string;
  /** Another node than the one that raised the alarm. */
  node?: string;
  net?: string;
  /** An interface of the node that raised the alarm. */
  nic?: string;
  /** A virtual IP, without a prefix length. */
  address?: string;
  program?: string;
}

export interface AlarmWords {
  /** The statement and the advice together. */
  text: string;
  /** The text without its advice. It is absent if the text has no advice. */
  statement?: string;
  /** The shell command with which the text ends, if it does. */
  command?: string;
}

export interface Alarm extends AlarmWords {
  since: Ms;
  /** An `AlarmName`, or a code from another version of baton. */
  what: string;
  about: AlarmSubject;
  /** The facts other than those in `about`. Versions up to 0.4.0 report none. */
  details?: Record<string, unknown>;
}

/** The facts that each alarm states. Those with a name from `AlarmSubject` become its `about`, and the others its `details`. */
export interface AlarmFacts {
  'node-lost': { node: string };
}

export function buildAlarm(what: string, since: Ms, facts: object, words: AlarmWords): Alarm {
  const about: Record<string, unknown> = {};
  const details: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(facts))
    if (value !== undefined) (SUBJECT_FIELDS.has(name) ? about : details)[name] = value;
  return { since, what, ...words, about, details };
}

const SUBJECT_FIELDS = new Set(['package', 'node', 'net', 'nic', 'address', 'program']);
