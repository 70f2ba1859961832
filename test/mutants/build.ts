/** Bundles the explorer into one file, with or without a planted bug. */

import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { context, type BuildContext, type Plugin } from 'esbuild';
import { applyMutant, type Mutant } from './mutant.js';

/** The repository root. When compiled, this file is in `dist/test/mutants`, one level deeper. */
export const REPO_ROOT = fileURLToPath(
  new URL(import.meta.url.includes('/dist/') ? '../../..' : '../..', import.meta.url),
);

/** Bundled CommonJS packages need `require`. */
const BANNER =
  "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url);";

type SourceChange = Pick<Mutant, 'name' | 'edits'>;

export class MutantBuilder {
  readonly #entryPoint: string;
  #context: BuildContext | null = null;
  #mutant: SourceChange | null = null;
  #last: Promise<unknown> = Promise.resolve();

  /** `entryPoint` is relative to the repository root. */
  constructor(entryPoint = 'test/mutants/subject.ts') {
    this.#entryPoint = entryPoint;
  }

  /**
   * Returns the bundled source, without a bug if `mutant` is null. Builds run one at a time, because a build could
   * otherwise pick up another build's bug.
   */
  build(mutant: SourceChange | null): Promise<string> {
    const built = this.#last.then(() => this.#build(mutant));
    this.#last = built.catch(() => undefined);
    return built;
  }

  async #build(mutant: SourceChange | null): Promise<string> {
    this.#mutant = mutant;
    this.#context ??= await context({
      entryPoints: [join(REPO_ROOT, this.#entryPoint)],
      bundle: true,
      write: false,
      platform: 'node',
      target: 'node26',
      format: 'esm',
      banner: { js: BANNER },
      logLevel: 'silent',
      plugins: [this.#planting()],
    });
    const { outputFiles } = await this.#context.rebuild();
    return outputFiles![0]!.text;
  }

  async end(): Promise<void> {
    await this.#context?.dispose();
  }

  #planting(): Plugin {
    return {
      name: 'planting',
      setup: (build) => {
        build.onLoad({ filter: /\/(?:src|drivers)\/.*\.ts$/ }, async ({ path }) => {
          const mutant = this.#mutant;
          const file = relative(REPO_ROOT, path);
          if (mutant?.edits.some((edit) => edit.file === file) !== true) return null;
          return { contents: applyMutant(mutant, file, await readFile(path, 'utf8')), loader: 'ts' };
        });
      },
    };
  }
}
