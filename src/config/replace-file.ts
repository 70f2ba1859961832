/** Replaces a file so that a crash at any moment leaves the old one or the new one, whole. */
import { open, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Owner and mode stay; a new file gets `mode`. A symbolic link stays, too, and what it leads to is replaced. Throws ErrnoException. */
export async function replaceFile(named: string, text: string, mode = 0o600): Promise<void> {
  const path = await realpath(named).catch(() => named);
  const before = await stat(path).catch(() => null);
  const draft = `${path}.new`;
  await rm(draft, { force: true });
  const file = await open(draft, 'wx', 0o600);
  try {
    await file.writeFile(text);
    // First the mode: without CAP_FOWNER that cannot be set of another user's file.
    await file.chmod(before === null ? mode : before.mode & 0o7777);
    if (before !== null) await file.chown(before.uid, before.gid);
    await file.sync();
    await rename(draft, path);
  } catch (error) {
    await rm(draft, { force: true });
    throw error;
  } finally {
    await file.close();
  }
  const folder = await open(dirname(path), 'r');
  await folder.sync().finally(() => folder.close());
}
