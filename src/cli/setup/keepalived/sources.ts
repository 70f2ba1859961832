/** Decides which node each file on the command line belongs to, and parses the file as that node would. */

import { existsSync } from 'node:fs';
import type { ClusterNode } from '../../../base/cluster.js';
import { unknownNameMessage } from '../../../config/problem.js';
import type { ImportContext, NodeSource } from './node-file.js';
import { nodeWithAddress } from './protocol.js';
import { KeepalivedError } from './statement.js';
import { parseKeepalivedFile } from './syntax.js';

export interface ImportRequest {
  /** Each is `FILE` or `NODE=FILE`. */
  files: readonly string[];
  /** The name of this host, which need not be a node if every file names its node. */
  self: string;
  /** Each is `NODE=ID`, for a node whose keepalived knows itself by another name. */
  configIds?: readonly string[];
}

interface GivenFile {
  path: string;
  node: ClusterNode | undefined;
}

export function readSources(request: ImportRequest, context: ImportContext): NodeSource[] {
  const { cluster, notes } = context;
  const ids = new Map(
    (request.configIds ?? []).map((text) => {
      const [, name, id] = /^([^=]+)=(.+)$/.exec(text) ?? [];
      if (id === undefined) throw new KeepalivedError(`--config-id needs NODE=ID, such as alpha=main, but got ${text}`);
      return [nodeNamed(name!, context), id];
    }),
  );
  const idOf = (node: ClusterNode): string => ids.get(node) ?? node.name;
  const texts = new Map<string, string>();
  const given = assignNodes(request, texts, context);
  const conditions = new Map<string, string>();
  const read = (path: string, node: ClusterNode, isCopy: boolean): NodeSource => ({
    node,
    path,
    statements: parseKeepalivedFile(path, { configId: idOf(node), notes, conditions, texts, isCopy }),
  });
  const sources = given.map(({ path, node }) => read(path, node!, given.length > 1 && node!.name !== request.self));
  if (conditions.size === 0) return sources;

  const unknown = [...conditions].filter(([id]) => !cluster.nodes.some((node) => idOf(node) === id));
  if (unknown.length > 0 && sources.some(({ node }) => !ids.has(node) && !conditions.has(node.name))) {
    const [id, at] = unknown[0]!;
    throw new KeepalivedError(
      `${at}: the condition @${id} names no node of the cluster; say which node keepalived knows by each name, for example: --config-id ${sources[0]!.node.name}=${id}`,
    );
  }
  for (const [id, at] of unknown) {
    notes.add(at, `the condition @${id} names no node of the cluster; if it means one, use --config-id NODE=${id}`);
  }
  if (sources.length > 1) return sources;
  // A file with conditions is written to be shared, so it also describes the other nodes.
  const { node: own, path } = sources[0]!;
  const named = cluster.nodes.filter((node) => node !== own && conditions.has(idOf(node)));
  const others = named.length > 0 || unknown.length > 0 ? named : cluster.nodes.filter((node) => node !== own);
  if (others.length > 0) {
    notes.add(
      path,
      `the file has conditions, so it was also read as the file of ${others.map(({ name }) => name).join(', ')}`,
    );
  }
  return [...sources, ...others.map((node) => read(path, node, false))];
}

function nodeNamed(name: string, { cluster }: ImportContext): ClusterNode {
  const found = cluster.nodes.find((node) => node.name === name);
  if (found) return found;
  const names = cluster.nodes.map((node) => node.name);
  throw new KeepalivedError(unknownNameMessage('node', name, names));
}

function assignNodes({ files, self }: ImportRequest, texts: Map<string, string>, context: ImportContext): GivenFile[] {
  const { cluster, notes } = context;
  if (files.length > cluster.nodes.length) {
    throw new KeepalivedError(
      `${files.length} files were given, but the cluster has only ${cluster.nodes.map(({ name }) => name).join(', ')}; give one file for each node, and add missing nodes with baton join first`,
    );
  }
  const given = files.map((text): GivenFile => {
    const [, name, path] = existsSync(text) ? [] : (/^([^=/]+)=(.+)$/.exec(text) ?? []);
    return path === undefined ? { path: text, node: undefined } : { path, node: nodeNamed(name!, context) };
  });
  const twice = given.find(({ node }, i) => node && given.findIndex((other) => other.node === node) < i);
  if (twice) throw new KeepalivedError(`node ${twice.node!.name} was given two files; give one file for each node`);
  if (given.length === 1) return [{ ...given[0]!, node: given[0]!.node ?? nodeNamed(self, context) }];

  const unnamed = given.filter(({ node }) => node === undefined);
  const free = (): ClusterNode[] => cluster.nodes.filter((node) => given.every((it) => it.node !== node));
  const assign = (file: GivenFile, node: ClusterNode | undefined, why: string): void => {
    if (file.node !== undefined || node === undefined) return;
    file.node = node;
    notes.add(file.path, `the file was taken to belong to ${node.name}, ${why}; to choose its node, write NODE=FILE`);
  };
  for (const file of unnamed) {
    const names = namesSuggestedBy(file.path, texts, context);
    const suggested = names.flatMap((name) => free().filter((node) => node.name === name));
    assign(file, suggested[0], 'judging by its source address, path or router_id');
  }
  for (const file of unnamed) {
    assign(file, free().find(({ name }) => name === self) ?? free()[0], 'judging by the order of the arguments');
  }
  return given;
}

/** Returns the node names that a file suggests, the most reliable first. */
function namesSuggestedBy(
  path: string,
  texts: Map<string, string>,
  { cluster }: ImportContext,
): (string | undefined)[] {
  const inner = parseKeepalivedFile(path, { texts }).flatMap(({ block }) => block);
  const valuesOf = (pattern: RegExp): (string | undefined)[] =>
    inner.filter(({ keyword }) => pattern.test(keyword)).map(({ words }) => words[0]);
  const inPath = cluster.nodes.filter(({ name }) => new RegExp(`(?:^|[/._-])${name}(?:$|[/._-])`).test(path));
  return [
    ...valuesOf(/^(?:unicast|mcast)_src_ip$/).map((address) => nodeWithAddress(cluster, address)),
    ...(inPath.length === 1 ? [inPath[0]!.name] : []),
    ...valuesOf(/^router_id$/).map((id) => id?.split('.')[0]),
  ];
}
