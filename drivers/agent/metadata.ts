/**
 * Reads a fence agent's metadata with `fence_x -o metadata` (the ClusterLabs fence agent API, which uses the XML format
 * of OCF resource agents 1.1). Nothing from the configuration file is passed to the agent for this.
 */

import { XMLParser, XMLValidator } from 'fast-xml-parser';
import { isRecord } from '../../src/base/guards.js';
import { runCommandInSandbox } from './run-once.js';

export interface AgentParameter {
  name: string;
  required: boolean;
  /** The default value, which applies if the parameter is not set. */
  preset?: string;
  /** The parameter's type, such as `string`, `integer` or `boolean`. */
  type?: string;
  deprecated: boolean;
  /** The older name of this parameter. */
  obsoletes?: string;
  /** A one-line description. */
  description: string;
}

export interface AgentMetadata {
  name: string;
  description: string;
  parameters: AgentParameter[];
  actions: string[];
  /** Whether the `on` action is marked `on_target`, which means that only the fenced node itself may run it. */
  opensItself: boolean;
  /** The timeouts that the agent advises, except those for the promoted role. The field is absent if there are none. */
  timeouts?: AdvisedTimeout[];
}

/** The shortest timeout that an OCF agent advises for one of its actions. */
export interface AdvisedTimeout {
  action: string;
  ms: number;
  /** The OCF check level of a monitor action. */
  depth: number;
}

const METADATA_TIMEOUT_MS = 15_000;
/** A number without a unit means seconds. */
const UNIT_MS: Readonly<Record<string, number>> = {
  ms: 1,
  '': 1000,
  s: 1000,
  sec: 1000,
  m: 60_000,
  min: 60_000,
  h: 3_600_000,
  hr: 3_600_000,
};

type Fields = Record<string, unknown>;

const parser = new XMLParser({
  ignoreAttributes: false,
  attributeNamePrefix: '@',
  parseAttributeValue: false,
  parseTagValue: false,
  processEntities: true,
  isArray: (name) => ['parameter', 'action', 'shortdesc', 'content'].includes(name),
});

/** Parses an agent's metadata XML. Returns null if the text is not valid metadata. */
export function parseMetadata(text: string): AgentMetadata | null {
  const begin = text.indexOf('<?xml');
  const xml = begin < 0 ? text : text.slice(begin);
  // Agent metadata needs no entities of its own, which could expand without limit.
  if (/<!DOCTYPE/i.test(xml) && /<!ENTITY/i.test(xml)) return null;
  const root = parseXml(xml)?.['resource-agent'];
  if (!isRecord(root)) return null;
  const { parameters } = root;
  const actions = childElements(root['actions'], 'action');
  const timeouts = actions.flatMap(parseTimeout);
  return {
    ...(timeouts.length > 0 && { timeouts }),
    name: xmlText(root['@name']),
    description: xmlText(root['@shortdesc']) || xmlText(root['shortdesc']),
    parameters: childElements(parameters, 'parameter').flatMap(parseParameter),
    actions: actions.map((action) => xmlText(action['@name'])).filter((name) => name !== ''),
    opensItself: actions.some((action) => xmlText(action['@name']) === 'on' && action['@on_target'] === '1'),
  };
}

function parseXml(xml: string): Fields | null {
  try {
    return XMLValidator.validate(xml) === true ? (parser.parse(xml) as Fields) : null;
  } catch {
    // The parser refuses some documents that the validator accepts, such as deeply nested ones.
    return null;
  }
}

function parseTimeout(action: Fields): AdvisedTimeout[] {
  const [, count, unit = ''] = /^(\d+) *([a-z]*)$/.exec(xmlText(action['@timeout']).toLowerCase()) ?? [];
  const ms = Number(count) * (UNIT_MS[unit] ?? NaN);
  if (Number.isNaN(ms) || /^(?:promoted|master)$/i.test(xmlText(action['@role']))) return [];
  return [{ action: xmlText(action['@name']), ms, depth: Number(xmlText(action['@depth'])) || 0 }];
}

function childElements(value: unknown, name: string): Fields[] {
  const list = isRecord(value) ? value[name] : undefined;
  return Array.isArray(list) ? list.filter(isRecord) : [];
}

function parseParameter(value: Fields): AgentParameter[] {
  const name = xmlText(value['@name']);
  if (name === '') return [];
  const content = Array.isArray(value['content']) ? (value['content'] as unknown[])[0] : undefined;
  const preset = isRecord(content) && typeof content['@default'] === 'string' ? content['@default'] : undefined;
  const obsoletes = xmlText(value['@obsoletes']);
  return [
    {
      name,
      required: value['@required'] === '1',
      ...(preset !== undefined && { preset }),
      ...(isRecord(content) && { type: xmlText(content['@type']) }),
      deprecated: value['@deprecated'] === '1',
      ...(obsoletes !== '' && { obsoletes }),
      description: xmlText(value['shortdesc']).split('\n')[0]!,
    },
  ];
}

/** The text of an XML attribute, or of an element with or without attributes. */
function xmlText(value: unknown): string {
  if (typeof value === 'string') return value.trim();
  if (Array.isArray(value)) return xmlText(value[0]);
  return isRecord(value) ? xmlText(value['#text']) : '';
}

/** Runs the agent and returns its metadata, or an error message if the metadata cannot be read. */
export async function readMetadata(program: string): Promise<AgentMetadata | string> {
  const { outcome, output } = await runCommandInSandbox([program, '-o', 'metadata'], '', METADATA_TIMEOUT_MS);
  if (outcome.how === 'refused') return outcome.text;
  if (outcome.how !== 'exited' || outcome.code !== 0) return `the command "${program} -o metadata" failed`;
  return parseMetadata(output) ?? `the command "${program} -o metadata" did not print valid agent metadata`;
}
