/**
 * What each request is answered with. The token comes in the header Authorization, never in a cookie: a browser adds nothing to a
 * request by itself, so neither a foreign page nor a name that is bound anew to this address gets anything but the empty page.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { hearingNow } from '../cli/full-polling.js';
import { NoDaemon } from '../client/control.js';
import type { Charge } from '../companion/duty.js';
import type { Metrics } from '../metrics/metrics.js';
import { readAssets } from './assets.js';
import { Audience, WATCHERS_MAX } from './audience.js';
import { bodyOf, deedIn, NAME_MAX, numberIn, Rejection, stretchIn, textIn, type Body } from './body.js';
import { Foresight } from './foresight.js';
import type { Lookout } from './lookout.js';
import type { Sight } from './sight.js';
import { Steering } from './steering.js';
import { Tokens } from './token.js';
import { causeView, eventsView } from './view/events.js';
import { hearingView } from './view/hearing.js';
import { lanesView } from './view/lanes.js';
import type { Fragment, Outcome, PastAnswer } from './wire.js';

const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
};

export class Site {
  readonly #assets = readAssets();
  readonly #charge: Charge;
  readonly #lookout: Lookout;
  readonly #metrics: Metrics;
  readonly #tokens: Tokens;
  readonly #audience: Audience;
  readonly #steering: Steering;
  readonly #foresight: Foresight;

  /** Throws KeyError. */
  constructor(charge: Charge, lookout: Lookout, metrics: Metrics) {
    this.#charge = charge;
    this.#lookout = lookout;
    this.#metrics = metrics;
    this.#tokens = new Tokens(charge.cluster);
    this.#audience = new Audience(lookout);
    this.#steering = new Steering(charge);
    this.#foresight = new Foresight(charge);
  }

  answer(request: IncomingMessage, response: ServerResponse): void {
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value);
    this.#serve(request, response).catch((error: Error) => {
      if (response.headersSent) return void response.destroy();
      const status = error instanceof Rejection ? error.status : error instanceof NoDaemon ? 503 : 500;
      if (status === 401) response.setHeader('www-authenticate', 'Bearer');
      response.writeHead(status, { 'content-type': 'text/plain; charset=utf-8' }).end(`${error.message}\n`);
    });
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const send = (type: string, text: string): void => void response.writeHead(200, { 'content-type': type }).end(text);
    const [path = ''] = (request.url ?? '').split('?');
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    const asset = isRead ? this.#assets.get(path) : undefined;
    if (asset) return send(`${asset.type}; charset=utf-8`, asset.text);
    const token = /^Bearer (\S+)$/i.exec(request.headers.authorization ?? '')?.[1] ?? '';
    const right = this.#tokens.rightOf(token);
    if (right === null) throw new Rejection(401, 'a token of this cluster is wanted; baton console prints it');
    if (isRead && path === '/metrics') return send(this.#metrics.contentType, await this.#metrics.text());
    if (request.method !== 'POST') throw new Rejection(404, 'there is no such page');
    const body = await bodyOf(request);
    const hasControl = this.#charge.cluster.console?.control === true;
    if (path === '/live') return this.#admit(body, token, hasControl && right === 'steer', response);
    if (path === '/dry-run' || path === '/confirm') {
      if (!hasControl) throw new Rejection(403, 'the page changes nothing unless the cluster file says control: true');
      if (right !== 'steer')
        throw new Rejection(403, 'this token only watches; baton console prints the one that steers');
    }
    const gone = new AbortController();
    response.once('close', () => gone.abort());
    send(
      'application/json',
      JSON.stringify(await this.#reply(path, body, request.socket.remoteAddress ?? '', gone.signal)),
    );
  }

  #admit(body: Body, token: string, maySteer: boolean, response: ServerResponse): void {
    const name = textIn(body, 'name', NAME_MAX);
    if (this.#audience.isFull) throw new Rejection(503, `${WATCHERS_MAX} watch this node already; try another one`);
    if (response.closed) return;
    // The second header keeps nginx, as a proxy, from holding frames back.
    response.writeHead(200, { 'content-type': 'application/x-ndjson', 'x-accel-buffering': 'no' }).flushHeaders();
    this.#audience.admit({ name, maySteer, response, isAdmitted: () => this.#tokens.rightOf(token) !== null });
  }

  async #reply(path: string, body: Body, address: string, gone: AbortSignal): Promise<PastAnswer | Fragment | Outcome> {
    const { control, cluster } = this.#charge;
    const { own, all } = this.#lookout.past;
    switch (path) {
      case '/past': {
        const [sight, stretch] = [this.#sight(), stretchIn(body)];
        const { now } = sight.daemon.status;
        const until = Math.min(stretch.until ?? now, now);
        return {
          lanes: lanesView(sight, own, { ...stretch, until }).source,
          events: eventsView(all, stretch, until).source,
        };
      }
      case '/cause':
        return { html: causeView(all, numberIn(body, 'id', 1, Number.MAX_SAFE_INTEGER)).source };
      case '/hearing':
        return { html: hearingView((await hearingNow(control, cluster)).matrices, true).source };
      case '/what-if':
        return this.#foresight.whatIf(textIn(body, 'faults', 1000), gone);
      case '/audit':
        return this.#foresight.audit(gone);
      case '/dry-run':
        return this.#steering.dryRun(deedIn(body));
      case '/confirm':
        return this.#steering.confirm(textIn(body, 'confirmation'), address);
      default:
        throw new Rejection(404, 'there is no such page');
    }
  }

  #sight(): Sight {
    if (this.#lookout.sight === null) throw new Rejection(503, 'batond has not answered yet');
    return this.#lookout.sight;
  }
}
