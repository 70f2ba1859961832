/**
 * Describes a health check for operators. The arguments of a command and the query of a URL are omitted, because they
 * may contain a password.
 */
import type { CheckTarget } from '../../config/cluster.js';
import { redactUrlQuery } from '../secret.js';

export function describeCheck(check: CheckTarget): string {
  switch (check.kind) {
    case 'tcp': {
      const { host, port } = check;
      return host === '127.0.0.1' ? `tcp ${port}` : `tcp ${host.includes(':') ? `[${host}]` : host}:${port}`;
    }
    case 'http':
      return `${redactUrlQuery(check.url)}${check.host === undefined ? '' : ` for ${check.host}`}`;
    case 'interface':
      return `interface ${check.name}`;
    case 'command':
      return `command ${check.command[0]!}`;
    case 'process':
      return `process ${check.name}`;
    case 'file':
      return `${check.isThere ? 'file' : 'noFile'} ${check.path}`;
  }
}
