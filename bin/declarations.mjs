/**
 * Writes the type declarations of the client and of all types that it refers to. esbuild does not generate
 * declarations, and TypeScript needs a second or two for them, so this runs only when the npm package is built.
 */

import { join } from 'node:path';

/** Writes each declaration file next to its module in `folder`, which contains the compiled files. */
export async function writeDeclarations(root, folder) {
  const { default: ts } = await import('typescript');
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, root);
  const program = ts.createProgram([join(root, 'src/client/index.ts')], {
    ...options,
    outDir: folder,
    noEmit: false,
    incremental: false,
    declaration: true,
    emitDeclarationOnly: true,
    // `npm run lint` checks the types.
    noCheck: true,
    types: [],
  });
  const { emitSkipped, diagnostics } = program.emit();
  const errors = diagnostics.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'));
  if (emitSkipped || errors.length > 0) {
    throw new Error(`the type declarations of the client could not be generated: ${errors.join('; ')}`);
  }
}
