/** Builds HTML and SVG from templates. Inserted values are escaped as text unless they are `Markup` themselves. */

export class Markup {
  constructor(readonly source: string) {}

  toString(): string {
    return this.source;
  }
}

export type MarkupContent = Markup | string | number | null | readonly MarkupContent[];

const ENTITIES: Record<string, string> = { '&': '&amp;', '<': '&lt;', '>': '&gt;', '"': '&quot;', "'": '&#39;' };

/** Escapes text and quoted attribute values. Control characters, which HTML does not allow, become U+FFFD. */
export function escapeText(text: string): string {
  // eslint-disable-next-line no-control-regex
  const clean = text.replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\u007f-\u009f\ufffe\uffff]/g, '\ufffd');
  return clean.replace(/\p{Surrogate}/gu, '\ufffd').replace(/[&<>"']/g, (character) => ENTITIES[character]!);
}

/**
 * The template tag for markup. `null` renders as nothing, and a list as its items in order. Attribute values must be in
 * double quotes.
 */
export function markup(template: TemplateStringsArray, ...contents: MarkupContent[]): Markup {
  const source = template.reduce((text, part, i) => text + sourceOf(contents[i - 1] ?? null) + part);
  return new Markup(source);
}

/** Wraps source without escaping it. Use it only for baton's own content, such as the page's style and script. */
export function trustedMarkup(source: string): Markup {
  return new Markup(source);
}

function sourceOf(content: MarkupContent): string {
  if (content === null) return '';
  if (content instanceof Markup) return content.source;
  if (typeof content === 'string') return escapeText(content);
  if (typeof content === 'number') return String(Math.round(content * 100) / 100);
  return content.map(sourceOf).join('');
}
