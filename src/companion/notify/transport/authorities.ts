/** Lists the certificate authorities that notifications trust. By itself, Node ignores those of the system. */

import { readFileSync } from 'node:fs';
import { rootCertificates } from 'node:tls';

/** The bundles of Debian, Red Hat, SUSE and Alpine. */
const SYSTEM_BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** Returns certificates in PEM format. The files are read for each connection, so a new authority needs no restart. */
export function trustedAuthorities(): string[] {
  const { SSL_CERT_FILE, NODE_EXTRA_CA_CERTS } = process.env;
  const system = (SSL_CERT_FILE ? [SSL_CERT_FILE] : SYSTEM_BUNDLES).flatMap(readBundle).slice(0, 1);
  // An explicit list replaces both of Node's own sources.
  return [...rootCertificates, ...system, ...(NODE_EXTRA_CA_CERTS ? readBundle(NODE_EXTRA_CA_CERTS) : [])];
}

function readBundle(path: string): string[] {
  try {
    return [readFileSync(path, 'utf8')];
  } catch {
    return [];
  }
}
