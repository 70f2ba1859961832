/** Parses the value of `baton init --check` into a health check of the configuration file. */

import { lookup } from 'node:dns/promises';
import { basename } from 'node:path';
import type { Cluster } from '../../base/cluster.js';
import { CHECK_KEYS } from '../../base/configured/check-kinds.js';
import { endpointOfCheck, loopbackAddresses } from '../../base/model/check-endpoint.js';
import { mentionInCheck } from '../../config/node-mention.js';
import { shellQuote } from '../../config/shell-quote.js';
import { findProgram, splitCommandLine } from '../../config/values/command-line.js';
import { floatingAddresses } from '../../core/takeover/floating/floating-address.js';
import { listHostNics } from '../../host/host.js';
import { CommandFailure, EXIT } from '../command.js';

export type CheckSetting = Record<string, string | string[]>;

export const CHECK_FORMS = 'dns:NAME, tcp:PORT, http://127.0.0.1/PATH, process:NAME or command:LINE';

/** Throws `CommandFailure` for an unknown kind of check. The schema validates the value later. */
export function parseCheckFlag(text: string): CheckSetting {
  const [, kind = '', slashes, value = ''] = /^(\w+)[:=]\s*(\/\/)?(\S.*)$/s.exec(text.trim()) ?? [];
  const refuse = (advice: string): never => {
    throw new CommandFailure(`--check: found "${text}"; expected ${CHECK_FORMS}\n${advice}`.trim(), EXIT.usage);
  };
  if (kind === 'http' || kind === 'https') return { http: completeUrl(kind, value) };
  if (kind === 'command') return { command: resolveCommand(value) };
  if (kind === 'tcp') return { tcp: value.replace(/^:(?=\d)|\/$/g, '') };
  if (kind === 'dns' && (slashes || /^[\d.]*\d$|[:/]/.test(value))) {
    refuse('A dns check asks the local server for a name, as in: --check dns:example.lan');
  }
  return CHECK_KEYS.some((key) => key === kind) ? { [kind]: value } : refuse(suggestForm(text));
}

/** A single word usually names a server, which a command check would start every two seconds. */
function suggestForm(text: string): string {
  if (/^(?:[\w.-]+:)?\d+$/.test(text) && !text.startsWith('udp:')) {
    return `To test that port, write: --check tcp:${text.split(':').at(-1)}`;
  }
  if (/^(?:(?:\/usr)?\/sbin\/)?[a-z][\w.-]*$/i.test(text)) {
    return `To test that a process of that name runs, write: --check process:${basename(text, '.service')}`;
  }
  const isCommand = text.startsWith('/') || findProgram(text.split(' ')[0]!) !== null;
  return isCommand ? `To run it as a command, write: --check ${shellQuote(`command:${text}`)}` : '';
}

/** Throws `CommandFailure` if a check connects to a virtual IP, or to any address or name of this host but loopback. */
export async function assertChecksAreLocal(cluster: Cluster, node: string): Promise<void> {
  const own = (await listHostNics()).flatMap(({ addresses }) => addresses);
  const all = [...own, ...floatingAddresses(cluster).map(({ prefix }) => prefix)];
  const addresses = all.filter(({ address }) => loopbackAddresses(address) === null);
  const nets = cluster.nodes[0]!.nets.map((net) => ({ ...net, addresses }));
  for (const { target } of cluster.packages.flatMap(({ checks = [] }) => checks)) {
    const host = endpointOfCheck(target)?.host;
    const resolved = host === undefined ? [] : await lookup(host, { all: true }).catch(() => []);
    const isHere = resolved.some((it) => addresses.some(({ address }) => address === it.address));
    const named = isHere ? host : mentionInCheck({ name: node, nets }, target);
    if (named !== undefined) {
      throw new CommandFailure(
        `with a check of ${named}, all servers would test the same one, so a failed service would cause no failover; check 127.0.0.1 instead`,
        EXIT.usage,
      );
    }
  }
}

/** Accepts a URL without its scheme, and also a port or a path of this host. */
function completeUrl(scheme: string, value: string): string {
  if (/^https?:\/\//.test(value)) return value;
  if (/^\d+(?:\/|$)/.test(value)) return `${scheme}://127.0.0.1:${value}`;
  return `${scheme}://${value.startsWith('/') ? '127.0.0.1' : ''}${value}`;
}

function resolveCommand(line: string): string[] {
  const [program = '', ...args] = splitCommandLine(line);
  if (program.startsWith('/')) return [program, ...args];
  const path = findProgram(program);
  if (path !== null) return [path, ...args];
  throw new CommandFailure(
    `--check: the program ${program} was not found; install it, or give its absolute path`,
    EXIT.usage,
  );
}
