/**
 * Creates the certificates of a scenario run: a CA, etcd's server certificate and the nodes' client certificate. The
 * latter two can be made to expire.
 */

import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scenario } from '../scenario/scenario.js';
import { runOrThrow } from './shell.js';

export type CertificateRole = 'server' | 'client';

const VALID_DAYS = 30;
/** A negative validity period produces a certificate that has already expired. */
const EXPIRED_DAYS = -1;
const EC = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];

export class LabCertificates {
  readonly #folder: string;

  private constructor(folder: string) {
    this.#folder = folder;
  }

  /** Creates all certificates. `addresses` are the etcd members' IP addresses, without prefix lengths. */
  static async make(folder: string, addresses: readonly string[]): Promise<LabCertificates> {
    await mkdir(folder, { mode: 0o700 });
    const made = new LabCertificates(folder);
    const days = ['-days', `${VALID_DAYS}`];
    await made.#openssl('req', '-x509', ...EC, ...made.#files('authority'), '-subj', '/CN=authority', ...days);
    const names = `subjectAltName=${['127.0.0.1', ...addresses].map((address) => `IP:${address}`).join(',')}`;
    for (const role of ['server', 'client'] as const) {
      const files = ['-keyout', made.path(`${role}.key`), '-out', made.path(`${role}.csr`)];
      await made.#openssl('req', ...EC, ...files, '-subj', `/CN=${role}`, '-addext', names);
      await made.#issue(role, VALID_DAYS);
    }
    return made;
  }

  path(name: string): string {
    return join(this.#folder, name);
  }

  /** Replaces the certificate file with an expired certificate. */
  expire(role: CertificateRole): Promise<void> {
    return this.#issue(role, EXPIRED_DAYS);
  }

  renew(role: CertificateRole): Promise<void> {
    return this.#issue(role, VALID_DAYS);
  }

  async #issue(role: CertificateRole, days: number): Promise<void> {
    const authority = ['-CA', this.path('authority.pem'), '-CAkey', this.path('authority.key'), '-CAcreateserial'];
    const files = ['-in', this.path(`${role}.csr`), '-out', this.path(`${role}.pem`)];
    await this.#openssl('x509', '-req', ...files, ...authority, '-copy_extensions', 'copy', '-days', `${days}`);
  }

  #files(name: string): string[] {
    return ['-keyout', this.path(`${name}.key`), '-out', this.path(`${name}.pem`)];
  }

  async #openssl(...args: string[]): Promise<void> {
    await runOrThrow('openssl', args);
  }
}

/** Returns the cluster configuration with the paths of the nodes' certificates added. */
export function withCertificates(
  cluster: Scenario['cluster'],
  certificates: LabCertificates | null,
): Scenario['cluster'] {
  if (certificates === null) return cluster;
  const { quorum, ...rest } = cluster as { quorum?: { arbiter?: { etcd?: object } } };
  const files = {
    ca: certificates.path('authority.pem'),
    cert: certificates.path('client.pem'),
    key: certificates.path('client.key'),
  };
  const arbiter = { etcd: { ...quorum?.arbiter?.etcd, ...files } };
  return { ...rest, quorum: { ...quorum, arbiter } };
}
