/** Runs a baton command in a child process, so that the web console stays responsive in the meantime. */

import { runTool, type ToolOptions } from '../../../drivers/host-tool.js';
import { batonExecutablePath } from '../../config/version.js';

const OUTPUT_MAX = 16 * 1024 * 1024;

export interface ChildCommandResult {
  ok: boolean;
  stdout: string;
  /** The command's standard error, or the reason why it did not finish. */
  stderr: string;
}

export async function runBatonCommand(args: string[], limits: ToolOptions): Promise<ChildCommandResult> {
  const options = { ...limits, outputMaxBytes: OUTPUT_MAX, env: { ...process.env, NO_COLOR: '1' } };
  const { code, failure, stdout, stderr } = await runTool(process.execPath, [batonExecutablePath(), ...args], options);
  return { ok: code === 0, stdout, stderr: typeof code === 'number' ? stderr : `baton ${args[0]} ${failure}` };
}
