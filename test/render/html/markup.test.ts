/** Checks that untrusted text remains plain text wherever it is inserted. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { escapeText, markup, trustedMarkup } from '../../../src/render/html/markup.js';

describe('markup', () => {
  it.each([
    ['<script>alert(1)</script>', '&lt;script&gt;alert(1)&lt;/script&gt;'],
    ['" onload="x', '&quot; onload=&quot;x'],
    ["' onload='x", '&#39; onload=&#39;x'],
    ['a & b', 'a &amp; b'],
    ['&lt;', '&amp;lt;'],
    ['a\u0000b\u001bc\u007fd', 'a\ufffdb\ufffdc\ufffdd'],
    ['lone \ud800 surrogate', 'lone \ufffd surrogate'],
    ['whole 😀 stays, ä too', 'whole 😀 stays, ä too'],
    ['tab\tand\nline', 'tab\tand\nline'],
  ])('the text %j is escaped for HTML content and attributes', (text, escaped) => {
    expect(escapeText(text)).toBe(escaped);
    expect(markup`<p title="${text}">${text}</p>`.source).toBe(`<p title="${escaped}">${escaped}</p>`);
  });

  it('the markup template keeps nested markup, concatenates lists, omits null and rounds numbers to two decimals', () => {
    const inner = markup`<b>${'<'}</b>`;
    expect(markup`${inner}|${[inner, 'x', [null, 1.23456]]}|${null}|${trustedMarkup('<i>')}`.source).toBe(
      '<b>&lt;</b>|<b>&lt;</b>x1.23||<i>',
    );
  });

  it('escaped text never contains an angle bracket, a quote or a bare ampersand', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (text) => {
        const escaped = escapeText(text);
        expect(escaped).not.toMatch(/[<>"']/);
        expect(escaped.replace(/&(amp|lt|gt|quot|#39);/g, '')).not.toContain('&');
      }),
    );
  });
});
