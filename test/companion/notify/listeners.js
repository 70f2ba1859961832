// Runs an HTTP server on port 9000 and an SMTP server on port 2525 in the lab's client namespace. The arguments are the
// address to listen on and the folder where each server records what it receives, as one JSON line per message.
// An optional third argument is another SMTP port.

import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';

const [address, folder, smtpPort = '2525'] = process.argv.slice(2);
const keep = (name, value) => appendFileSync(`${folder}/${name}`, `${JSON.stringify(value)}\n`);

const http = createServer(async (request, response) => {
  keep('http', { headers: request.headers, body: await text(request) });
  response.end();
}).listen(9000, address);

// The SMTP server offers STARTTLS with the library's built-in self-signed certificate.
const smtp = new SMTPServer({
  authOptional: true,
  disableReverseLookup: true,
  onAuth: (auth, _session, done) => {
    keep('logins', auth.username);
    done(null, { user: auth.username });
  },
  onData: async (stream, { secure, envelope }, done) => {
    keep('smtp', { secure, to: envelope.rcptTo.map((it) => it.address), mail: await text(stream) });
    done();
  },
}).on('error', () => {});

await Promise.all([once(http, 'listening'), once(smtp.listen(Number(smtpPort), address), 'listening')]);
keep('ready', true);
