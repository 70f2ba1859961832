/** Finds out what an alarm is about. The status carries only an alarm's code and text, so the subject is read from the text. */
import type { Alarm, NodeStatus } from '../../core/status.js';

const ADDRESS = /^(?:\d+(?:\.\d+){3}|[\da-f]*:[\da-f:]+)(?:\/\d+)?$/;

export function splitWords(text: string): string[] {
  return text.split(/[\s,;()]+/).map((word) => word.replace(/(?<!:)[:.]$/, ''));
}

/**
 * Returns the first interface, network, package, other node or address that the alarm names, or '' if it names none. The result stays
 * the same while the alarm lasts, although the rest of the text may change. The subject of `path-down` is the network, because one
 * cable breaks the paths to all nodes.
 */
export function alarmSubject({ what, text }: Pick<Alarm, 'what' | 'text'>, status: NodeStatus): string {
  if (what === 'path-down') return / net(?:work)? (\S+):/.exec(text)?.[1] ?? '';
  const { nics, nets, packages, peers } = status;
  const names = [...[...nics, ...nets, ...packages].map(({ name }) => name), ...peers.map(({ node }) => node)];
  return splitWords(text).find((word) => names.includes(word) || ADDRESS.test(word)) ?? '';
}

/** Returns the name of the first package that the alarm names, directly or by one of its virtual IPs. */
export function packageNamedInAlarm({ text }: Pick<Alarm, 'text'>, { packages }: NodeStatus): string | undefined {
  for (const word of splitWords(text)) {
    const found = packages.find(({ name, addresses }) => name === word || addresses.includes(word.split('/')[0]!));
    if (found !== undefined) return found.name;
  }
  return undefined;
}
