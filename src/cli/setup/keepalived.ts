/**
 * Translates the VRRP part of a keepalived.conf into packages (see the table in docs/getting-started/migrating.md).
 * Every statement is translated, known to be irrelevant to baton, or mentioned in the notes, so none is dropped
 * silently.
 */
import type { Cluster, ClusterNode } from '../../config/cluster.js';
import { stripCommentedConfigSamples, type ConfigDraft } from './draft.js';
import { ConfigEditor } from '../../config/editor.js';
import { splitCommandLine, KeepalivedError, type KeepalivedStatement } from './keepalived-syntax.js';
import { PACKAGES_MAX } from '../../config/rules/size-limits.js';

/** Matches the statements that only VRRP itself needs, and settings that do not affect where an address runs. */
const IGNORED_KEYWORDS =
  /^(?:virtual_router_id|priority|authentication|version|router_id|unicast_\w+|mcast_src_ip|(?:vrrp_)?(?:garp|gna)_\w+|vrrp_(?:strict|skip_check_adv_addr|version)|enable_script_security)$/;

/** Matches the blocks whose statements are examined individually. */
const INSPECTED_BLOCKS = /^(?:global_defs|vrrp_(?:instance|sync_group|script|track_process))$/;

const ALTERNATIVES: Readonly<Record<string, string>> = {
  advert_int: 'baton declares a node offline after timing.nodeTimeout (default 1s)',
  weight: "baton's health checks only pass or fail, and a package moves away from a node that fails one",
  user: 'the imported commands run as root unless you add the user key to their check or resource',
  script_user: 'the imported commands run as root unless you add the user key to their check or resource',
  track_interface:
    'baton automatically moves a package when the network of one of its virtual IPs fails on the active node',
  track_file: 'use a noFile health check, or move the package with baton package move',
  preempt_delay: "baton fails back once the preferred node's interfaces have been up for the network's upDelay",
  notify_fault: 'use the stop command of an exec resource, which runs whenever the package leaves a node',
  notify_stop: 'use the stop command of an exec resource, which runs whenever the package leaves a node',
  virtual_server: 'baton is not a load balancer, so keep keepalived for IPVS only',
};

/** A block is translated again for each reference to it, so references can multiply the size of a configuration. */
const REFERENCED_LENGTH_MAX = 1_000_000;

interface Host {
  cluster: Cluster;
  self: ClusterNode;
  /** Resolves a program name to its absolute path. */
  locate: (program: string) => string;
}

/** Returns the configuration `text` with the translated packages added. Throws `KeepalivedError`. */
export function importKeepalivedPackages(
  text: string,
  statements: readonly KeepalivedStatement[],
  host: Host,
): ConfigDraft {
  const translation = new Translation(statements, host);
  const packages = translation.packages();
  if (packages.length === 0)
    throw new KeepalivedError('the keepalived configuration has no vrrp_instance, so there is nothing to import');
  const { cluster } = host;
  const file = new ConfigEditor(stripCommentedConfigSamples(text));
  const notes = [...translation.notes, ...translation.notesOnUnimported(statements)];
  if (cluster.quorum === undefined && cluster.nodes.length <= 2) {
    file.set(['quorum'], 'none', {
      comment: 'as with keepalived, both nodes may serve if they lose contact (split brain)',
    });
    notes.push(
      'the file uses quorum: none, so as with keepalived, both nodes may serve if they lose contact (split brain); add an arbiter to prevent this',
    );
  }
  const names = cluster.packages.map(({ name }) => name);
  for (const [name, one] of packages) {
    if (names.includes(name))
      throw new KeepalivedError(
        `a package named ${name} already exists; rename or remove it, or rename the keepalived instance, and import again`,
      );
    names.push(name);
    file.set(['packages', name], one);
  }
  return { text: file.text(), notes };
}

class Translation {
  readonly notes: string[] = [];
  readonly #all: readonly KeepalivedStatement[];
  readonly #host: Host;
  readonly #consumed = new Set<KeepalivedStatement>();
  /** The first top-level statement with each keyword and name. */
  readonly #definitions: ReadonlyMap<string, KeepalivedStatement>;
  #referencedLength = 0;

  constructor(all: readonly KeepalivedStatement[], host: Host) {
    this.#all = all;
    this.#host = host;
    this.#definitions = new Map(all.map((it) => [`${it.keyword} ${it.words[0]}`, it] as const).reverse());
  }

  /** Returns one package for each sync group, and one for each instance that is not in a group. */
  packages(): [string, object][] {
    const groups = this.#consume(this.#all, 'vrrp_sync_group').map((group) => ({
      head: group,
      instances: this.#entries(group, 'group').map((entry) => this.#defined('vrrp_instance', entry)),
    }));
    const grouped = new Set(groups.flatMap(({ instances }) => instances));
    const alone = this.#consume(this.#all, 'vrrp_instance').filter((it) => !grouped.has(it));
    if (groups.length + alone.length > PACKAGES_MAX)
      throw new KeepalivedError(
        `the keepalived configuration needs ${groups.length + alone.length} packages, and the limit is ${PACKAGES_MAX}`,
      );
    return [...groups, ...alone.map((it) => ({ head: it, instances: [it] }))].map(({ head, instances }) => {
      const name = (head.words[0] ?? '').replace(/[^A-Za-z0-9]+/g, '-').replace(/^-|-$/g, '');
      return [name, this.#package(head, instances)];
    });
  }

  notesOnUnimported(statements: readonly KeepalivedStatement[]): string[] {
    return statements.flatMap((it) => {
      if (IGNORED_KEYWORDS.test(it.keyword)) return [];
      if (it.keyword === 'global_defs' || this.#consumed.has(it))
        return INSPECTED_BLOCKS.test(it.keyword) ? this.notesOnUnimported(it.block) : [];
      if (INSPECTED_BLOCKS.test(it.keyword))
        return `${it.at}: ${it.keyword} ${it.words.join(' ')} was not imported, because no instance tracks it`;
      return noEquivalent(it.at, it.keyword);
    });
  }

  #package(head: KeepalivedStatement, instances: readonly KeepalivedStatement[]): object {
    const { cluster, self } = this.#host;
    const parts = [...new Set([head, ...instances])];
    const isMaster = instances.map((it) => this.#value(it, 'state')).includes('MASTER');
    const others = cluster.nodes.map(({ name }) => name).filter((name) => name !== self.name);
    if (!isMaster || others.length > 1)
      this.notes.push(
        `${head.at}: this file does not show the priorities of the other hosts; check that the package's nodes list is in your order of preference`,
      );
    const preempts = instances.flatMap((it) => this.#consume(it.block, 'nopreempt')).length === 0;
    const checks = new Map(parts.flatMap((it) => this.#checks(it)).map((check) => [JSON.stringify(check), check]));
    const programs = [
      ...parts.flatMap((it) => this.#notifications(it)),
      ...instances.flatMap((it) => this.#routing(it)),
    ];
    return {
      nodes: isMaster ? [self.name, ...others] : [...others, self.name],
      ...(preempts && { failback: 'automatic' }),
      ...(checks.size > 0 && { checks: [...checks.values()] }),
      ...(programs.length > 0 && { exclusive: 'false' }),
      resources: [...instances.flatMap((it) => this.#addresses(it)), ...programs],
    };
  }

  #addresses(instance: KeepalivedStatement): object[] {
    const nic = this.#value(instance, 'interface');
    const id = Number(this.#value(instance, 'virtual_router_id'));
    const hasMac = this.#consume(instance.block, 'use_vmac').length > 0;
    const entries = ['virtual_ipaddress', 'virtual_ipaddress_excluded'].flatMap((it) => this.#entries(instance, it));
    // Use the VRRP virtual MAC of RFC 9568, section 7.3, but with the locally administered bit set, as baton requires.
    const mac = `02:00:5e:00:0${entries[0]?.keyword.includes(':') ? 2 : 1}:${id.toString(16).padStart(2, '0')}`;
    return entries.map(({ keyword: address, words, at }) => {
      const dev = words.includes('dev') ? words[words.indexOf('dev') + 1] : nic;
      const { name, nets } = this.#host.self;
      const net = nets.find(({ primary, standby }) => [primary, ...standby].includes(dev ?? ''))?.net;
      if (net === undefined)
        throw new KeepalivedError(
          `${at}: interface ${dev ?? ''} is not configured for node ${name}; add it to baton's configuration file and import again`,
        );
      if (words.includes('label')) this.notes.push(noEquivalent(at, 'label'));
      return { address, net, ...(hasMac && dev === nic && { mac }) };
    });
  }

  #routing(instance: KeepalivedStatement): object[] {
    const textOf = ({ keyword, words }: KeepalivedStatement): string => [keyword, ...words].join(' ');
    // Remove `dev` from a route with a gateway, so that it works on whichever NIC is active.
    const route = (text: string): string => (/\bvia /.test(text) ? text.replace(/ dev \S+/, '') : text);
    const routes = this.#entries(instance, 'virtual_routes').flatMap((it) => {
      if (!it.words.includes('or')) return { route: route(textOf(it).replace(/\bgw /, 'via ')) };
      this.notes.push(noEquivalent(it.at, 'a route with "or"'));
      return [];
    });
    return [...routes, ...this.#entries(instance, 'virtual_rules').map((it) => ({ rule: textOf(it) }))];
  }

  #checks(part: KeepalivedStatement): object[] {
    const tracked = (list: string, kind: string): { block: KeepalivedStatement; weight: number }[] =>
      this.#entries(part, list).map((entry) => {
        if (entry.words.includes('weight')) this.notes.push(noEquivalent(entry.at, 'weight'));
        const block = this.#defined(kind, entry);
        const override = entry.words.includes('weight') ? entry.words[entry.words.indexOf('weight') + 1] : undefined;
        return {
          block,
          weight: Number(override ?? block.block.findLast((it) => it.keyword === 'weight')?.words[0] ?? 0),
        };
      });
    const scripts = tracked('track_script', 'vrrp_script').map(({ block: script, weight }) => {
      const every = this.#value(script, 'interval') ?? '1';
      return {
        command: this.#command(script, 'script') ?? [],
        every: `${every}s`,
        timeout: `${this.#value(script, 'timeout') ?? every}s`,
        fall: this.#value(script, 'fall') ?? '1',
        rise: this.#value(script, 'rise') ?? '1',
        // When a script without a weight fails, keepalived gives up the address even if no other node can take it.
        ...(weight === 0 && { required: 'true' }),
      };
    });
    const processes = tracked('track_process', 'vrrp_track_process');
    return [...scripts, ...processes.map(({ block }) => ({ process: this.#value(block, 'process') }))];
  }

  #notifications(part: KeepalivedStatement): object[] {
    const [master, backup, any] = ['notify_master', 'notify_backup', 'notify'].map((it) => this.#command(part, it));
    const about = [part.keyword === 'vrrp_sync_group' ? 'GROUP' : 'INSTANCE', part.words[0] ?? ''];
    const priority = this.#value(part, 'priority') ?? '100';
    const execs = [
      ...((master ?? backup) ? [{ start: master ?? '/bin/true', stop: backup ?? '/bin/true' }] : []),
      ...(any ? [{ start: [...any, ...about, 'MASTER', priority], stop: [...any, ...about, 'BACKUP', priority] }] : []),
    ];
    if (execs.length > 0)
      this.notes.push(
        `${part.at}: unlike keepalived, baton checks the exit code of a notify script, and exit code 1 disables the package; end the script with exit 0`,
      );
    return execs.map((exec) => ({ exec, deferred: 'true' }));
  }

  #command(part: KeepalivedStatement, keyword: string): string[] | undefined {
    const statement = this.#consume(part.block, keyword).at(-1);
    if (statement === undefined) return undefined;
    const [line = '', user] = statement.words;
    if (user !== undefined) this.notes.push(noEquivalent(statement.at, 'user'));
    const [program = '', ...words] = splitCommandLine(line);
    const path = this.#host.locate(program);
    return path.startsWith('/') && !/[|&;<>`$]/.test(line) ? [path, ...words] : ['/bin/sh', '-c', line];
  }

  /** Returns the definition block that a list entry refers to. */
  #defined(kind: string, { keyword: name, at }: KeepalivedStatement): KeepalivedStatement {
    const found = this.#definitions.get(`${kind} ${name}`);
    if (found === undefined) throw new KeepalivedError(`${at}: ${kind} ${name} is not defined`);
    this.#referencedLength += lengthOf(found);
    if (this.#referencedLength > REFERENCED_LENGTH_MAX)
      throw new KeepalivedError(
        `${at}: the references to instances, scripts and processes expand to more than ${REFERENCED_LENGTH_MAX} characters`,
      );
    this.#consumed.add(found);
    return found;
  }

  #entries(part: KeepalivedStatement, list: string): KeepalivedStatement[] {
    return this.#consume(part.block, list).flatMap(({ block }) => block);
  }

  #value(part: KeepalivedStatement, keyword: string): string | undefined {
    return this.#consume(part.block, keyword).at(-1)?.words[0];
  }

  #consume(statements: readonly KeepalivedStatement[], keyword: string): KeepalivedStatement[] {
    const found = statements.filter((it) => it.keyword === keyword);
    for (const it of found) this.#consumed.add(it);
    return found;
  }
}

function lengthOf({ keyword, words, block }: KeepalivedStatement): number {
  return block.reduce((sum, inner) => sum + lengthOf(inner), [keyword, ...words].join(' ').length + 1);
}

function noEquivalent(at: string, what: string): string {
  return `${at}: ${what} was not imported${Object.hasOwn(ALTERNATIVES, what) ? `: ${ALTERNATIVES[what]!}` : ', because baton import cannot translate it'}`;
}
