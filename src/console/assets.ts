/** The page's own files. They say nothing of the cluster, and so need no token. */
import { readdirSync, readFileSync } from 'node:fs';
import { PATTERNS } from '../drill/picture/page.js';
import { DARK, LIGHT, paletteStyle, variables } from '../drill/picture/palette.js';
import { packageRoot } from '../version.js';

export interface Asset {
  type: string;
  text: string;
}

const COMPILED = new URL('dist/src/', packageRoot());
const BROWSER = 'console/browser/';
/** What the browser's modules import beside each other. */
const SHARED = ['cli/output/words.js'];

/** By their paths. They are read at once, so that an upgrade under a running daemon cannot mix two versions. */
export function readAssets(): Map<string, Asset> {
  const read = (path: string): string => readFileSync(new URL(path, COMPILED), 'utf8');
  const own = readdirSync(new URL(BROWSER, COMPILED)).filter((name) => name.endsWith('.js'));
  const modules = [...own.map((name) => BROWSER + name), ...SHARED];
  const style = [
    paletteStyle().source,
    `:root[data-theme=light]{color-scheme:light;${variables(LIGHT)}}`,
    `:root[data-theme=dark]{color-scheme:dark;${variables(DARK)}}`,
    ...['drill/picture/page.css', 'console/frame.css', 'console/parts.css'].map(read),
  ];
  return new Map([
    ['/', { type: 'text/html', text: read('console/page.html').replace('<!-- patterns -->', PATTERNS.source) }],
    ['/style.css', { type: 'text/css', text: style.join('\n') }],
    ['/icon.svg', { type: 'image/svg+xml', text: read('console/icon.svg') }],
    ...modules.map((path): [string, Asset] => [`/${path}`, { type: 'text/javascript', text: read(path) }]),
  ]);
}
