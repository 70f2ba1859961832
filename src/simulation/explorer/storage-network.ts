/**
 * Places etcd on a dedicated network without heartbeats or packages, so that it stays reachable when all other networks
 * of a node fail.
 */
export const STORAGE_ETCD_ADDRESS = '10.99.0.9';
const SWITCH = 'store';
const NET = 'storage';
const NIC = 'st0';
/**
 * The same flap damping settings as on every other generated network, so that no alarm about a flapping interface
 * remains at the end of a run.
 */
const LIMITS = { upDelay: '500ms', flapMax: 1000 };

type Written = Record<string, unknown>;

/** Returns the storage network entry of the n-th node, counted from 1. */
function entry(n: number): Written {
  return { [NET]: { primary: NIC, address: `10.99.0.${n}/24` } };
}

/** Returns the topology with the storage network added. */
export function addStorageNetToTopology(
  switches: readonly string[],
  nics: Readonly<Record<string, Record<string, string>>>,
) {
  return {
    switches: [...switches, SWITCH],
    nodes: Object.fromEntries(Object.entries(nics).map(([node, own]) => [node, { ...own, [NIC]: SWITCH }])),
    etcd: { switch: SWITCH, addresses: [`${STORAGE_ETCD_ADDRESS}/24`] },
  };
}

/**
 * Adds the storage network to a configuration file, or to the keys that a later file replaces. Top-level keys that are
 * absent stay absent.
 */
export function addStorageNetToConfig(file: Written): Written {
  const nodes = Object.entries((file['nodes'] ?? {}) as Record<string, Written>);
  return {
    ...file,
    ...(file['nets'] !== undefined && { nets: { ...(file['nets'] as Written), [NET]: LIMITS } }),
    ...(nodes.length > 0 && {
      nodes: Object.fromEntries(nodes.map(([name, own], n) => [name, { ...own, ...entry(n + 1) }])),
    }),
    ...(file['quorum'] !== undefined && {
      quorum: {
        ...(file['quorum'] as Written),
        arbiter: { etcd: { endpoints: [`http://${STORAGE_ETCD_ADDRESS}:2379`] } },
      },
    }),
  };
}
