import { Args, Flags } from '@oclif/core';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseCluster } from '../../config/parse.js';
import { textOf } from '../../config/text-file.js';
import { withNode, type Draft } from '../../first-file/draft.js';
import { quoted } from '../../shell-word.js';
import { EXIT, Failure } from '../command.js';
import { DraftingCommand, nodeFlag, replaceFile, type Drafted } from '../drafting-command.js';
import { shellOn } from '../other-host.js';

export default class Join extends DraftingCommand {
  static override summary = 'make this host a node of the cluster that another host has';
  static override description =
    'Fetches cluster file and key from that host by ssh. If the file does not have this host yet, it is added with the NICs that "baton discover" finds, and the file is written there, too. No daemon is started or restarted.';
  static override examples = [
    '<%= config.bin %> <%= command.id %> alpha',
    '<%= config.bin %> <%= command.id %> admin@alpha --sudo',
    '<%= config.bin %> <%= command.id %> root@10.77.0.1 --node beta --ssh "ssh -p 2222" --dry-run',
  ];
  static override args = {
    host: Args.string({ description: 'a node, as ssh reaches it: as root, or with --sudo', required: true }),
  };
  static override flags = {
    node: nodeFlag,
    ssh: Flags.string({ description: 'the command that reaches it, with its options', default: 'ssh' }),
    sudo: Flags.boolean({ description: 'become root there by sudo', default: false }),
    'dry-run': Flags.boolean({ description: 'print the file, and write nothing', default: false }),
  };

  async run(): Promise<Drafted> {
    const { args, flags } = await this.parse(Join);
    const { host } = args;
    if (host.startsWith('-')) throw new Failure(`${host} is no name of a host`, EXIT.usage);
    const path = resolve(flags.config);
    const there = shellOn(host, flags);
    const theirs = there(reading(path, 'baton discover --write'));
    const text = textOf(theirs);
    const cluster = parseCluster(text, `${host}:${path}`);
    const isNew = !cluster.nodes.some(({ name }) => name === flags.node);
    const draft: Draft | null = isNew
      ? withNode(text, cluster, flags.node, await this.surveyHost())
      : { text, notes: [] };
    if (draft === null) throw new Failure(`this host has no address in a subnet of the nodes of ${cluster.name}`);
    if (flags['dry-run']) return this.deliver(draft, null);
    this.demandValid(draft);
    takeKey(cluster.key, there(reading(cluster.key, 'baton keygen')).toString());
    if (isNew) there(replacing(path, theirs), draft.text);
    const done = this.deliver(draft, path);
    if (isNew)
      this.log(
        `wrote it on ${host}, too; other nodes fetch it by the same command, or by "baton apply" there if batond runs`,
      );
    this.log(
      isNew && cluster.packages.length === 0
        ? `next: write packages into the file on ${host}, and fetch it again by this command`
        : 'next, on each node: baton check --host; baton doctor; systemctl enable --now batond',
    );
    return done;
  }
}

/** Throws Failure. */
function takeKey(path: string, key: string): void {
  if (!existsSync(path)) replaceFile(path, key, 0o600);
  else if (readFileSync(path, 'utf8') !== key)
    throw new Failure(`${path} is another key than that of the cluster; remove it if no cluster needs it`);
}

/** A script that prints the file, or says what to do about it. `maker`: the command that makes it. */
function reading(path: string, maker: string): string {
  const refuse = (why: string): string => `{ echo ${quoted(why)} >&2; exit 1; }`;
  const closed = refuse(`this user may not read ${path}; log in as root, or add --sudo`);
  return [
    `f=${quoted(path)}; d=${quoted(dirname(path))}`,
    `[ ! -d "$d" ] || [ -x "$d" ] || ${closed}`,
    `[ -e "$f" ] || ${refuse(`there is no ${path} yet; do there: ${maker}`)}`,
    `[ -r "$f" ] || ${closed}`,
    'cat "$f"',
  ].join('; ');
}

/** A script that puts its input in place of the file, if that is still as it was. Owner and mode stay. */
function replacing(path: string, before: Buffer): string {
  const digest = createHash('sha256').update(before).digest('hex');
  return [
    `f=${quoted(path)}`,
    `{ sha256sum < "$f" | grep -q ${digest} || { echo "$f was changed meanwhile" >&2; exit 1; }; }`,
    'cp -p "$f" "$f.before"',
    'cp -p "$f" "$f.new"',
    'cat > "$f.new"',
    'mv "$f.new" "$f"',
  ].join(' && ');
}
