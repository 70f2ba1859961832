/**
 * Defines the light and dark color schemes of the HTML reports. No color carries meaning alone: bars have labels and
 * marks have shapes.
 */

import { markup, trustedMarkup, type Markup } from './markup.js';

/** The colors of a bar's fill, edge and label. */
export interface BarColors {
  fill: string;
  edge: string;
  text: string;
}

export type PaletteColorName = 'good' | 'warn' | 'bad' | 'quiet' | NodeColorName;
export type NodeColorName = `node${0 | 1 | 2 | 3 | 4 | 5 | 6 | 7}`;

export interface ColorScheme {
  ground: string;
  surface: string;
  text: string;
  muted: string;
  line: string;
  tones: Record<PaletteColorName, BarColors>;
}

function shade(fill: string, edge: string, text: string): BarColors {
  return { fill, edge, text };
}

/**
 * The light scheme. Nodes use only hues from cyan to purple, because green, yellow, orange and red show the state of a
 * component.
 */
export const LIGHT_SCHEME: ColorScheme = {
  ground: '#ffffff',
  surface: '#f5f6f8',
  text: '#1a1d23',
  muted: '#565e6a',
  line: '#d5d9e0',
  tones: {
    good: shade('#d3ebd9', '#2e7d4f', '#123d21'),
    warn: shade('#fbe6b8', '#9a6200', '#4d3300'),
    bad: shade('#f8ceca', '#bd2f26', '#6b120e'),
    quiet: shade('#eceef2', '#687281', '#3b424d'),
    node0: shade('#d3e4fb', '#2f6fc4', '#0c3a78'),
    node1: shade('#e6dcf8', '#7a52c0', '#412377'),
    node2: shade('#c8edf5', '#0f7690', '#08424f'),
    node3: shade('#dbe3ea', '#54708a', '#24394c'),
    node4: shade('#f0d5f7', '#9a3fb5', '#561a68'),
    node5: shade('#c3c8f7', '#4048c0', '#1c2175'),
    node6: shade('#a9d8f5', '#11639a', '#073655'),
    node7: shade('#d9d3e3', '#6c5f87', '#372e4a'),
  },
};

export const DARK_SCHEME: ColorScheme = {
  ground: '#14171c',
  surface: '#1d2128',
  text: '#e8eaee',
  muted: '#a8b0bc',
  line: '#353c47',
  tones: {
    good: shade('#12402a', '#4fb57d', '#d4f5e1'),
    warn: shade('#4f3900', '#d9a53a', '#ffeec2'),
    bad: shade('#641a16', '#f07b72', '#ffdedb'),
    quiet: shade('#2a2f38', '#78818f', '#ccd2db'),
    node0: shade('#173a66', '#6ea8f0', '#dceaff'),
    node1: shade('#3f2a6b', '#a98be6', '#eae0ff'),
    node2: shade('#0b4452', '#4cbdd9', '#d2f2fa'),
    node3: shade('#2c3f50', '#8fabc4', '#e0ebf5'),
    node4: shade('#522062', '#cf86e6', '#f7dfff'),
    node5: shade('#292e85', '#959cf5', '#e2e4ff'),
    node6: shade('#0a4f7d', '#7cc6f5', '#dff2ff'),
    node7: shade('#403852', '#ada1c7', '#ebe6f5'),
  },
};

const TONES = Object.keys(LIGHT_SCHEME.tones) as PaletteColorName[];
const NODE_TONES = TONES.filter((tone): tone is NodeColorName => tone.startsWith('node'));

/**
 * Returns a node's color, which is the same throughout a report. The ninth node reuses the first color, but its bars
 * carry its name.
 */
export function colorNameForNode(names: readonly string[], node: string): PaletteColorName {
  const at = names.indexOf(node);
  return at < 0 ? 'quiet' : NODE_TONES[at % NODE_TONES.length]!;
}

/** Formats a color scheme as CSS variable declarations. */
export function cssVariables({ tones, ...plain }: ColorScheme): string {
  const all = Object.entries(plain).map(([name, colour]) => `--${name}:${colour}`);
  for (const tone of TONES) {
    for (const [part, colour] of Object.entries(tones[tone])) all.push(`--${tone}-${part}:${String(colour)}`);
  }
  return all.join(';');
}

/**
 * Returns a style sheet with both schemes as variables, and a class for each tone that sets `--fill`, `--edge` and
 * `--on`.
 */
export function paletteStyle(): Markup {
  const classes = TONES.map(
    (tone) => `.${tone}{--fill:var(--${tone}-fill);--edge:var(--${tone}-edge);--on:var(--${tone}-text)}`,
  );
  return markup`${trustedMarkup(
    [
      `:root{color-scheme:light dark;${cssVariables(LIGHT_SCHEME)}}`,
      `@media screen and (prefers-color-scheme:dark){:root{${cssVariables(DARK_SCHEME)}}}`,
      ...classes,
    ].join('\n'),
  )}`;
}
