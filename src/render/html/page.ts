/**
 * Renders the frame of every HTML report, as one self-contained page. The browser script adds a timeline search and
 * shows the time under the pointer. The page is readable without it.
 */

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { packageVersion } from '../../config/version.js';
import { markup, trustedMarkup, type MarkupContent, type Markup } from './markup.js';
import { paletteStyle, type PaletteColorName } from './palette.js';

const REPORT_SCRIPT = `
for (const search of document.querySelectorAll('.search')) {
  const lines = [...search.parentElement.querySelectorAll('.timeline li')];
  const count = search.querySelector('output');
  search.hidden = false;
  search.querySelector('input').addEventListener('input', ({ target }) => {
    const words = target.value.toLowerCase().split(/\\s+/).filter(Boolean);
    let shown = 0;
    for (const line of lines) {
      const text = line.textContent.toLowerCase();
      line.hidden = !words.every((word) => text.includes(word));
      if (!line.hidden) shown++;
    }
    count.textContent = words.length === 0 ? '' : shown + ' of ' + lines.length + ' lines';
  });
}
for (const plot of document.querySelectorAll('.plot svg')) {
  const make = (name) => plot.appendChild(document.createElementNS('http://www.w3.org/2000/svg', name));
  const cursor = make('g');
  const line = cursor.appendChild(make('line'));
  const text = cursor.appendChild(make('text'));
  const [from, to] = [Number(plot.dataset.from), Number(plot.dataset.to)];
  const { width, height } = plot.viewBox.baseVal;
  cursor.setAttribute('class', 'cursor');
  cursor.setAttribute('pointer-events', 'none');
  line.setAttribute('y2', height);
  text.setAttribute('y', height - 8);
  const hide = () => cursor.setAttribute('visibility', 'hidden');
  hide();
  plot.addEventListener('pointerleave', hide);
  plot.addEventListener('pointermove', (event) => {
    const box = plot.getBoundingClientRect();
    const x = ((event.clientX - box.left) / box.width) * width;
    cursor.setAttribute('visibility', 'visible');
    line.setAttribute('x1', x);
    line.setAttribute('x2', x);
    const late = x > width - 80;
    text.setAttribute('x', x + (late ? -6 : 6));
    text.setAttribute('text-anchor', late ? 'end' : 'start');
    text.textContent = ((from + ((to - from) * x) / width) / 1000).toFixed(3) + ' s';
  });
}
`;

export interface SummaryFact {
  name: string;
  value: string;
  /** If set, the value is shown as a badge in this color tone. */
  tone?: PaletteColorName;
}

export interface Page {
  title: string;
  lead: string;
  facts: SummaryFact[];
  failures: readonly string[];
  body: MarkupContent;
}

/**
 * The hash of the page's script. The content security policy lets the browser run no other script, whatever gets into
 * the page.
 */
const SCRIPT_HASH = createHash('sha256').update(REPORT_SCRIPT).digest('base64');

const POLICY = `default-src 'none'; img-src data:; style-src 'unsafe-inline'; script-src 'sha256-${SCRIPT_HASH}'`;

export function renderPage({ title, lead, facts, failures, body }: Page): string {
  const style = readFileSync(new URL('page.css', import.meta.url), 'utf8');
  const page = markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${POLICY}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="generator" content="baton ${packageVersion()}">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>
${paletteStyle()}
${trustedMarkup(style)}</style>
</head>
<body>
${HATCH_PATTERNS}
<header>
<h1>${title}</h1>
<p>${lead}</p>
<dl class="facts">${facts.map(factItem)}</dl>
${failures.length === 0 ? null : markup`<ul class="failures bad">${failures.map((text) => markup`<li>${text}</li>`)}</ul>`}
</header>
<main>
${body}
</main>
<footer>baton ${packageVersion()}. This report is self-contained and loads no other files.</footer>
<script>${trustedMarkup(REPORT_SCRIPT)}</script>
</body>
</html>
`;
  return page.source;
}

/** The SVG hatch patterns, so that bars for failures and for missing data differ by more than their color. */
export const HATCH_PATTERNS = markup`<svg class="patterns" aria-hidden="true"><defs>
<pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><path d="M0 0v6" stroke-width="4"/></pattern>
<pattern id="away" width="8" height="8" patternUnits="userSpaceOnUse" patternTransform="rotate(-45)"><rect width="8" height="8"/><path d="M0 0v8" stroke-width="3"/></pattern>
</defs></svg>`;

function factItem({ name, value, tone }: SummaryFact): Markup {
  const shown = tone === undefined ? value : markup`<span class="verdict ${tone}">${value}</span>`;
  return markup`<div><dt>${name}</dt><dd>${shown}</dd></div>`;
}

export interface Column {
  title: string;
  number?: boolean;
}

export function renderTable(caption: string, columns: readonly Column[], rows: readonly MarkupContent[]): Markup {
  const heads = columns.map(
    ({ title, number }) => markup`<th scope="col"${number ? trustedMarkup(' class="number"') : null}>${title}</th>`,
  );
  return markup`<div class="table" tabindex="0" role="region" aria-label="${caption}"><table><thead><tr>${heads}</tr></thead><tbody>${rows}</tbody></table></div>`;
}

export function renderSection(title: string, content: MarkupContent): Markup {
  return markup`<section><h2>${title}</h2>${content}</section>`;
}
