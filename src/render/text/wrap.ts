/** Breaks text into lines that fit a terminal. */
import { visibleWidth } from './table.js';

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
