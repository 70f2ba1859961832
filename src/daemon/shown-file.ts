/** The cluster file as the control socket shows it: without secrets. */
import { readDocument, writeDocument } from '../config/document.js';
import { HIDDEN, withHiddenQuery } from '../secret.js';
import { hiddenReceiver, hiddenUrl, masked, programOf, withHiddenCommands, withHiddenCopy } from './secrets.js';

interface AgentOfFile {
  parameters?: Record<string, string>;
  command?: string[];
}

interface PackageOfFile {
  checks?: { http?: string }[];
  copy?: object[];
  resources: Record<string, unknown>[];
}

interface ReceiverOfFile {
  webhook?: string | object;
  mail?: object;
  snmp?: object;
  exec?: string[];
}

/** Hides the secrets in the text of a valid cluster file, and removes its comments. */
export function textWithoutSecrets(text: string): string {
  const file = readDocument(text, { asWritten: true }).value as {
    fenceAgents?: AgentOfFile[];
    packages?: Record<string, PackageOfFile>;
    notify?: ReceiverOfFile[];
  };
  const fenceAgents = file.fenceAgents?.map((agent) => ({
    ...agent,
    ...(agent.parameters && { parameters: masked(agent.parameters) }),
    ...(agent.command && { command: programOf(agent.command) }),
  }));
  const packages = Object.entries(file.packages ?? {}).map(([name, one]) => [name, withHiddenWords(one)] as const);
  return writeDocument({
    ...file,
    ...(fenceAgents && { fenceAgents }),
    ...(file.packages && { packages: Object.fromEntries(packages) }),
    ...(file.notify && { notify: file.notify.map(withHiddenReceiver) }),
  });
}

function withHiddenWords(one: PackageOfFile): PackageOfFile {
  const resources = one.resources.map((written) => {
    const resource = withHiddenCommands(written);
    for (const [kind, form] of Object.entries(resource))
      if (typeof form === 'object' && form !== null && !Array.isArray(form)) resource[kind] = withHiddenCommands(form);
    const ocf = resource['ocf'] as AgentOfFile | undefined;
    if (ocf?.parameters) ocf.parameters = masked(ocf.parameters);
    return resource;
  });
  return {
    ...one,
    ...(Array.isArray(one.checks) && { checks: one.checks.map(withHiddenCheck) }),
    ...(Array.isArray(one.copy) && { copy: one.copy.map(withHiddenCopy) }),
    resources,
  };
}

function withHiddenCheck(written: { http?: string }): { http?: string } {
  return { ...withHiddenCommands(written), ...(written.http && { http: withHiddenQuery(written.http) }) };
}

function withHiddenReceiver(written: ReceiverOfFile): ReceiverOfFile {
  const { webhook, mail, snmp, exec } = written;
  return {
    ...written,
    ...(webhook && { webhook: typeof webhook === 'string' ? hiddenUrl(webhook) : hiddenReceiver(webhook) }),
    ...(mail && { mail: hiddenReceiver(mail) }),
    ...(snmp && { snmp: hiddenReceiver(snmp) }),
    ...(exec && { exec: programOf(exec) }),
  };
}

/** The key `notify` with all its lines. Comments and empty lines after its end are not among them. */
const NOTIFY_LINES = /^["']?notify["']? *:.*(?:(?:\r?\n(?:#.*)?)+?(?<=\n)[ \t\]-].*)*/m;

/** Hides the secrets of `notify` alone, and leaves all other lines as they are written. The text need not be a valid cluster file. */
export function textWithHiddenReceivers(text: string): string {
  try {
    const { notify } = readDocument(text, { asWritten: true }).value as { notify?: ReceiverOfFile[] };
    if (!notify) return text;
    if (!NOTIFY_LINES.test(text)) return textWithoutSecrets(text);
    return text.replace(NOTIFY_LINES, () => writeDocument({ notify: notify.map(withHiddenReceiver) }).trimEnd());
  } catch {
    return text.replace(NOTIFY_LINES, `notify: ${HIDDEN}`);
  }
}
