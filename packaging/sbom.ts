/** Generates the package's software bill of materials, in the JSON format of CycloneDX 1.5. */

import type { Release } from './control.js';
import type { BundledComponent } from './copyright.js';

/** The vendors and products under which the National Vulnerability Database lists the runtime, by package URL. */
const CPE_PRODUCTS: Record<string, string> = {
  'pkg:conda/nodejs': 'nodejs:node.js',
  'pkg:generic/node': 'nodejs:node.js',
  'pkg:conda/openssl': 'openssl:openssl',
  'pkg:generic/openssl': 'openssl:openssl',
};

/** Returns the CPE name of Node.js or OpenSSL. Scanners match the npm libraries by their package URL instead. */
function cpeOf({ purl, version }: Pick<BundledComponent, 'purl' | 'version'>): string | undefined {
  const product = CPE_PRODUCTS[purl.slice(0, purl.lastIndexOf('@'))];
  return product === undefined ? undefined : `cpe:2.3:a:${product}:${version}:*:*:*:*:*:*:*`;
}

/** The document has no random serial number, so that the build stays reproducible. */
export function sbomText(release: Release, bundled: readonly BundledComponent[]): string {
  // npm may install the same version of a library in several directories.
  const unique = new Map(bundled.map((it) => [it.purl, it]));
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: {
      timestamp: release.date.toISOString(),
      component: { type: 'application', name: 'baton', version: release.version },
    },
    components: [...unique.values()].map(({ name, version, license, purl }) => ({
      type: 'library',
      'bom-ref': purl,
      name,
      version,
      purl,
      cpe: cpeOf({ purl, version }),
      ...(license !== '' && { licenses: [{ expression: license }] }),
    })),
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
