/** An etcd that stays in reach when all nets of a node are gone: on a net of its own, which carries neither heartbeats nor packages. */
export const STORE = '10.99.0.9';
const SWITCH = 'store';
const NET = 'storage';
const NIC = 'st0';
/** As of every drawn net: no alarm for too much of it outlives a run. */
const LIMITS = { upDelay: '500ms', flapMax: 1000 };

type Written = Record<string, unknown>;

/** Of the n-th node, from 1 on. */
function entry(n: number): Written {
  return { [NET]: { primary: NIC, address: `10.99.0.${n}/24` } };
}

/** The topology with that net. */
export function wireStorage(switches: readonly string[], nics: Readonly<Record<string, Record<string, string>>>) {
  return {
    switches: [...switches, SWITCH],
    nodes: Object.fromEntries(Object.entries(nics).map(([node, own]) => [node, { ...own, [NIC]: SWITCH }])),
    etcd: { switch: SWITCH, addresses: [`${STORE}/24`] },
  };
}

/** The cluster file, or what a later one replaces of it, with that net: keys that it does not have it does not get. */
export function fileStorage(file: Written): Written {
  const nodes = Object.entries((file['nodes'] ?? {}) as Record<string, Written>);
  return {
    ...file,
    ...(file['nets'] !== undefined && { nets: { ...(file['nets'] as Written), [NET]: LIMITS } }),
    ...(nodes.length > 0 && {
      nodes: Object.fromEntries(nodes.map(([name, own], n) => [name, { ...own, ...entry(n + 1) }])),
    }),
    ...(file['quorum'] !== undefined && {
      quorum: { ...(file['quorum'] as Written), arbiter: { etcd: { endpoints: [`http://${STORE}:2379`] } } },
    }),
  };
}
