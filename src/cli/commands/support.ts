import { Flags } from '@oclif/core';
import { colorizerFor } from '../../render/text/colors.js';
import { pluralize } from '../../render/text/words.js';
import { BatonCommand, CommandFailure } from '../command.js';
import { runInterruptible } from '../interruption.js';
import { ProgressLine } from '../progress-line.js';
import { writeSupportArchive, type SupportArchiveManifest } from '../support/archive.js';

const UNWRITABLE: Readonly<Record<string, string>> = {
  EEXIST: 'the file already exists',
  ENOENT: 'its directory does not exist',
  ENOTDIR: 'a part of the path is not a directory',
  EACCES: 'permission denied',
  EROFS: 'the file system is read-only',
  ENOSPC: 'the disk is full',
};

export default class Support extends BatonCommand {
  static override summary = 'Collect diagnostic data from this node for a bug report';
  static override description =
    'Creates an archive with the status, the event log, other logs, the configuration file, the output of "baton doctor" and the network configuration of this host. The command also works when batond is not running. Keys and passwords are removed, but host names and addresses are not. Nothing is uploaded.';
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --recordings --out /tmp/alpha.tar.gz',
  ];
  static override enableJsonFlag = true;
  static override flags = {
    out: Flags.string({ char: 'o', description: 'Path of the archive, or a directory to create it in', default: '.' }),
    recordings: Flags.boolean({ description: 'Include the flight recordings, which may be large', default: false }),
    node: Flags.string({
      description: 'Name of this node in the configuration file (default: the name that batond last used)',
    }),
  };

  async run(): Promise<SupportArchiveManifest & { path: string }> {
    const { flags } = await this.parse(Support);
    const { config, out, node, recordings, 'run-dir': runDir, 'state-dir': stateDir } = flags;
    const line = new ProgressLine();
    const order = { config, runDir, stateDir, out, node, recordings };
    const archive = await runInterruptible((signal) =>
      writeSupportArchive({ ...order, signal, progress: (name) => line.show(`Collecting ${name}`) })
        .catch((error: NodeJS.ErrnoException) => {
          if (signal.aborted) throw new CommandFailure('interrupted; no archive was created');
          if (error.code === undefined) throw error;
          const why = UNWRITABLE[error.code] ?? error.message;
          throw new CommandFailure(`cannot write ${error.path ?? out}: ${why}\nChoose another location with --out.`);
        })
        .finally(() => line.end()),
    );
    this.printSummary(archive);
    return archive;
  }

  private printSummary({ path, files, missing, secretsKnown }: SupportArchiveManifest & { path: string }): void {
    const paint = colorizerFor(process.stdout);
    this.log(`Created ${path} with ${pluralize(files.length, 'file')}.`);
    for (const reason of new Set(missing.map(({ why }) => why))) {
      const names = missing.filter(({ why }) => why === reason).map(({ name }) => name);
      this.log(`${paint.warn('Could not include')} ${names.join(', ')}: ${reason}`);
    }
    if (!secretsKnown) {
      this.log(
        paint.warn(
          'The configuration file is invalid or unreadable, so some passwords may not have been removed from the archive.',
        ),
      );
    }
    this.log(
      paint.dim('The archive contains host names and addresses from your network. Review it before you share it.'),
    );
  }
}
