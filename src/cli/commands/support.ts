import { Flags } from '@oclif/core';
import { writeArchive, type Contents } from '../../support/archive.js';
import { BatonCommand, Failure } from '../command.js';
import { interruptible } from '../interruption.js';
import { paintFor } from '../output/paint.js';
import { plural } from '../output/words.js';
import { ProgressLine } from '../progress-line.js';

const UNWRITABLE: Readonly<Record<string, string>> = {
  EEXIST: 'it exists, and is left as it is',
  ENOENT: 'its directory does not exist',
  ENOTDIR: 'a part of the path is not a directory',
  EACCES: 'this user may not write there',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
};

export default class Support extends BatonCommand {
  static override summary = 'make one archive of this node for a bug report, without secrets';
  static override description =
    'Gathers status, journal, logs, the cluster file, what doctor says, and the network of this host. It works without a daemon, too. Keys and passwords are left out; names and addresses are not. Nothing is sent anywhere.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --recordings --out /tmp/alpha.tar.gz',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    out: Flags.string({ char: 'o', description: 'the archive, or a directory for it', default: '.' }),
    recordings: Flags.boolean({ description: 'add the flight recordings, which may be large', default: false }),
    node: Flags.string({ description: "this host's node in the cluster file (default: as batond last ran)" }),
  };

  async run(): Promise<Contents & { path: string }> {
    const { flags } = await this.parse(Support);
    const { config, out, node, recordings, 'run-dir': runDir, 'state-dir': stateDir } = flags;
    const line = new ProgressLine();
    const order = { config, runDir, stateDir, out, node, recordings };
    const made = await interruptible((signal) =>
      writeArchive({ ...order, signal, progress: (name) => line.show(`gathers ${name}`) })
        .catch((error: NodeJS.ErrnoException) => {
          if (signal.aborted) throw new Failure('called off; no archive was made');
          if (error.code === undefined) throw error;
          const why = UNWRITABLE[error.code] ?? error.message;
          throw new Failure(`cannot write ${error.path ?? out}: ${why}\nname another place with --out`);
        })
        .finally(() => line.end()),
    );
    this.tell(made);
    return made;
  }

  private tell({ path, files, missing, secretsKnown }: Contents & { path: string }): void {
    const paint = paintFor(process.stdout);
    this.log(`made ${path} with ${plural(files.length, 'file')}`);
    for (const reason of new Set(missing.map(({ why }) => why))) {
      const names = missing.filter(({ why }) => why === reason).map(({ name }) => name);
      this.log(`${paint.warn('without')} ${names.join(', ')}: ${reason}`);
    }
    if (!secretsKnown)
      this.log(paint.warn('without a valid cluster file not all its passwords may be known, and hidden'));
    this.log(paint.dim('it holds the names and addresses of your network; read it before you pass it on'));
  }
}
