/**
 * Adds the VRRP part of keepalived configurations to a baton configuration (see docs/deploying/migrating.md).
 * Each node's file is translated on its own, and the results are then paired and merged.
 */

import type { Cluster } from '../../../base/cluster.js';
import { ConfigEditor } from '../../../config/editor.js';
import { movesAddressesBeyondLan } from '../../../config/rules/warnings.js';
import { keepServingWithoutTarget, stripCommentedConfigSamples, type ConfigDraft } from '../draft.js';
import { thisHost, type ImportHost } from './host.js';
import type { ImportedMail } from './mail.js';
import { inPreferredOrder, mergeViews } from './merge.js';
import { noteDependenceOnOtherNodes } from './node-addresses.js';
import { NodeFile, type ImportContext } from './node-file.js';
import { translateNodeFile, type PackageView } from './node-packages.js';
import { pairViews, withAssumedViews } from './pairing.js';
import { readSources, type ImportRequest } from './sources.js';
import { ImportNotes, KeepalivedError } from './statement.js';
import { translateTiming } from './timing.js';

export interface ImportedPackage {
  name: string;
  /** The position of the instance or sync group in the preferred node's file. */
  at: string;
  /** Whether a standby node preempts under keepalived, although the package does not. */
  losesPreemption: boolean;
}

export interface KeepalivedImport extends Required<ConfigDraft> {
  packages: ImportedPackage[];
}

/** Returns the configuration `text`, which describes `cluster`, with the translated packages added. Throws `KeepalivedError`. */
export function importKeepalived(
  text: string,
  cluster: Cluster,
  request: ImportRequest,
  host: ImportHost = thisHost,
): KeepalivedImport {
  const context = { cluster, host: withCachedAnswers(host), notes: new ImportNotes() };
  const sources = readSources(request, context);
  const translated = sources.map((source) => translateNodeFile(new NodeFile(source, context)));
  const editor = new ConfigEditor(stripCommentedConfigSamples(text));
  const needsQuorum = cluster.quorum === undefined && cluster.nodes.length <= 2;
  if (needsQuorum) {
    editor.set(['quorum'], 'none', {
      comment: 'as with keepalived, both nodes may serve if they lose contact (split brain)',
    });
  }
  if (needsQuorum && editor.scalar(['onTargetLoss']) === undefined && !movesAddressesBeyondLan(cluster)) {
    keepServingWithoutTarget(editor);
  }
  const names = new Set(cluster.packages.map(({ name }) => name));
  const allViews = translated.flatMap(({ views }) => views);
  const nodeTimeoutMs = translateTiming(
    editor,
    allViews.flatMap(({ masterDownTimes }) => masterDownTimes),
    context,
  );
  const packages: ImportedPackage[] = [];
  for (const known of pairViews(allViews, context)) {
    const name = packageName(known[0]!);
    if (names.has(name)) {
      throw new KeepalivedError(
        `a package named ${name} already exists; rename or remove it, or rename the keepalived instance, and import again`,
      );
    }
    names.add(name);
    const views = translated.length === 1 ? withAssumedViews(known[0]!, sources[0]!.path, context) : known;
    if (translated.length > 1) noteMissingNodes(views, context);
    for (const view of views) noteDependenceOnOtherNodes(view, context);
    editor.set(['packages', name], mergeViews(views, context, nodeTimeoutMs));
    const { at, preempts } = inPreferredOrder(views)[0]!;
    packages.push({ name, at, losesPreemption: !preempts && views.some((view) => view.preempts) });
  }
  addMailReceivers(
    editor,
    translated.flatMap(({ mail }) => mail ?? []),
    context,
  );
  const { notes, mustFix } = context.notes.list();
  if (needsQuorum) {
    notes.push(
      'the file uses quorum: none, so as with keepalived, both nodes may serve if they lose contact (split brain); add an arbiter to prevent this',
    );
  }
  return { text: editor.text(), notes, mustFix, packages };
}

function packageName({ name }: PackageView): string {
  const usable = name.replace(/[^A-Za-z0-9]+/g, '-').slice(0, 63);
  return usable.replace(/^-|-$/g, '') || 'vrrp';
}

function noteMissingNodes(views: readonly PackageView[], { cluster, notes }: ImportContext): void {
  const missing = cluster.nodes.map(({ name }) => name).filter((name) => views.every(({ node }) => node !== name));
  const { at, name } = views[0]!;
  if (missing.length > 0) {
    notes.add(at, `${name} does not run on ${missing.join(', ')}, because no file defines it for that node`);
  }
}

/** The nodes' files usually differ only in the sender, and one receiver serves the whole cluster. */
function addMailReceivers(editor: ConfigEditor, mails: readonly ImportedMail[], { cluster }: ImportContext): void {
  const existing = cluster.notify ?? [];
  const keyOf = ({ to, server }: { to: readonly string[]; server: string }): string => `${server} ${to.join()}`;
  const known = new Set(existing.flatMap((it) => (it.kind === 'mail' ? keyOf(it) : [])));
  const added = mails
    .filter((mail) => !known.has(keyOf(mail)) && known.add(keyOf(mail)))
    .map((mail) => ({ mail, events: ['packages'] }));
  if (existing.length === 0 && added.length > 0) editor.set(['notify'], added);
  else added.forEach((it, i) => editor.set(['notify', String(existing.length + i)], it, { isLine: true }));
}

/** Many instances usually share a few scripts and users. */
export function withCachedAnswers({ locate, inspect, hasUser }: ImportHost): ImportHost {
  const cached = <T>(ask: (key: string) => T): ((key: string) => T) => {
    const answers = new Map<string, T>();
    return (key) => (answers.has(key) ? answers : answers.set(key, ask(key))).get(key) as T;
  };
  return { locate: cached(locate), inspect: cached(inspect), hasUser: cached(hasUser) };
}
