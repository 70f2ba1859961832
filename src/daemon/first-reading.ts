/** Which cluster file a starting daemon runs: the one on the disk, or the revision in force if that was not written there. */
import { firstRecord, idOf, startingFile, type FileRecord } from './file-record.js';
import { Shelf } from './shelf.js';
import { askReader, type Reading } from './reader.js';

/** The record's `running` is what `reading` is of. */
export async function inForce(
  stateDir: string,
  node: string,
  onDisk: Reading,
): Promise<{ reading: Reading; record: FileRecord }> {
  const shelf = new Shelf(stateDir);
  const diskId = idOf(onDisk.text);
  const record = shelf.record() ?? firstRecord(diskId);
  const running = startingFile(record, diskId);
  const edited = { reading: onDisk, record: { ...record, running } };
  if (record.running.id === diskId) return edited;
  const text = await shelf.text(record.running.id);
  const { read } =
    text === null
      ? { read: null }
      : await askReader({ ask: 'check', text, running: onDisk.cluster, node, looksAtHost: false });
  // Without that text the node begins as one that was never told of a revision, and fetches it from the others.
  if (text === null || read === null)
    return running.id === diskId ? edited : { reading: onDisk, record: firstRecord(diskId) };
  // An edit of comments changes nothing.
  if (running.id === diskId && read.cluster.digest !== onDisk.cluster.digest) return edited;
  return { reading: { cluster: read.cluster, text, shown: read.shown }, record };
}
