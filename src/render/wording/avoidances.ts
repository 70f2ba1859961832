/** Words what baton avoids, as a phrase that can follow "avoids". */

import type { Avoidance } from '../../base/avoidance.js';

const PHRASES: Record<Avoidance['cause'], (avoidance: Avoidance) => string> = {
  'program-failed': (it) => `node ${it.node} for ${it.package}, after a program failure`,
  'was-unreachable': (it) => `node ${it.node} for ${it.package}, because clients could not reach it there`,
  'start-failed-before': (it) => `node ${it.node} for ${it.package}, after a failed start`,
  'no-failback': (it) => `failback of ${it.package} to ${it.node}, after a failed start`,
  'moves-max': (it) => `failback of ${it.package}, which has reached movesMax`,
  'failover-delayed': (it) => `another failover of ${it.package}, during the back-off`,
  'failover-limit': (it) => `another failover of ${it.package}, which has reached stopAfterMoves`,
  'move-did-not-help': (it) => `another move of ${it.package}, because the last one did not help its clients`,
  'move-backs-off': (it) => `another optional move or failback of ${it.package}, during the back-off`,
  'loses-lease': (it) => `node ${it.node}, which keeps losing its lease`,
  'net-lossy': (it) => `node ${it.node}, which loses frames on network ${it.net}`,
  'net-recently-lossy': (it) => `node ${it.node}, which has recently lost frames on network ${it.net}`,
  flapping: (it) => `interface ${it.nic}, which keeps going down`,
  'nic-lossy': (it) => `interface ${it.nic}, which loses frames`,
  'nic-recently-lossy': (it) => `interface ${it.nic}, which has recently lost frames`,
  'switch-failed': (it) => `interface ${it.nic}, which failed to take over the addresses`,
};

/** A cause from a newer version of baton is shown as its code. */
export function describeAvoidance(avoidance: Avoidance): string {
  return Object.hasOwn(PHRASES, avoidance.cause) ? PHRASES[avoidance.cause](avoidance) : avoidance.cause;
}
