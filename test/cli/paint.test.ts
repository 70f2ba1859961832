import { expect, test } from 'vitest';
import { ansiColors, sanitizeForTerminal } from '../../src/render/text/colors.js';

test("terminal output keeps baton's own colors and line feeds and escapes all other control sequences", () => {
  const line = `${ansiColors.bad('down')} \u001b[2J\u001b]0;owned\u0007\nnext`;
  expect(sanitizeForTerminal(line)).toBe(`${ansiColors.bad('down')} \\x1b[2J\\x1b]0;owned\\x07\nnext`);
});
