/** Makes text from other devices safe to show in a terminal, a log line or a notification. */

export const UNTRUSTED_TEXT_MAX = 64;

const SPACES = /[\t\n\r\0\p{Zs}]+/gu;
const UNPRINTABLE = /[^ \p{L}\p{M}\p{N}\p{P}\p{S}]|[`\ufffd\p{Default_Ignorable_Code_Point}]/gu;

/**
 * Returns at most `UNTRUSTED_TEXT_MAX` visible characters of any script. White space becomes one space, and every other
 * character a question mark. An allowlist also covers escape sequences, bidirectional overrides and invisible characters.
 * Backquotes are replaced because baton's messages use them to mark commands for the operator to run.
 */
export function sanitizeUntrustedText(text: string): string {
  const printable = text.replace(SPACES, ' ').replace(UNPRINTABLE, '?');
  return [...printable.trim()].slice(0, UNTRUSTED_TEXT_MAX).join('').trimEnd();
}
