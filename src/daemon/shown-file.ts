/** The cluster file as the control socket shows it: without secrets. */
import { readDocument, writeDocument } from '../config/document.js';
import { masked, programOf, withHiddenCommands, withHiddenCopy } from './secrets.js';

interface AgentOfFile {
  parameters?: Record<string, string>;
  command?: string[];
}

interface PackageOfFile {
  checks?: object[];
  copy?: object[];
  resources: Record<string, unknown>[];
}

/** Hides the secrets in the text of a valid cluster file, and removes its comments. */
export function textWithoutSecrets(text: string): string {
  const file = readDocument(text, { asWritten: true }).value as {
    fenceAgents?: AgentOfFile[];
    packages?: Record<string, PackageOfFile>;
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
    ...(Array.isArray(one.checks) && { checks: one.checks.map(withHiddenCommands) }),
    ...(Array.isArray(one.copy) && { copy: one.copy.map(withHiddenCopy) }),
    resources,
  };
}
