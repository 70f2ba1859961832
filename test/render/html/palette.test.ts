/**
 * Checks that text and borders are legible in both color schemes, according to WCAG 2.2 criteria 1.4.3 (4.5 to 1) and
 * 1.4.11 (3 to 1).
 */

import { describe, expect, it } from 'vitest';
import { DARK_SCHEME, LIGHT_SCHEME, colorNameForNode, type ColorScheme } from '../../../src/render/html/palette.js';

/** Returns the WCAG 2.2 contrast ratio of two `#rrggbb` colors, from 1 to 21. */
function contrastRatio(first: string, second: string): number {
  const [low, high] = [luminance(first), luminance(second)].sort((a, b) => a - b) as [number, number];
  return (high + 0.05) / (low + 0.05);
}

/** Returns the relative luminance of a color, as defined by WCAG 2.2. */
function luminance(colour: string): number {
  const [red, green, blue] = [1, 3, 5].map((at) => {
    const share = parseInt(colour.slice(at, at + 2), 16) / 255;
    return share <= 0.04045 ? share / 12.92 : ((share + 0.055) / 1.055) ** 2.4;
  }) as [number, number, number];
  return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
}

it('the contrast ratio is computed as WCAG defines it', () => {
  expect(contrastRatio('#000000', '#ffffff')).toBeCloseTo(21, 5);
  expect(contrastRatio('#777777', '#777777')).toBe(1);
  // WCAG's own tools give this as the lightest gray that passes on white.
  expect(contrastRatio('#767676', '#ffffff')).toBeCloseTo(4.54, 2);
  expect(contrastRatio('#ffffff', '#767676')).toBeCloseTo(4.54, 2);
});

describe.each([
  ['light', LIGHT_SCHEME],
  ['dark', DARK_SCHEME],
] as [string, ColorScheme][])('the %s color scheme', (_, scheme) => {
  const { ground, surface, text, muted, tones } = scheme;

  it.each([
    ['text', text],
    ['muted', muted],
  ])('the %s color has enough contrast on every background', (_name, colour) => {
    expect(contrastRatio(colour, ground)).toBeGreaterThanOrEqual(4.5);
    expect(contrastRatio(colour, surface)).toBeGreaterThanOrEqual(4.5);
  });

  it.each(Object.entries(tones))("the tone %s gives enough contrast for a bar's text and border", (_name, tone) => {
    expect(contrastRatio(tone.text, tone.fill)).toBeGreaterThanOrEqual(4.5);
    expect(contrastRatio(tone.edge, ground)).toBeGreaterThanOrEqual(3);
    expect(contrastRatio(tone.edge, tone.fill)).toBeGreaterThanOrEqual(2.5);
  });

  it.each(['bad', 'good', 'quiet'] as const)(
    'the tone %s gives enough contrast for flag numbers and labels beside a bar',
    (name) => {
      expect(contrastRatio(tones[name].edge, ground)).toBeGreaterThanOrEqual(4.5);
    },
  );

  it('no node has a color that could be mistaken for a health state', () => {
    for (const [name, { fill, edge }] of Object.entries(tones).filter(([name]) => name.startsWith('node'))) {
      for (const color of [fill, edge]) {
        // Blue is the strongest channel in every hue from cyan to purple, and in none from red to green.
        const [red, green, blue] = [1, 3, 5].map((at) => parseInt(color.slice(at, at + 2), 16));
        expect(blue, `${name} ${color}`).toBeGreaterThan(Math.max(red!, green!));
      }
    }
  });

  it('text on a switch in the topology drawing has enough contrast', () => {
    expect(contrastRatio(text, tones.quiet.fill)).toBeGreaterThanOrEqual(4.5);
  });
});

it('the light and dark schemes define the same tones', () => {
  expect(Object.keys(LIGHT_SCHEME.tones)).toEqual(Object.keys(DARK_SCHEME.tones));
});

it('each of eight nodes has its own color, and an unknown node gets the neutral one', () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'];
  expect(new Set(names.slice(0, 8).map((name) => colorNameForNode(names, name))).size).toBe(8);
  expect(colorNameForNode(names, 'i')).toBe(colorNameForNode(names, 'a'));
  expect(colorNameForNode(names, 'stranger')).toBe('quiet');
});
