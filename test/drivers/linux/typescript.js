/**
 * `node --import ./typescript.js script.ts` runs TypeScript without a build, including in worker threads. Each import
 * of `x.js` for which `x.ts` exists is transpiled on load, and the result is cached for all such processes. Tests use
 * this when they need a separate process, such as one in another network namespace.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { register } from 'node:module';
import { fileURLToPath } from 'node:url';

const CACHE = fileURLToPath(new URL('../../../node_modules/.cache/transpiled/', import.meta.url));

const inHooksThread = import.meta.url.endsWith('?hooks');
if (!inHooksThread) register(`${import.meta.url}?hooks`);

export async function resolve(specifier, context, next) {
  if (/^(\.|file:)/.test(specifier) && specifier.endsWith('.js')) {
    const source = new URL(specifier.replace(/\.js$/, '.ts'), context.parentURL);
    if (existsSync(fileURLToPath(source))) return { url: source.href, shortCircuit: true };
  }
  return next(specifier, context);
}

export async function load(url, context, next) {
  if (!url.endsWith('.ts')) return next(url, context);
  const path = fileURLToPath(url);
  return { format: 'module', source: await transpiled(path, readFileSync(path, 'utf8')), shortCircuit: true };
}

/**
 * Returns the transpiled source, from the cache if possible, because loading the TypeScript compiler takes longer than
 * everything else.
 */
async function transpiled(path, text) {
  const cached = `${CACHE}${createHash('sha256').update(`${path}\n${text}`).digest('hex')}.js`;
  if (existsSync(cached)) return readFileSync(cached, 'utf8');
  const { default: typescript } = await import('typescript');
  const { outputText } = typescript.transpileModule(text, {
    fileName: path,
    compilerOptions: { module: 99, target: 10, verbatimModuleSyntax: true, inlineSourceMap: true },
  });
  mkdirSync(CACHE, { recursive: true });
  writeFileSync(`${cached}.${process.pid}`, outputText);
  renameSync(`${cached}.${process.pid}`, cached);
  return outputText;
}
