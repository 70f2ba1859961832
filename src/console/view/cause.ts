/** The causes that an operator meets most, in plain words. Any other is shown as the journal names it. */
import type { Cause } from '../../cause.js';

const WORDS: Readonly<Partial<Record<Cause, string>>> = {
  carrier: 'there is no signal on the cable',
  missing: 'the kernel has no such NIC',
  admin: 'the NIC was set down',
  silent: 'the NIC neither hears nor is heard',
  deaf: 'the NIC is heard, but hears nobody',
  mute: 'the NIC hears, but nobody hears it',
  unreachable: 'no target answers the NIC',
  split: 'the NIC hears only a part of its net',
  'one-way': 'frames pass in one direction only',
  isolated: 'the NIC hears no other node',
  missed: 'a poll frame was missed',
  waiting: 'the carrier is back, and the NIC has yet to prove itself',
  'carrier-returned': 'the carrier is back',
  'up-delay-over': 'the NIC has worked for all of upDelay',
  'said-so': 'that node said so in its heartbeats',
  heard: 'it is heard',
  'heard-again': 'it is heard again',
  'first-placement': 'it is placed for the first time',
  'node-lost': 'a node is silent on all paths',
  'node-left': 'its node has left',
  'node-leaving': 'its node is leaving',
  'node-halted': 'an operator has halted its node',
  'net-down': 'its node has no working NIC on its net',
  'check-failed': 'a check of it fails',
  'program-failed': 'a program of it has failed',
  failback: 'it goes back to its primary node',
  operator: 'an operator asked for it',
  placed: 'the coordinator has placed it there',
  'placed-elsewhere': 'the coordinator has placed it elsewhere',
  'switch-back': 'the primary NIC works again',
  'no-fit-standby': 'no standby is fit to take the addresses',
  'lease-over': 'the lease of this node has ended',
  'not-renewed': 'no coordinator has renewed the lease',
  granted: 'the coordinator has granted it',
  elected: 'a majority has voted for it',
  'no-coordinator': 'no coordinator is heard',
  'no-quorum': 'no majority of the voters is heard',
};

export function causeText(cause: string): string {
  return Object.hasOwn(WORDS, cause) ? WORDS[cause as Cause]! : cause;
}
