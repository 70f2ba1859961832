/**
 * Writes the type declarations of the client, and of all types that it names. esbuild writes none, and TypeScript takes a second
 * or two for it, so this is done only when a package is made.
 */
import { join } from 'node:path';

/** `folder`: where the compiled files are. Each declaration is put beside its module. */
export async function declare(root, folder) {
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
  const faults = diagnostics.map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'));
  if (emitSkipped || faults.length > 0) throw new Error(`the client's types are not written: ${faults.join('; ')}`);
}
