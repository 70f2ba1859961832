/**
 * Routes the HTTP requests of the web console. The token is sent in the Authorization header and never in a cookie. A
 * browser does not add that header by itself, so cross-site requests and DNS rebinding can obtain only the empty page.
 * The static files reveal nothing about the cluster, so they need no token.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { readdirSync, readFileSync } from 'node:fs';
import { measureConnectivity } from '../../render/text/full-polling.js';
import { NoDaemon } from '../../client/control.js';
import type { CompanionContext } from '../service.js';
import type { Metrics } from '../metrics/metrics.js';
import { HATCH_PATTERNS } from '../../render/html/page.js';
import { DARK_SCHEME, LIGHT_SCHEME, paletteStyle, cssVariables } from '../../render/html/palette.js';
import { packageRoot } from '../../config/version.js';
import { ViewBroadcaster, MAX_VIEWERS } from './broadcaster.js';
import {
  readJsonBody,
  parseActionRequest,
  MAX_USER_NAME_LENGTH,
  readNumberField,
  HttpError,
  parseTimelineRequest,
  readTextField,
  type RequestBody,
} from './request-body.js';
import { SimulationRunner } from './simulation-runner.js';
import type { StatusPoller } from './status-poller.js';
import type { ConsoleSnapshot } from './snapshot.js';
import { AdminActions } from './admin-actions.js';
import { TokenVerifier } from './token.js';
import { eventDetailView, eventsView } from './view/events.js';
import { connectivityView } from './view/connectivity.js';
import { timelineView } from './view/timeline.js';
import type { HtmlFragment, ActionResult, TimelineResponse } from './protocol.js';

const HEADERS = {
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'no-referrer',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
};

export class ConsoleRouter {
  readonly #assets = readAssets();
  readonly #context: CompanionContext;
  readonly #poller: StatusPoller;
  readonly #metrics: Metrics;
  readonly #tokens: TokenVerifier;
  readonly #broadcaster: ViewBroadcaster;
  readonly #adminActions: AdminActions;
  readonly #simulations: SimulationRunner;

  /** Throws `KeyError` if the cluster key cannot be read. */
  constructor(context: CompanionContext, poller: StatusPoller, metrics: Metrics) {
    this.#context = context;
    this.#poller = poller;
    this.#metrics = metrics;
    this.#tokens = new TokenVerifier(context.cluster);
    this.#broadcaster = new ViewBroadcaster(poller);
    this.#adminActions = new AdminActions(context);
    this.#simulations = new SimulationRunner(context);
  }

  handleRequest(request: IncomingMessage, response: ServerResponse): void {
    for (const [name, value] of Object.entries(HEADERS)) response.setHeader(name, value);
    this.#serve(request, response).catch((error: Error) => {
      if (response.headersSent) return void response.destroy();
      const status = error instanceof HttpError ? error.status : error instanceof NoDaemon ? 503 : 500;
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
    const right = this.#tokens.accessLevel(token);
    if (right === null)
      throw new HttpError(401, 'A valid access token is required. To get one, run as root on a node: baton console');
    if (isRead && path === '/metrics') return send(this.#metrics.contentType, await this.#metrics.text());
    if (request.method !== 'POST') throw new HttpError(404, 'This page does not exist.');
    const body = await readJsonBody(request);
    const hasControl = this.#context.cluster.console?.control === true;
    if (path === '/live') return this.#addViewer(body, token, hasControl && right === 'steer', response);
    if (path === '/dry-run' || path === '/confirm') {
      if (!hasControl)
        throw new HttpError(
          403,
          'The web console is read-only. To allow changes, set "control: true" under "console" in the configuration file.',
        );
      if (right !== 'steer')
        throw new HttpError(
          403,
          'This token is read-only. To get the admin token, run as root on a node: baton console',
        );
    }
    const disconnected = new AbortController();
    response.once('close', () => disconnected.abort());
    send(
      'application/json',
      JSON.stringify(await this.#reply(path, body, request.socket.remoteAddress ?? '', disconnected.signal)),
    );
  }

  #addViewer(body: RequestBody, token: string, maySteer: boolean, response: ServerResponse): void {
    const name = readTextField(body, 'name', MAX_USER_NAME_LENGTH);
    if (this.#broadcaster.isFull)
      throw new HttpError(503, `The web console of this node has reached its limit of ${MAX_VIEWERS} viewers.`);
    if (response.closed) return;
    // The second header stops an nginx proxy from buffering the updates.
    response.writeHead(200, { 'content-type': 'application/x-ndjson', 'x-accel-buffering': 'no' }).flushHeaders();
    this.#broadcaster.addViewer({
      name,
      maySteer,
      response,
      isAdmitted: () => this.#tokens.accessLevel(token) !== null,
    });
  }

  async #reply(
    path: string,
    body: RequestBody,
    address: string,
    disconnected: AbortSignal,
  ): Promise<TimelineResponse | HtmlFragment | ActionResult> {
    const { control, cluster } = this.#context;
    const { own, all } = this.#poller.past;
    switch (path) {
      case '/past': {
        const [snapshot, range] = [this.#snapshot(), parseTimelineRequest(body)];
        const { now } = snapshot.daemon.status;
        const until = Math.min(range.until ?? now, now);
        return {
          lanes: timelineView(snapshot, own, { ...range, until }).source,
          events: eventsView(all, range, until).source,
        };
      }
      case '/cause':
        return { html: eventDetailView(all, readNumberField(body, 'id', 1, Number.MAX_SAFE_INTEGER)).source };
      case '/hearing':
        return { html: connectivityView((await measureConnectivity(control, cluster)).matrices, true).source };
      case '/what-if':
        return this.#simulations.whatIf(readTextField(body, 'faults', 1000), disconnected);
      case '/audit':
        return this.#simulations.audit(disconnected);
      case '/dry-run':
        return this.#adminActions.dryRun(parseActionRequest(body));
      case '/confirm':
        return this.#adminActions.confirm(readTextField(body, 'confirmation'), address);
      default:
        throw new HttpError(404, 'This page does not exist.');
    }
  }

  #snapshot(): ConsoleSnapshot {
    if (this.#poller.sight === null) throw new HttpError(503, 'batond has not responded yet. Try again in a moment.');
    return this.#poller.sight;
  }
}

export interface Asset {
  type: string;
  text: string;
}

const COMPILED = new URL('dist/src/', packageRoot());
const BROWSER = 'companion/console/browser/';
/** The modules outside the browser directory that the browser code imports. */
const SHARED = ['render/text/words.js'];

/**
 * Returns the static files, keyed by URL path. They are all read up front, so that an upgrade while the daemon runs
 * cannot mix two versions.
 */
function readAssets(): Map<string, Asset> {
  const read = (path: string): string => readFileSync(new URL(path, COMPILED), 'utf8');
  const own = readdirSync(new URL(BROWSER, COMPILED)).filter((name) => name.endsWith('.js'));
  const modules = [...own.map((name) => BROWSER + name), ...SHARED];
  const style = [
    paletteStyle().source,
    `:root[data-theme=light]{color-scheme:light;${cssVariables(LIGHT_SCHEME)}}`,
    `:root[data-theme=dark]{color-scheme:dark;${cssVariables(DARK_SCHEME)}}`,
    ...['render/html/page.css', 'companion/console/frame.css', 'companion/console/parts.css'].map(read),
  ];
  return new Map([
    [
      '/',
      {
        type: 'text/html',
        text: read('companion/console/page.html').replace('<!-- patterns -->', HATCH_PATTERNS.source),
      },
    ],
    ['/style.css', { type: 'text/css', text: style.join('\n') }],
    ['/icon.svg', { type: 'image/svg+xml', text: read('companion/console/icon.svg') }],
    ...modules.map((path): [string, Asset] => [`/${path}`, { type: 'text/javascript', text: read(path) }]),
  ]);
}
