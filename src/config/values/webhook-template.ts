/** Validates and fills in the `template` of a webhook, in which `{{name}}` stands for a field of the message. */

import type { TemplateContentType } from '../../base/model/notification.js';

const TEMPLATE_FIELDS = [
  ...(['id', 'time', 'state', 'cluster', 'sender', 'topic', 'severity', 'event', 'node', 'package'] as const),
  ...(['headline', 'text', 'summary', 'impact', 'action', 'console', 'ends', 'escalates', 'thread'] as const),
];
type TemplateField = (typeof TEMPLATE_FIELDS)[number];

const TEMPLATE_LENGTH_MAX = 16_384;
const PLACEHOLDER = new RegExp(`\\{\\{ *(${TEMPLATE_FIELDS.join('|')}) *\\}\\}`, 'g');
/** The escape sequences and quotes show whether a placeholder is inside a JSON string. */
const JSON_TOKEN = new RegExp(`\\\\.|"|${PLACEHOLDER.source}`, 'g');

const ESCAPES: Record<Exclude<TemplateContentType, 'application/json'>, (value: string) => string> = {
  'application/x-www-form-urlencoded': (value) => new URLSearchParams({ '': value }).toString().slice(1),
  'application/xml': (value) => value.replace(/[&<>"']/g, (it) => `&#${it.charCodeAt(0)};`),
  'text/plain': (value) => value,
};

/** Returns the request body. No value can change its structure, and placeholders inside values are not expanded. */
export function fillTemplate(
  template: string,
  type: TemplateContentType,
  values: Partial<Record<TemplateField, string | undefined>>,
): string {
  if (type !== 'application/json') {
    return template.replace(PLACEHOLDER, (_, name: TemplateField) => ESCAPES[type](values[name] ?? ''));
  }
  let isInString = false;
  return template.replace(JSON_TOKEN, (token, name: TemplateField | undefined) => {
    if (token === '"') isInString = !isInString;
    if (name === undefined) return token;
    return isInString ? JSON.stringify(values[name] ?? '').slice(1, -1) : JSON.stringify(values[name] ?? null);
  });
}

/** Returns what is wrong with the template, or null. It never quotes the template, which may contain a token. */
export function templateProblem(template: string, type: TemplateContentType): string | null {
  if (template.length > TEMPLATE_LENGTH_MAX) return `the template is longer than ${TEMPLATE_LENGTH_MAX} characters`;
  if (template.replace(PLACEHOLDER, ' ').includes('{{')) {
    return `the template has an unknown placeholder; write {{NAME}} with one of these names: ${TEMPLATE_FIELDS.join(', ')}`;
  }
  if (type !== 'application/json') return null;
  try {
    for (const values of [{}, Object.fromEntries(TEMPLATE_FIELDS.map((name) => [name, 'x']))]) {
      JSON.parse(fillTemplate(template, type, values));
    }
    return null;
  } catch {
    return 'the template is not valid JSON; correct it, or set contentType for another kind of body';
  }
}
