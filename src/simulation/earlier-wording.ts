/**
 * Scenario files may expect the first words of a message. This table keeps those that were written for an earlier version
 * working. Add a line when you reword a message that a released scenario matches.
 */
const REWORDED: readonly [earlier: RegExp, current: string][] = [
  [/^cabling: the cables of two cards/, 'cabling: the cables of two interfaces'],
  [/\(net (?=\S)/g, '(network '],
  [/^node-copied: two machines run as/, 'node-copied: two machines are running as'],
  [/^node-copied: another machine runs as ([\w-]+)(?:, too)?/, 'node-copied: another machine is also running as $1'],
  [/^waits until the arbiter is cleared.*/, 'waiting until the data of an earlier cluster is removed'],
  [/^waits for room.*/, 'waiting for the state directory'],
  [/^waits for an operator.*/, 'waiting for an operator'],
  [/^(?:waits until .* is heard|waiting until a ping target).*/, 'waiting until '],
  [/^waits (\d+) s for (.*?)(?: to appear)?$/, 'waiting up to $1 s for $2'],
  [/^waits (for .*), back without.*/, 'waiting $1, which came back'],
  [/^waits (for .*): only (.*?)(?: the newest document)?$/, 'waiting $1, because only $2'],
  [/^waits\b/, 'waiting'],
];

/** Returns whether the message begins with the expected text, in today's wording or an earlier one. */
export function beginsWithExpectedText(message: string, expected: string): boolean {
  const reworded = REWORDED.reduce((text, [earlier, current]) => text.replace(earlier, current), expected);
  return message.startsWith(expected) || message.startsWith(reworded);
}
