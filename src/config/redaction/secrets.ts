/**
 * Redacts the configuration's passwords in recordings, archives and replies, and warns if other users can read the
 * file.
 */
import { statSync } from 'node:fs';
import { unescape } from 'node:querystring';
import type { HealthCheck, Cluster, FenceAgent, Package, PackageResource } from '../cluster.js';
import type { NotifyDestination } from '../model/notification.js';
import {
  USER_CHOSEN_KEY_WILDCARD,
  CHECK_FIELDS,
  COPY_FIELDS,
  FENCE_AGENT_FIELDS,
  OCF_FIELDS,
  receiverSecrecyRules,
  SHORTHAND_VALUE_RULE_KEY,
  TRANSPORT_FIELDS,
  type Secrecy,
  type SecrecyRule,
} from '../secret-fields.js';
import { fenceAgentName, fenceAgentSecrets } from '../../core/membership/fence-agent.js';
import { programsInStartOrder } from '../../core/placement/programs.js';
import { REDACTED_PLACEHOLDER, isSecret, secretValues, secretsInArgument, redactUrlQuery } from '../../core/secret.js';

/**
 * Returns the configuration with its secrets redacted. The state machine makes the same decisions with it, because no
 * decision depends on what is passed to an agent.
 */
export function withoutSecrets(cluster: Cluster): Cluster {
  const packages = cluster.packages.map((one) => ({
    ...redactChecks(one),
    ...(one.copy && { copy: maskSecrets(one.copy, [COPY_FIELDS]) }),
    resources: one.resources.map(redactResource),
  }));
  return {
    ...cluster,
    fenceAgents: cluster.fenceAgents.map(redactFenceAgent),
    packages,
    notify: cluster.notify.map(redactReceiver),
  };
}

function redactFenceAgent(agent: FenceAgent): FenceAgent {
  return { ...agent, run: maskSecrets(agent.run, FENCE_AGENT_FIELDS) };
}

function redactChecks(one: Package): Package {
  if (one.checks === undefined) return one;
  const rules = { ...CHECK_FIELDS, url: CHECK_FIELDS.http };
  const checks = one.checks.map((check): HealthCheck => ({ ...check, target: maskSecrets(check.target, rules) }));
  return { ...one, checks };
}

function redactResource(resource: PackageResource): PackageResource {
  if (resource.kind === 'address') return resource;
  const { commands, ocf } = resource;
  if (ocf) return { ...resource, ocf: maskSecrets(ocf, OCF_FIELDS) };
  return { ...resource, commands: redactCommands(commands) };
}

/** Redacts the arguments of every list among the mapping's values, treating each list as a command. */
export function redactCommands<T extends object>(mapping: T): T {
  const entries = Object.entries(mapping) as [string, unknown][];
  return Object.fromEntries(
    entries.map(([key, value]) => [key, Array.isArray(value) ? redactArguments(value) : value]),
  ) as T;
}

export function redactParameters(parameters: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(parameters).map(([name, value]) => [name, isSecret(name, value) ? REDACTED_PLACEHOLDER : value]),
  );
}

/** Redacts all of a command's arguments, because any of them may be a password. */
export function redactArguments([program, ...args]: readonly string[]): string[] {
  return [program!, ...args.map(() => REDACTED_PLACEHOLDER)];
}

function redactReceiver<T extends NotifyDestination>(receiver: T): T {
  return maskSecrets(receiver, receiverSecrecyRules(receiver.kind));
}

/**
 * Returns the value with the parts masked that the rule declares secret. The value may come from an invalid file: if it may hold
 * secrets but does not have the form that the rule describes, all of it is masked.
 */
export function maskSecrets<T>(value: T, rule: SecrecyRule): T {
  if (typeof rule === 'string') return REDACTORS[rule](value as never) as T;
  if (!value || !hasSecrets(rule)) return value;
  if (Array.isArray(rule))
    return (
      Array.isArray(value) ? value.map((item: unknown) => maskSecrets(item, rule[0])) : REDACTED_PLACEHOLDER
    ) as T;
  if (typeof value !== 'object' || Array.isArray(value))
    return maskSecrets(value, rule[SHORTHAND_VALUE_RULE_KEY] ?? 'secret');
  const entries = Object.entries(value).map(([key, field]: [string, unknown]) => {
    const fieldRule = rule[Object.hasOwn(rule, key) ? key : USER_CHOSEN_KEY_WILDCARD] ?? 'public';
    return [key, maskSecrets(field, fieldRule)];
  });
  return Object.fromEntries(entries) as T;
}

function hasSecrets(rule: SecrecyRule): boolean {
  return typeof rule === 'string' ? rule !== 'public' : Object.values<SecrecyRule>(rule).some(hasSecrets);
}

const REDACTORS: Readonly<Record<Secrecy, (value: never) => unknown>> = {
  public: (value: unknown) => value,
  secret: () => REDACTED_PLACEHOLDER,
  community: () => REDACTED_PLACEHOLDER,
  url: (url: string | unknown[]) => (Array.isArray(url) ? REDACTED_PLACEHOLDER : redactUrl(url)),
  query: (url?: string) => url && redactUrlQuery(url),
  login: (server: string) => server.replace(/^(\w+:\/\/)?.*@/, `$1${REDACTED_PLACEHOLDER}@`),
  values: (mapping: object) => Object.fromEntries(Object.keys(mapping).map((name) => [name, REDACTED_PLACEHOLDER])),
  parameters: (parameters?: Record<string, string>) => parameters && redactParameters(parameters),
  command: (command?: string[]) => command && redactArguments(command),
  program: (program: string | string[]) => (Array.isArray(program) ? redactArguments(program) : program),
};

/** Redacts everything in a URL except its origin, because many services put their token in the path. */
function redactUrl(url: string): string {
  const { origin, href } = new URL(url);
  return href === `${origin}/` ? url : `${origin}/${REDACTED_PLACEHOLDER}`;
}

/**
 * Returns the arguments that must be masked if a command echoes them. Short ones such as `-v` are left out, because
 * masking them would garble the output.
 */
export function secretArguments(command: readonly string[]): string[] {
  const args = command.slice(1).flatMap((word) => [word, word.slice(word.indexOf('=') + 1)]);
  return [...new Set(args)].filter((word) => word.length >= 4);
}

/**
 * Returns the likely tokens in a URL: the values of query parameters with secret-looking names, and each long random
 * string after the host.
 */
export function findUrlTokens(text: string): string[] {
  const looksSecret = (name: string): boolean => isSecret(name) || /^(?:key|auth|sig|signature)$/i.test(name);
  const named = [...text.matchAll(/[?&]([\w-]+)=([^&#\s]+)/g)].filter(([, name]) => looksSecret(name!));
  const [, afterHost = ''] = /^https?:\/\/[^/?]*(.*)/s.exec(text) ?? [];
  // Lowercase letters joined by hyphens are ordinary text, not a token.
  const long = (afterHost.match(/(?<=[/=:])[\w-]{20,}/g) ?? []).filter((word) => !/^[a-z]+(?:-[a-z]+)+$/.test(word));
  return [...named.map((match) => match[2]!), ...long];
}

/** Returns the secrets that must be masked if a receiver echoes them in an error, with the longest first. */
export function receiverSecrets(to: NotifyDestination): string[] {
  const args = to.kind === 'exec' ? secretArguments(to.command) : [];
  return [...receiverPasswords(to), ...args].sort((a, b) => b.length - a.length);
}

function receiverPasswords(to: NotifyDestination): string[] {
  return Object.entries<Secrecy>(TRANSPORT_FIELDS[to.kind]).flatMap(([key, secrecy]) => {
    const value: unknown = to[key as keyof NotifyDestination];
    return value === undefined ? [] : FIND_PASSWORDS[secrecy](value as never);
  });
}

const inUrl = (url: string): string[] => /^(?:\w+:\/\/)?[^:/]*:([^/]+)@/.exec(url)?.slice(1) ?? [];

const FIND_PASSWORDS: Readonly<Record<Secrecy, (value: never) => string[]>> = {
  public: () => [],
  secret: (secret: string) => [secret],
  community: (community: string) => (community === 'public' ? [] : [community]),
  url: (url: string) => [...inUrl(url), ...findUrlTokens(url)],
  query: findUrlTokens,
  login: (server: string) => inUrl(server).flatMap((password) => [password, unescape(password)]),
  values: (mapping: Record<string, string>) => Object.values(mapping),
  parameters: secretValues,
  command: (command: string[]) => command.flatMap(secretsInArgument),
  program: (command: string[]) => command.flatMap(secretsInArgument),
};

export interface SecretFinding {
  severity: 'warning';
  text: string;
  fix: string;
}

/** Warns if the configuration file contains a password and is readable by all users. */
export function checkWorldReadableSecrets(path: string, cluster: Cluster): SecretFinding[] {
  const agents = cluster.fenceAgents.filter((agent) => fenceAgentSecrets(agent).length > 0).map(fenceAgentName);
  for (const { name, ocf } of cluster.packages.flatMap((one) => programsInStartOrder(one)))
    if (secretValues(ocf?.parameters ?? {}).length > 0) agents.push(name);
  for (const to of cluster.notify) if (receiverPasswords(to).length > 0) agents.push(`${to.kind} notifications`);
  if (agents.length === 0 || ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o004) === 0) return [];
  const text = `${path} is readable by all users and contains the password for ${[...new Set(agents)].join(', ')}`;
  return [{ severity: 'warning', text, fix: `run: chmod o= ${path}` }];
}
