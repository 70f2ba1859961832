/** Passwords in the cluster file: hides them in recordings, archives and answers, and warns if other users can read the file. */
import { statSync } from 'node:fs';
import { unescape } from 'node:querystring';
import type { Check, Cluster, FenceAgent, Package, Resource } from '../config/cluster.js';
import type { Destination } from '../config/notification.js';
import { agentName, secretsOf } from '../membership/fence-agent.js';
import { programsOf } from '../package/programs.js';
import { HIDDEN, isSecret, secretValues, secretWords, withHiddenQuery } from '../secret.js';

/** The machine decides the same with it: nothing that an agent is told decides anything. */
export function withoutSecrets(cluster: Cluster): Cluster {
  const packages = cluster.packages.map((one) => ({
    ...withHiddenChecks(one),
    ...(one.copy && { copy: one.copy.map(withHiddenCopy) }),
    resources: one.resources.map(withHiddenWords),
  }));
  return {
    ...cluster,
    fenceAgents: cluster.fenceAgents.map(hidden),
    packages,
    notify: cluster.notify.map(hiddenReceiver),
  };
}

function hidden(agent: FenceAgent): FenceAgent {
  const { run } = agent;
  if ('agent' in run) return { ...agent, run: { ...run, parameters: masked(run.parameters) } };
  return { ...agent, run: { command: programOf(run.command) } };
}

function withHiddenChecks(one: Package): Package {
  if (one.checks === undefined) return one;
  const checks = one.checks.map((check): Check => {
    const { target } = check;
    if (target.kind === 'http') return { ...check, target: { ...target, url: withHiddenQuery(target.url) } };
    return target.kind === 'command' ? { ...check, target: { ...target, command: programOf(target.command) } } : check;
  });
  return { ...one, checks };
}

function withHiddenWords(resource: Resource): Resource {
  if (resource.kind === 'address') return resource;
  const { commands, ocf } = resource;
  if (ocf) return { ...resource, ocf: { ...ocf, parameters: masked(ocf.parameters) } };
  return { ...resource, commands: withHiddenCommands(commands) };
}

/** Of a copy job, as it is written or composed. Its other lists are no commands. */
export function withHiddenCopy<T extends { ssh?: string | string[]; when?: string | string[] }>(job: T): T {
  const { ssh, when } = job;
  return { ...job, ...withHiddenCommands({ ...(ssh && { ssh }), ...(when && { when }) }) };
}

/** Each list among its values is a command. */
export function withHiddenCommands<T extends object>(mapping: T): T {
  const entries = Object.entries(mapping) as [string, unknown][];
  return Object.fromEntries(entries.map(([key, value]) => [key, Array.isArray(value) ? programOf(value) : value])) as T;
}

export function masked(parameters: Record<string, string>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(parameters).map(([name, value]) => [name, isSecret(name, value) ? HIDDEN : value]),
  );
}

/** Hides all words but the program's name, because any of them may be a password. */
export function programOf([program, ...words]: readonly string[]): string[] {
  return [program!, ...words.map(() => HIDDEN)];
}

/** Of an entry of `notify`, or of the mapping that is written after its kind: both have the same keys. */
export function hiddenReceiver<T extends object>(receiver: T): T {
  const entries = Object.entries(receiver).map(([key, value]) => [key, HIDE[key]?.(value as never) ?? value] as const);
  return Object.fromEntries(entries) as T;
}

const HIDE: Readonly<Record<string, (value: never) => unknown>> = {
  url: hiddenUrl,
  server: (server: string) => server.replace(/^(\w+:\/\/)?.*@/, `$1${HIDDEN}@`),
  headers: (headers: object) => Object.fromEntries(Object.keys(headers).map((name) => [name, HIDDEN])),
  command: programOf,
  secret: () => HIDDEN,
  password: () => HIDDEN,
  community: () => HIDDEN,
};

/** Only the host is left: many services have their token in the path. */
export function hiddenUrl(url: string): string {
  const { origin, href } = new URL(url);
  return href === `${origin}/` ? url : `${origin}/${HIDDEN}`;
}

/** What a command may repeat in its output. To hide each `-v` would garble that. */
export function secretArguments(command: readonly string[]): string[] {
  const words = command.slice(1).flatMap((word) => [word, word.slice(word.indexOf('=') + 1)]);
  return [...new Set(words)].filter((word) => word.length >= 4);
}

/** What has a telling name in a query, and each long random word after the host of a URL. */
export function tokensIn(text: string): string[] {
  const isTelling = (name: string): boolean => isSecret(name) || /^(?:key|auth|sig|signature)$/i.test(name);
  const named = [...text.matchAll(/[?&]([\w-]+)=([^&#\s]+)/g)].filter(([, name]) => isTelling(name!));
  const [, afterHost = ''] = /^https?:\/\/[^/?]*(.*)/s.exec(text) ?? [];
  // Small letters with hyphens between them are words of a language.
  const long = (afterHost.match(/(?<=[/=:])[\w-]{20,}/g) ?? []).filter((word) => !/^[a-z]+(?:-[a-z]+)+$/.test(word));
  return [...named.map((match) => match[2]!), ...long];
}

/** What a receiver may repeat in an error, and nobody is to read there; the longest first. */
export function secretsOfReceiver(to: Destination): string[] {
  const words = to.kind === 'exec' ? secretArguments(to.command) : [];
  return [...passwordsOf(to), ...words].sort((a, b) => b.length - a.length);
}

function passwordsOf(to: Destination): string[] {
  const inUrl = (url: string): string[] => /^(?:\w+:\/\/)?[^:/]*:([^/]+)@/.exec(url)?.slice(1) ?? [];
  const found: (string | undefined)[] = [];
  if (to.kind === 'webhook')
    found.push(to.secret, ...Object.values(to.headers ?? {}), ...inUrl(to.url), ...tokensIn(to.url));
  if (to.kind === 'mail') found.push(to.password, ...inUrl(to.server).flatMap((it) => [it, unescape(it)]));
  if (to.kind === 'snmp' && to.community !== 'public') found.push(to.community);
  if (to.kind === 'exec') found.push(...to.command.flatMap(secretWords));
  return found.filter((it) => it !== undefined);
}

export interface SecretFinding {
  severity: 'warning';
  text: string;
  fix: string;
}

/** Is there a password in the file, and may everybody on this host read it? */
export function openSecrets(path: string, cluster: Cluster): SecretFinding[] {
  const agents = cluster.fenceAgents.filter((agent) => secretsOf(agent).length > 0).map(agentName);
  for (const { name, ocf } of cluster.packages.flatMap((one) => programsOf(one)))
    if (secretValues(ocf?.parameters ?? {}).length > 0) agents.push(name);
  for (const to of cluster.notify) if (passwordsOf(to).length > 0) agents.push(`notify by ${to.kind}`);
  if (agents.length === 0 || ((statSync(path, { throwIfNoEntry: false })?.mode ?? 0) & 0o004) === 0) return [];
  const text = `every user of this host may read ${path}, and in it the password for ${[...new Set(agents)].join(', ')}`;
  return [{ severity: 'warning', text, fix: `do: chmod o= ${path}` }];
}
