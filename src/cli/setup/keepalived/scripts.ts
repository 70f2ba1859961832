/** Translates the command line and the user of a check or notify script, and warns of scripts that cannot work under baton. */

import type { ImportHost } from './host.js';
import type { NodeFile } from './node-file.js';
import { checkForRealServer, checkForScript } from './replacement-check.js';
import { commandsOnLine, readScripts } from './script-text.js';
import type { KeepalivedStatement } from './statement.js';
import { splitCommandLine } from './syntax.js';

export interface ImportedScript {
  command: string[];
  user?: string;
}

const DEFAULT_USER = 'keepalived_script';
/** Matches the name of the program, its unit or its pid file, but not a path such as /etc/keepalived/check.sh. */
const NAMES_KEEPALIVED =
  /(?:^|[\s"'`(=]|(?:init\.d|bin)\/)keepalived(?:\.service)?(?![\w./-])|keepalived\.pid|\/vrrp\.pid/;
const STOPS_A_PROGRAM = /\b(?:stop|restart|kill|killall|pkill|killproc|down)\b(?!\s+-0\b)/;
const ONLY_PRINTS = /^\s*(?:echo|printf|logger)\b[^|`]*$/;
/** In dash, which is /bin/sh on Debian, `&>` starts the command in the background, so a check would always pass. */
const NEEDS_BASH = /\/dev\/(?:tcp|udp)\/|&>|\|&|<<<|<\(|\[\[ /;

/** Translates the first argument of `statement`. `owner` is the user and group that the script names, if any. */
export function translateScript(
  file: NodeFile,
  statement: KeepalivedStatement,
  owner: readonly string[],
): ImportedScript | null {
  const line = statement.words[0]?.trim() ?? '';
  if (line === '') {
    file.skip(statement, 'it names no script');
    return null;
  }
  warnOfDependenceOnKeepalived(file, statement, line);
  const user = userOf(file, statement, owner);
  const command = commandOf(file, statement, line);
  const danger = user === 'root' && file.context.host.inspect(command[0]!)?.whyUnsafe;
  if (danger) {
    file.mustFix(statement, `baton does not run this script as root, because ${danger}; correct that on every node`);
  }
  return { command, ...(user !== 'root' && { user }) };
}

function commandOf(file: NodeFile, statement: KeepalivedStatement, line: string): string[] {
  const { host } = file.context;
  const [program = '', ...words] = splitCommandLine(line);
  const path = host.locate(program);
  if (/[|&;<>`$]/.test(line.replace(/'[^']*'|"[^"]*"|\\./g, ''))) {
    file.note(
      statement,
      'this command uses shell syntax, so it was imported to run in a shell, as in keepalived 1.2; keepalived 2 passes such characters to the program as arguments, so test that the command does what you expect',
    );
    return [NEEDS_BASH.test(line) ? '/bin/bash' : '/bin/sh', '-c', line];
  }
  const found = path.startsWith('/') ? host.inspect(path) : null;
  if (!found?.isExecutable) {
    file.mustFix(
      statement,
      `${program} is ${found ? 'not executable' : 'missing'} on this host; keepalived ignores a script that it cannot find or run, but baton counts it as failed, so install it on every node or remove it from the package`,
    );
  }
  if (!path.startsWith('/') || words.includes('')) return ['/bin/sh', '-c', line];
  // keepalived passes a script without an interpreter line to the shell.
  return found?.text?.startsWith('#!') === false ? ['/bin/sh', path, ...words] : [path, ...words];
}

function userOf(file: NodeFile, statement: KeepalivedStatement, owner: readonly string[]): string {
  const global = file.last(file.globals, 'script_user', 2);
  const [user, group] = owner.length > 0 ? owner : (global?.words ?? []);
  if (user !== undefined && !/^[A-Za-z_][\w.@-]*\$?$/.test(user)) {
    file.mustFix(
      statement,
      `${user} stands where keepalived expects a user name, so the script was imported to run as nobody; if ${user} is an argument, put the whole command in quotes and import again`,
    );
    return 'nobody';
  }
  if (user !== undefined && group !== undefined && group !== user) {
    file.note(
      owner.length > 0 ? statement : global!,
      `the group ${group} was not imported, because baton runs a command with the groups of its user; make sure that ${user} is a member of ${group}`,
    );
  }
  if (user !== undefined) {
    if (user !== 'root' && !file.context.host.hasUser(user)) {
      file.mustFix(
        statement,
        `the user ${user} does not exist on this host, so keepalived ignores the script, and baton counts it as failed; create the user on every node${statement.words[1] === user ? `, or if ${user} is an argument, put the whole command in quotes and import again` : ''}`,
      );
    }
    return user;
  }
  if (global !== undefined || file.context.host.hasUser(DEFAULT_USER)) return DEFAULT_USER;
  const security = file.peek(file.globals, 'enable_script_security').length > 0;
  file[security ? 'mustFix' : 'note'](
    statement,
    `the script runs as root, because it names no user and the default user ${DEFAULT_USER} does not exist on this host${security ? '; with enable_script_security, keepalived does not run such a script at all, so test it, or remove it from the package' : ''}`,
  );
  return 'root';
}

/** The scripts of a virtual server stay with keepalived, but they often force a VRRP failover by stopping it. */
export function warnOfIpvsScripts(file: NodeFile): void {
  const servers = file.peek(file.root, 'virtual_server');
  for (const owner of servers.flatMap((server) => [server, ...server.block])) {
    for (const statement of ['notify_down', 'quorum_down'].flatMap((keyword) => file.peek(owner, keyword))) {
      const line = statement.words[0] ?? '';
      const { host } = file.context;
      const check = checkForRealServer(file, owner);
      if (host.inspect(host.locate(splitCommandLine(line)[0] ?? '')) === null) {
        file.mustFix(
          statement,
          `the ${statement.keyword} script is missing on this host; if it stops keepalived to force a failover, that has no effect on baton, so ${adviceToAdd(check)}`,
        );
      }
      warnOfDependenceOnKeepalived(file, statement, line, check);
    }
  }
}

function adviceToAdd(check: string | null): string {
  return check === null
    ? 'add a required health check for the same condition'
    : `add this to the package's checks: ${check}`;
}

function adviceOnStopping({ keyword }: KeepalivedStatement, check: string | null): string {
  if (keyword !== 'script') return `remove that command, and ${adviceToAdd(check)}`;
  const edit = 'make the script exit with 1 there instead, and give its check required: true and no weight';
  return check === null ? edit : `${edit}, or replace its check with: ${check}`;
}

function mentionsOfKeepalived(code: string): string[] {
  return commandsOnLine(code).filter((it) => NAMES_KEEPALIVED.test(it) && !ONLY_PRINTS.test(it));
}

export function stopsKeepalived(host: ImportHost, line: string): boolean {
  const lines = [...readScripts(host, line).values()].flatMap((text) => text.split('\n'));
  return lines.flatMap(mentionsOfKeepalived).some((it) => STOPS_A_PROGRAM.test(it));
}

function warnOfDependenceOnKeepalived(
  file: NodeFile,
  statement: KeepalivedStatement,
  line: string,
  check: string | null = null,
): void {
  for (const [path, text] of readScripts(file.context.host, line)) {
    for (const [i, code] of text.split('\n').entries()) {
      const mentions = mentionsOfKeepalived(code);
      const where = path === '' ? 'this command' : `${path}:${i + 1}`;
      if (mentions.some((it) => STOPS_A_PROGRAM.test(it))) {
        file.mustFix(
          statement,
          `${where} stops keepalived to force a failover, which has no effect on baton; ${adviceOnStopping(statement, check ?? checkForScript(text))}`,
        );
      } else if (mentions.length > 0) {
        file.mustFix(statement, `${where} refers to the keepalived process, which no longer manages the virtual IPs`);
      }
    }
  }
}
