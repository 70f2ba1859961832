/** A check in words, for people. Arguments of a command and the query of a URL are left out: they may hold a password. */
import type { CheckTarget } from '../config/cluster.js';
import { withHiddenQuery } from '../secret.js';

export function checkText(check: CheckTarget): string {
  switch (check.kind) {
    case 'tcp': {
      const { host, port } = check;
      return host === '127.0.0.1' ? `tcp ${port}` : `tcp ${host.includes(':') ? `[${host}]` : host}:${port}`;
    }
    case 'http':
      return withHiddenQuery(check.url);
    case 'command':
      return `command ${check.command[0]!}`;
    case 'process':
      return `process ${check.name}`;
    case 'file':
      return `${check.isThere ? 'file' : 'noFile'} ${check.path}`;
  }
}
