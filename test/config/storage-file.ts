/** Returns a configuration file with two nodes and the package db. */
export const storageConfigText = (resources: string, keys = '', top = ''): string => `
cluster: shop
key: /key
${top.startsWith('quorum') ? '' : 'quorum: { arbiter: { disk: /dev/vote } }'}
${top}
nets: { public: { heartbeat: public } }
nodes:
  alpha: { public: { primary: eth0, address: 10.77.0.1/24 } }
  beta: { public: { primary: eth0, address: 10.77.0.2/24 } }
packages: { db: { nodes: [alpha, beta], resources: [${resources}], ${keys} } }`;

export const ocfAgentResource = (type: string, parameters = ''): string =>
  `{ ocf: { agent: "ocf:heartbeat:${type}", parameters: { ${parameters} } } }`;
