import { userInfo } from 'node:os';

/** Returns the name to record as the author of a request. In a container, the user may have no passwd entry. */
export function currentUserName(): string {
  try {
    return process.env['SUDO_USER'] ?? userInfo().username;
  } catch {
    return `uid ${process.getuid?.()}`;
  }
}
