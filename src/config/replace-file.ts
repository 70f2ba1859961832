/**
 * Replaces a file atomically, so that a crash at any moment leaves either the complete old file or the complete new
 * one.
 */
import { open, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/**
 * Replaces the file and keeps its owner and the `keptBits` of its mode. A new file gets `mode`. If the path is a
 * symbolic link, its target is replaced. Throws an ErrnoException on failure.
 */
export async function replaceFile(named: string, text: string, mode = 0o600, keptBits = 0o7777): Promise<void> {
  const path = await realpath(named).catch(() => named);
  const before = await stat(path).catch(() => null);
  const temporaryPath = `${path}.new`;
  await rm(temporaryPath, { force: true });
  const file = await open(temporaryPath, 'wx', 0o600);
  try {
    await file.writeFile(text);
    // Set the mode before the owner, because changing the mode of another user's file needs CAP_FOWNER.
    await file.chmod(before === null ? mode : before.mode & keptBits);
    if (before !== null) await file.chown(before.uid, before.gid);
    await file.sync();
    await rename(temporaryPath, path);
  } catch (error) {
    await rm(temporaryPath, { force: true });
    throw error;
  } finally {
    await file.close();
  }
  const folder = await open(dirname(path), 'r');
  await folder.sync().finally(() => folder.close());
}
