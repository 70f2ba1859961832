/** Breaks text into lines that fit a terminal. */

import { fitsWidth, visibleWidth } from './table.js';

export const LINE_WIDTH = 100;

/** Joins the items with spaces into lines of at most `width` columns. An item is never split. */
export function wrapItems(items: readonly string[], width = LINE_WIDTH): string[] {
  const lines: string[] = [];
  for (const item of items) {
    const last = lines.at(-1);
    if (last !== undefined && visibleWidth(`${last} ${item}`) <= width) lines[lines.length - 1] = `${last} ${item}`;
    else lines.push(item);
  }
  return lines;
}

export function wrapWords(text: string, width = LINE_WIDTH): string[] {
  return wrapItems(text.split(' '), width);
}

/** Matches a word, or a command, which must stay on one line so that it can be copied. */
const WORD_OR_COMMAND = /(?<=\b[Rr]un\b[^:`.]{0,40}: )\S.*?(?=\. |$)|\S*`[^`]*`\S*|\S+/g;

/** Wraps a line of prose after its label. Further lines are indented to the label's width. */
export function wrapProse(label: string, text: string, width: number): string[] {
  if (visibleWidth(label + text) <= width) return [label + text];
  const indent = ' '.repeat(visibleWidth(label));
  const lines = wrapItems(text.match(WORD_OR_COMMAND) ?? [], width - indent.length);
  return lines.map((line, i) => `${i === 0 ? label : indent}${line}`);
}

const CONTINUATION_INDENT = '    ';

/**
 * Wraps the last cell of a table row, which a terminal would break in the middle of an address. The cell stays in its
 * column, unless it needs fewer lines below the row or does not fit there.
 */
export function wrapTableRow(row: string, width: number): string[] {
  if (visibleWidth(row) <= width) return [row];
  const [, head = '', cell = row] = /^(.* {2})(.*)$/.exec(row) ?? [];
  const inColumn = wrapProse(head, cell, width);
  const below = [head.trimEnd(), ...wrapProse(CONTINUATION_INDENT, cell, width)].filter((line) => line !== '');
  return fitsWidth(inColumn, width) && inColumn.length <= below.length ? inColumn : below;
}
