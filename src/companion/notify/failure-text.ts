/** Words a failed delivery, with a remedy if the cause lies in the setup of this host. */

import { existsSync } from 'node:fs';
import type { NotifyDestination } from '../../base/model/notification.js';

/** OpenSSL's codes for a certificate that no trusted authority has signed. */
const UNTRUSTED: readonly string[] = [
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
];
const PROXY_VARIABLES: readonly string[] = [
  'https_proxy',
  'HTTPS_PROXY',
  'http_proxy',
  'HTTP_PROXY',
  'all_proxy',
  'ALL_PROXY',
];
/** The directories for local authorities on Debian, Red Hat and SUSE, each with the command that activates them. */
const TRUST_STORES: readonly { folder: string; command: string }[] = [
  { folder: '/usr/local/share/ca-certificates', command: 'update-ca-certificates' },
  { folder: '/etc/pki/ca-trust/source/anchors', command: 'update-ca-trust' },
  { folder: '/etc/pki/trust/anchors', command: 'update-ca-certificates' },
];

export function describeDeliveryError(
  to: NotifyDestination,
  { message, code = '', syscall }: NodeJS.ErrnoException,
): string {
  // Node's own message recommends an option of the node command, which does not apply to baton.
  if (UNTRUSTED.includes(code)) return `the server's certificate is not trusted (${code}); ${adviseOnAuthority()}`;
  // Only the variable's name is shown, because its value may contain a password.
  const variable = PROXY_VARIABLES.find((name) => process.env[name]);
  if (to.kind === 'webhook' && to.proxy === undefined && syscall === 'getaddrinfo' && variable !== undefined) {
    return `${message}; baton ignores ${variable}, so set the webhook's "proxy" key if it needs that proxy`;
  }
  return message;
}

function adviseOnAuthority(): string {
  if (process.env['SSL_CERT_FILE']) return 'to trust its authority, add that to the file that SSL_CERT_FILE names';
  const installed = TRUST_STORES.find(({ folder }) => existsSync(folder));
  const { folder, command } = installed ?? TRUST_STORES[0]!;
  const install = installed ? '' : 'install the package ca-certificates, ';
  return `to trust its authority, ${install}save the authority's certificate as ${folder}/NAME.crt and run ${command}`;
}
