/** Formats tables with aligned columns. The width of a cell is that of its visible text. */
export interface TableColumn {
  title: string;
  align?: 'left' | 'right';
}

// eslint-disable-next-line no-control-regex -- the escape sequences of `colors.ts` have no width
const INVISIBLE = /\u001b\[\d+m/g;

export function visibleWidth(text: string): number {
  return [...text.replace(INVISIBLE, '')].length;
}

export function fitsWidth(lines: readonly string[], width: number): boolean {
  return lines.every((line) => visibleWidth(line) <= width);
}

function pad(text: string, width: number, align: 'left' | 'right'): string {
  const space = ' '.repeat(Math.max(0, width - visibleWidth(text)));
  return align === 'right' ? space + text : text + space;
}

/** Returns a line of titles followed by one line for each row, or no lines if there are no rows. */
export function formatTable(
  columns: readonly TableColumn[],
  rows: readonly (readonly string[])[],
  title = (text: string) => text,
): string[] {
  if (rows.length === 0) return [];
  const widths = columns.map((column, i) =>
    rows.reduce((width, row) => Math.max(width, visibleWidth(row[i] ?? '')), visibleWidth(column.title)),
  );
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, i) => pad(cell, widths[i] ?? 0, columns[i]?.align ?? 'left'))
      .join('  ')
      .trimEnd();
  return [title(line(columns.map((column) => column.title))), ...rows.map(line)];
}
