/** The daemon's log: bunyan to standard output, or to a file that is bounded in size and rotated daily. */
import bunyan from 'bunyan';
import { basename, dirname } from 'node:path';
import type { Cluster } from '../config/cluster.js';
import { LastingFile } from './lasting-file.js';

/** One log file grows to this at most before it is rotated, so that `keep` files bound the disk. */
const FILE_SIZE = '10M';

/** `onTrouble`: as that of `LastingFile`; standard error is told, too. */
export function openLog(
  settings: Cluster['log'],
  node: string,
  onTrouble: (error: Error | null) => void = () => undefined,
): { log: bunyan; close: () => Promise<void> } {
  outlive(process.stdout);
  outlive(process.stderr);
  const make = (stream: NodeJS.WritableStream): bunyan =>
    bunyan.createLogger({
      name: 'batond',
      node,
      // Bunyan describes each stream that it is given, for an error that may never come. With a real one that takes 4 ms.
      streams: [
        { stream: { write: (line: string) => stream.write(line) } as NodeJS.WritableStream, level: settings.level },
      ],
      serializers: bunyan.stdSerializers,
    });
  if (settings.file === undefined) return { log: make(process.stdout), close: () => Promise.resolve() };
  const bounds = { path: dirname(settings.file), size: FILE_SIZE, interval: '1d', maxFiles: settings.keep };
  const complain = (error: Error | null): void => {
    if (error) process.stderr.write(`cannot write the log ${settings.file}: ${error.message}\n`);
    onTrouble(error);
  };
  const file = new LastingFile(basename(settings.file), bounds, complain);
  return { log: make(file), close: () => file.close() };
}

/** A full disk, or a reader that has gone, must not end the daemon. The listeners that the command line adds would throw. */
function outlive(stream: NodeJS.WriteStream): void {
  stream.removeAllListeners('error');
  stream.on('error', () => {});
}
