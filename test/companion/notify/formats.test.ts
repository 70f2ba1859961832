/** Tests the webhook formats against the constraints that each service publishes, and the escaping in templates. */

import * as fc from 'fast-check';
import { XMLParser } from 'fast-xml-parser';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import type { WebhookDestination } from '../../../src/base/model/notification.js';
import { webhookRequest } from '../../../src/companion/notify/format/request.js';
import { createDigestMessage, type NotificationMessage } from '../../../src/companion/notify/message.js';
import { emptyOutbox, enqueueMessage, nextAlertToSend } from '../../../src/companion/notify/outbox.js';
import { fillTemplate, templateProblem } from '../../../src/config/values/webhook-template.js';
import { makeMessage, parseReceivers } from './samples.js';

const request = (keys: string, message: NotificationMessage) =>
  webhookRequest(parseReceivers(`webhook: { url: 'http://hook/', ${keys} }`)[0] as WebhookDestination, message);
const body = (keys: string, message: NotificationMessage): unknown => JSON.parse(request(keys, message).body);
const bytes = (max: number) => z.string().refine((it) => it !== '' && Buffer.byteLength(it) <= max);

const PAGERDUTY = 'format: pagerduty, routingKey: key';
const raised = { ...makeMessage('node-lost', 'alpha is offline'), node: 'alpha', console: 'http://10.0.0.2:7780/' };
const over: NotificationMessage = { ...raised, id: 'recovery', state: 'over', ends: raised.id };
const longDigest = (character: string): NotificationMessage =>
  createDigestMessage(Array<NotificationMessage>(200).fill(makeMessage('operator', character.repeat(600))), 0);

describe.each([
  ['a problem', raised],
  ['a recovery', over],
  ['a long digest of four-byte characters', longDigest('😀')],
  ['a long digest of special characters', longDigest('&')],
])('%s', (_, message) => {
  test('is sent unchanged by default', () => {
    expect(request('', message)).toEqual({
      body: JSON.stringify(message),
      headers: { 'Content-Type': 'application/json' },
    });
  });

  test('is a valid Slack and Mattermost message', () => {
    z.strictObject({ text: bytes(40_000), unfurl_links: z.boolean() }).parse(body('format: slack', message));
    z.strictObject({ text: bytes(16_383) }).parse(body('format: mattermost', message));
  });

  test('is a valid Teams message', () => {
    const color = z.enum(['default', 'good', 'warning', 'attention']).optional();
    const run = z.object({ type: z.literal('TextRun'), text: z.string().min(1), color });
    const content = z.object({
      type: z.literal('AdaptiveCard'),
      version: z.literal('1.2'),
      body: z.array(z.strictObject({ type: z.literal('RichTextBlock'), inlines: z.array(run) })).min(2),
      actions: z.array(z.object({ type: z.literal('Action.OpenUrl'), url: z.url() })).optional(),
    });
    const card = z.object({ contentType: z.literal('application/vnd.microsoft.card.adaptive'), content });
    z.object({ type: z.literal('message'), attachments: z.tuple([card]) }).parse(body('format: teams', message));
    bytes(28_000).parse(request('format: teams', message).body);
  });

  test('is a valid ntfy message', () => {
    const headers = z.object({ 'X-Priority': z.string().regex(/^[1-5]$/), 'X-Title': z.string().regex(/^[ -~]+$/) });
    z.object({ body: bytes(4096), headers }).parse(request('format: ntfy', message));
  });

  test('is a valid PagerDuty event', () => {
    const severity = z.enum(['critical', 'error', 'warning', 'info']);
    const payload = z.object({ summary: bytes(1024), source: bytes(255), severity, timestamp: z.iso.datetime() });
    const action =
      message === over ? { event_action: z.literal('resolve') } : { event_action: z.literal('trigger'), payload };
    z.object({ routing_key: z.literal('key'), dedup_key: bytes(255), ...action }).parse(body(PAGERDUTY, message));
  });
});

test('a recovery has the same key as its problem, in PagerDuty and in a template', () => {
  for (const message of [raised, over]) {
    expect(body(PAGERDUTY, { ...message, alert: 'a' })).toMatchObject({ dedup_key: 'a' });
    expect(body("template: '[{{thread}}]'", message)).toEqual([raised.id]);
  }
});

test.each([
  ['slack', '*[shop] INFO operator*\n&lt;!here&gt; @\u200ball [a](b) &amp; pg@15'],
  ['mattermost', '**[shop] INFO operator**\n&lt;!here&gt; @\u200ball \\[a\\](b) &amp; pg@15'],
])('quoted text cannot mention anyone or disguise a link in %s', (format, text) => {
  expect(body(`format: ${format}`, makeMessage('operator', '<!here> @all [a](b) & pg@15'))).toMatchObject({ text });
});

test('alerts are sent singly and in order, after a notice of any that were dropped', () => {
  const outbox = { ...emptyOutbox(), dropped: 2 };
  const alerts = Array.from({ length: 500 }, (_, i) => ({ ...makeMessage(i % 2 ? 'dual' : 'nic-down'), alert: 'a' }));
  for (const alert of alerts) enqueueMessage(outbox, alert);
  expect(nextAlertToSend(outbox)!.text).toContain('dropped 2 messages');
  expect(alerts.map(() => nextAlertToSend(Object.assign(outbox, { sending: null })))).toEqual(alerts);
});

const awkwardText = fc.string({ unit: fc.constantFrom(...'"\'\\&<>=+% {}[],aü😀', '{{id}}', '$&', '\\u00') });

test('any value arrives unchanged through a template of each type', async () => {
  const xml = new XMLParser({ ignoreAttributes: false, htmlEntities: true, trimValues: false, parseTagValue: false });
  const check = (text: string): void => {
    const json = fillTemplate('["\\"{{text}}\\\\", {{ text }}, {{node}}, "{{node}}"]', 'application/json', { text });
    expect(JSON.parse(json)).toEqual([`"${text}\\`, text, null, '']);
    const form = fillTemplate('a={{text}}&b=1', 'application/x-www-form-urlencoded', { text });
    expect(Object.fromEntries(new URLSearchParams(form))).toEqual({ a: text, b: '1' });
    const element = fillTemplate('<a b="{{text}}"><c>{{text}}</c></a>', 'application/xml', { text });
    expect(xml.parse(element)).toEqual({ a: { '@_b': text, c: text } });
    expect(fillTemplate('{{text}}', 'text/plain', { text })).toBe(text);
  };
  await fc.assert(fc.property(awkwardText, check), { seed: 1 });
});

test('an accepted JSON template yields JSON for any value', async () => {
  const check = (inner: string, id: string): void => {
    const template = `["${inner}"]`;
    fc.pre(templateProblem(template, 'application/json') === null);
    JSON.parse(fillTemplate(template, 'application/json', { id }));
  };
  await fc.assert(fc.property(awkwardText, awkwardText, check), { seed: 1, numRuns: 500 });
});

test('the length of a template is limited', () => {
  expect(templateProblem('a'.repeat(16_384), 'text/plain')).toBeNull();
  expect(templateProblem('a'.repeat(16_385), 'text/plain')).toMatch(/longer than/);
});
