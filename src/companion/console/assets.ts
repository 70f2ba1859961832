/** Reads the static files of the web console. */

import { readdirSync, readFileSync } from 'node:fs';
import { packageRoot } from '../../config/version.js';
import { HATCH_PATTERNS } from '../../render/html/page.js';
import { DARK_SCHEME, LIGHT_SCHEME, paletteStyle, cssVariables } from '../../render/html/palette.js';
import type { Asset } from './http/channel.js';

const COMPILED = new URL('dist/src/', packageRoot());
const BROWSER = 'companion/console/browser/';
/** The modules outside the browser directory that the browser code imports. */
const SHARED = ['render/text/words.js'];

/**
 * Returns the static files, keyed by URL path. They are all read up front, so that an upgrade while the daemon runs
 * cannot mix two versions.
 */
export function readAssets(): Map<string, Asset> {
  const read = (path: string): string => readFileSync(new URL(path, COMPILED), 'utf8');
  const own = readdirSync(new URL(BROWSER, COMPILED)).filter((name) => name.endsWith('.js'));
  const modules = [...own.map((name) => BROWSER + name), ...SHARED];
  const style = [
    paletteStyle().source,
    `:root[data-theme=light]{color-scheme:light;${cssVariables(LIGHT_SCHEME)}}`,
    `:root[data-theme=dark]{color-scheme:dark;${cssVariables(DARK_SCHEME)}}`,
    read('render/html/page.css'),
    ...['frame', 'parts', 'ports', 'paths'].map((name) => read(`companion/console/${name}.css`)),
  ];
  return new Map([
    [
      '/',
      {
        type: 'text/html',
        text: read('companion/console/page.html').replace('<!-- patterns -->', HATCH_PATTERNS.source),
      },
    ],
    ['/style.css', { type: 'text/css', text: style.join('\n') }],
    ['/icon.svg', { type: 'image/svg+xml', text: read('companion/console/icon.svg') }],
    ...modules.map((path): [string, Asset] => [`/${path}`, { type: 'text/javascript', text: read(path) }]),
  ]);
}
