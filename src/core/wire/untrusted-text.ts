/** Makes text from other devices safe to show in a terminal, a log line or a notification. */

export const UNTRUSTED_TEXT_MAX = 64;

/**
 * Returns at most `UNTRUSTED_TEXT_MAX` characters of printable ASCII. White space becomes one space, and every other
 * character a question mark. An allowlist also covers escape sequences, bidirectional overrides and look-alike letters.
 * Backquotes are replaced because baton's messages use them to mark commands for the operator to run.
 */
export function sanitizeUntrustedText(text: string): string {
  const printable = text.replace(/[\t\n\r \0]+/g, ' ').replace(/[^ -~]|`/gu, '?');
  return printable.trim().slice(0, UNTRUSTED_TEXT_MAX).trimEnd();
}
