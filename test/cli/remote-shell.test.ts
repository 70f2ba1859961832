import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { RemoteShell } from '../../src/cli/remote-shell.js';
import { splitShellWords } from '../../src/config/shell-quote.js';
import { directoryForTest } from '../kit/scoped-directory.js';

/** Returns the error of a script on a host whose ssh is replaced by this shell line. */
async function failureOf(host: string, line: string, script = 'true'): Promise<string> {
  const ssh = join(directoryForTest('ssh'), 'ssh');
  writeFileSync(ssh, `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  const shell = new RemoteShell(host, { ssh, sudo: false, withoutSsh: 'Copy the file.' });
  return shell.run(script).then(String, ({ message }: Error) => message);
}

const FORCED_COMMAND = 'echo Log in as ubuntu.; exit 142';

test.each([
  { host: 'alpha', line: FORCED_COMMAND, reason: 'Log in as ubuntu.', suggestsSudo: true },
  { host: 'root@alpha', line: FORCED_COMMAND, reason: 'Log in as ubuntu.', suggestsSudo: true },
  { host: 'admin@alpha', line: FORCED_COMMAND, reason: 'Log in as ubuntu.', suggestsSudo: false },
  { host: 'alpha', line: 'echo Permission denied >&2; exit 255', reason: 'Permission denied', suggestsSudo: true },
  { host: 'alpha', line: 'echo No route to host >&2; exit 255', reason: 'No route to host', suggestsSudo: false },
])('a refused login to $host is explained with $reason', async ({ host, line, reason, suggestsSudo }) => {
  const message = await failureOf(host, line);
  expect(message.split('\n')[0]).toBe(`${host}: ${reason}`);
  expect(message.includes('USER@alpha as the host, and add --sudo')).toBe(suggestsSudo);
});

test('a connection that breaks during a script does not reveal its output, which may be the key', async () => {
  const message = await failureOf('alpha', 'export SHELL_PID=$$; exec sh', 'echo secret; kill -9 $SHELL_PID');
  expect(message).toBe('alpha: the command ended without a message\nCopy the file.');
});

test('after a broken connection, the next script waits for the one that goes on', async () => {
  const folder = directoryForTest('ssh');
  const [ssh, result] = [join(folder, 'ssh'), join(folder, 'result')];
  // As with a real ssh, the shell outlives the client, and then finds its input and output closed.
  writeFileSync(
    ssh,
    '#!/bin/bash\nexport CLIENT=$$\nexec 3>&1 4>&2\nexec > >(exec cat >&3)\nexport OUT=$!\nexec 2> >(exec cat >&4)\nexport ERR=$!\nexec 3>&- 4>&-\nsh <&0 &\nwait\n',
    { mode: 0o755 },
  );
  const shell = new RemoteShell('alpha', { ssh, sudo: false, withoutSsh: '' });
  await expect(shell.run(`kill $CLIENT $OUT $ERR; sleep 0.5; echo applied > ${result}`)).rejects.toThrow('alpha');
  expect(String(await shell.run(`cat ${result}`))).toBe('applied\n');
  shell.close();
});

test.each([
  { line: ' ssh  -p 2222 ', words: ['ssh', '-p', '2222'] },
  { line: `ssh -o 'ProxyCommand=ssh -W "%h:%p" jump'`, words: ['ssh', '-o', 'ProxyCommand=ssh -W "%h:%p" jump'] },
  { line: String.raw`ssh -oA="b \"c\" \d" my\ key ''`, words: ['ssh', String.raw`-oA=b "c" \d`, 'my key', ''] },
  { line: 'ssh -i ~/$KEY;', words: ['ssh', '-i', '~/$KEY;'] },
  { line: "ssh -o 'open", words: null },
  { line: 'ssh \\', words: null },
])('--ssh $line is split into words', ({ line, words }) => {
  expect(splitShellWords(line)).toEqual(words);
});
