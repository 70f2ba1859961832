/**
 * Translates the VRRP part of a keepalived.conf into packages (docs/coming-from.md has the table). Each statement is translated, is of
 * no use in baton, or is named in the notes: none is passed over in silence.
 */
import type { Cluster, ClusterNode } from '../config/cluster.js';
import { withoutSamples, type Draft } from './draft.js';
import { Editor } from './editor.js';
import { commandWords, KeepalivedError, type Statement } from './keepalived-syntax.js';

/** What VRRP needs for itself, and settings that have no bearing on where an address is. */
const OF_NO_USE =
  /^(?:virtual_router_id|priority|authentication|version|router_id|unicast_\w+|mcast_src_ip|(?:vrrp_)?(?:garp|gna)_\w+|vrrp_(?:strict|skip_check_adv_addr|version)|enable_script_security)$/;

/** Blocks whose statements are judged one by one. */
const LOOKED_INTO = /^(?:global_defs|vrrp_(?:instance|sync_group|script|track_process))$/;

const INSTEAD: Readonly<Record<string, string>> = {
  advert_int: 'a node is given up after timing.nodeTimeout, 1s by default',
  weight: 'a check passes or fails; a node where it fails gives the package away',
  user: 'commands run as root',
  script_user: 'commands run as root',
  track_interface: 'a package leaves a node on which a net of its addresses is down',
  track_file: 'use the check noFile, or baton package move',
  preempt_delay: 'a package goes home when its nets have been up there for upDelay',
  notify_fault: 'the stop of an exec runs whenever the package leaves a node',
  notify_stop: 'the stop of an exec runs whenever the package leaves a node',
  virtual_server: 'baton balances no load; keep keepalived for this alone',
};

interface Host {
  cluster: Cluster;
  self: ClusterNode;
  /** The absolute path of a program that is named without one. */
  locate: (program: string) => string;
}

/** The cluster file `text` with the packages. Throws KeepalivedError. */
export function withKeepalived(text: string, statements: readonly Statement[], host: Host): Draft {
  const translation = new Translation(statements, host);
  const packages = translation.packages();
  if (packages.length === 0) throw new KeepalivedError('it has no vrrp_instance, so there is nothing to import');
  const { cluster } = host;
  const file = new Editor(withoutSamples(text));
  const notes = [...translation.notes, ...translation.leftOver(statements)];
  if (cluster.quorum === undefined && cluster.nodes.length <= 2) {
    file.set(['quorum'], 'none', { comment: 'as with keepalived, nodes that are cut apart may both serve' });
    notes.push(
      'quorum: none lets two nodes that are cut apart both serve, as keepalived does; an arbiter prevents that',
    );
  }
  const names = cluster.packages.map(({ name }) => name);
  for (const [name, one] of packages) {
    if (names.includes(name)) throw new KeepalivedError(`there is a package ${name} already`);
    names.push(name);
    file.set(['packages', name], one);
  }
  return { text: file.text(), notes };
}

class Translation {
  readonly notes: string[] = [];
  readonly #all: readonly Statement[];
  readonly #host: Host;
  readonly #taken = new Set<Statement>();

  constructor(all: readonly Statement[], host: Host) {
    this.#all = all;
    this.#host = host;
  }

  /** One for each sync group, and for each instance that is in none. */
  packages(): [string, object][] {
    const groups = this.#take(this.#all, 'vrrp_sync_group').map((group) => ({
      head: group,
      instances: this.#entries(group, 'group').map((entry) => this.#defined('vrrp_instance', entry)),
    }));
    const alone = this.#take(this.#all, 'vrrp_instance').filter(
      (it) => !groups.some(({ instances }) => instances.includes(it)),
    );
    return [...groups, ...alone.map((it) => ({ head: it, instances: [it] }))].map(({ head, instances }) => {
      const name = (head.words[0] ?? '').replace(/[^A-Za-z0-9]+/g, '-').replace(/^-|-$/g, '');
      return [name, this.#package(head, instances)];
    });
  }

  leftOver(statements: readonly Statement[]): string[] {
    return statements.flatMap((it) => {
      if (OF_NO_USE.test(it.keyword)) return [];
      if (it.keyword === 'global_defs' || this.#taken.has(it))
        return LOOKED_INTO.test(it.keyword) ? this.leftOver(it.block) : [];
      if (LOOKED_INTO.test(it.keyword))
        return `${it.at}: ${it.keyword} ${it.words.join(' ')} is left out: nothing tracks it`;
      return noEquivalent(it.at, it.keyword);
    });
  }

  #package(head: Statement, instances: readonly Statement[]): object {
    const { cluster, self } = this.#host;
    const parts = [...new Set([head, ...instances])];
    const isMaster = instances.map((it) => this.#value(it, 'state')).includes('MASTER');
    const others = cluster.nodes.map(({ name }) => name).filter((name) => name !== self.name);
    if (!isMaster || others.length > 1)
      this.notes.push(`${head.at}: the priorities of the other hosts are not known here; look at the order of nodes`);
    const preempts = instances.flatMap((it) => this.#take(it.block, 'nopreempt')).length === 0;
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

  #addresses(instance: Statement): object[] {
    const nic = this.#value(instance, 'interface');
    const id = Number(this.#value(instance, 'virtual_router_id'));
    const hasMac = this.#take(instance.block, 'use_vmac').length > 0;
    const entries = ['virtual_ipaddress', 'virtual_ipaddress_excluded'].flatMap((it) => this.#entries(instance, it));
    // That of RFC 9568, section 7.3, but locally administered, as baton wants it.
    const mac = `02:00:5e:00:0${entries[0]?.keyword.includes(':') ? 2 : 1}:${id.toString(16).padStart(2, '0')}`;
    return entries.map(({ keyword: address, words, at }) => {
      const dev = words.includes('dev') ? words[words.indexOf('dev') + 1] : nic;
      const { name, nets } = this.#host.self;
      const net = nets.find(({ primary, standby }) => [primary, ...standby].includes(dev ?? ''))?.net;
      if (net === undefined) throw new KeepalivedError(`${at}: the cluster file has no NIC ${dev ?? ''} for ${name}`);
      if (words.includes('label')) this.notes.push(noEquivalent(at, 'label'));
      return { address, net, ...(hasMac && dev === nic && { mac }) };
    });
  }

  #routing(instance: Statement): object[] {
    const textOf = ({ keyword, words }: Statement): string => [keyword, ...words].join(' ');
    // Without `dev` a route fits whichever NIC is active.
    const route = (text: string): string => (/\bvia /.test(text) ? text.replace(/ dev \S+/, '') : text);
    const routes = this.#entries(instance, 'virtual_routes').flatMap((it) => {
      if (!it.words.includes('or')) return { route: route(textOf(it).replace(/\bgw /, 'via ')) };
      this.notes.push(noEquivalent(it.at, 'a route with "or"'));
      return [];
    });
    return [...routes, ...this.#entries(instance, 'virtual_rules').map((it) => ({ rule: textOf(it) }))];
  }

  #checks(part: Statement): object[] {
    const tracked = (list: string, kind: string): Statement[] =>
      this.#entries(part, list).map((entry) => {
        if (entry.words.includes('weight')) this.notes.push(noEquivalent(entry.at, 'weight'));
        return this.#defined(kind, entry);
      });
    const scripts = tracked('track_script', 'vrrp_script').map((script) => {
      const every = this.#value(script, 'interval') ?? '1';
      return {
        command: this.#command(script, 'script') ?? [],
        every: `${every}s`,
        timeout: `${this.#value(script, 'timeout') ?? every}s`,
        fall: this.#value(script, 'fall') ?? '1',
        rise: this.#value(script, 'rise') ?? '1',
      };
    });
    const processes = tracked('track_process', 'vrrp_track_process');
    return [...scripts, ...processes.map((it) => ({ process: this.#value(it, 'process') }))];
  }

  #notifications(part: Statement): object[] {
    const [master, backup, any] = ['notify_master', 'notify_backup', 'notify'].map((it) => this.#command(part, it));
    const about = [part.keyword === 'vrrp_sync_group' ? 'GROUP' : 'INSTANCE', part.words[0] ?? ''];
    const priority = this.#value(part, 'priority') ?? '100';
    const execs = [
      ...((master ?? backup) ? [{ start: master ?? '/bin/true', stop: backup ?? '/bin/true' }] : []),
      ...(any ? [{ start: [...any, ...about, 'MASTER', priority], stop: [...any, ...about, 'BACKUP', priority] }] : []),
    ];
    if (execs.length > 0)
      this.notes.push(
        `${part.at}: the exit code of a notify script counts here, and 1 disables the package; end it with exit 0`,
      );
    return execs.map((exec) => ({ exec, deferred: 'true' }));
  }

  #command(part: Statement, keyword: string): string[] | undefined {
    const statement = this.#take(part.block, keyword).at(-1);
    if (statement === undefined) return undefined;
    const [line = '', user] = statement.words;
    if (user !== undefined) this.notes.push(noEquivalent(statement.at, 'user'));
    const [program = '', ...words] = commandWords(line);
    const path = this.#host.locate(program);
    return path.startsWith('/') && !/[|&;<>`$]/.test(line) ? [path, ...words] : ['/bin/sh', '-c', line];
  }

  /** The block that the entry of a list names. */
  #defined(kind: string, { keyword: name, at }: Statement): Statement {
    const found = this.#all.find(({ keyword, words }) => keyword === kind && words[0] === name);
    if (found === undefined) throw new KeepalivedError(`${at}: there is no ${kind} ${name}`);
    this.#taken.add(found);
    return found;
  }

  #entries(part: Statement, list: string): Statement[] {
    return this.#take(part.block, list).flatMap(({ block }) => block);
  }

  #value(part: Statement, keyword: string): string | undefined {
    return this.#take(part.block, keyword).at(-1)?.words[0];
  }

  #take(statements: readonly Statement[], keyword: string): Statement[] {
    const found = statements.filter((it) => it.keyword === keyword);
    for (const it of found) this.#taken.add(it);
    return found;
  }
}

function noEquivalent(at: string, what: string): string {
  return `${at}: ${what} has no equivalent${Object.hasOwn(INSTEAD, what) ? `: ${INSTEAD[what]!}` : ''}`;
}
