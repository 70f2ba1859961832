/**
 * Routes the HTTP requests of the web console. The token is sent in the Authorization header and never in a cookie. A
 * browser does not add that header by itself, so cross-site requests and DNS rebinding can obtain only the empty page.
 */

import { NoDaemon } from '../../client/control.js';
import { measureConnectivity } from '../../client/full-polling.js';
import { markup } from '../../render/html/markup.js';
import { buildStatusDocument } from '../../render/status-document.js';
import type { Metrics } from '../metrics/metrics.js';
import type { CompanionContext } from '../service.js';
import { AdminActions } from './admin-actions.js';
import { ViewBroadcaster, MAX_VIEWERS } from './broadcaster.js';
import type { HttpExchange } from './http-exchange.js';
import type { AccessLevel, HtmlFragment, ActionResult, TimelineResponse } from './protocol.js';
import {
  parseJsonBody,
  parseActionRequest,
  MAX_USER_NAME_LENGTH,
  readNumberField,
  HttpError,
  parsePathChartRequest,
  parseTimelineRequest,
  readTextField,
  type RequestBody,
} from './request-body.js';
import { controlFor, TOKEN_ROLES, type Requester } from './requester.js';
import { SimulationRunner } from './simulation-runner.js';
import type { ConsoleSnapshot } from './snapshot.js';
import type { StatusPoller } from './status-poller.js';
import { TokenVerifier } from './token.js';
import { connectivityView, faultList } from './view/connectivity.js';
import { eventDetailView, eventsView } from './view/events.js';
import { pathsView } from './view/paths.js';
import { timelineView } from './view/timeline.js';

/** The routes that need a token, and the lowest access level that may use each. */
export const ROUTES = {
  'GET /metrics': 'watch',
  'GET /status': 'watch',
  'POST /live': 'watch',
  'POST /past': 'watch',
  'POST /cause': 'watch',
  'POST /hearing': 'watch',
  'POST /path': 'watch',
  'POST /what-if': 'watch',
  'POST /audit': 'watch',
  'POST /dry-run': 'steer',
  'POST /confirm': 'steer',
} as const satisfies Record<string, AccessLevel>;

export type Route = keyof typeof ROUTES;

const isRoute = (text: string): text is Route => Object.hasOwn(ROUTES, text);

export class ConsoleRouter {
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

  handleRequest(exchange: HttpExchange): void {
    this.#serve(exchange).catch((error: Error) => {
      const status = error instanceof HttpError ? error.status : error instanceof NoDaemon ? 503 : 500;
      exchange.writeHead(status, {
        'content-type': 'text/plain; charset=utf-8',
        ...(status === 401 && { 'www-authenticate': 'Bearer' }),
      });
      exchange.end(`${error.message}\n`);
    });
  }

  async #serve(exchange: HttpExchange): Promise<void> {
    const send = (type: string, text: string): void => {
      exchange.writeHead(200, { 'content-type': type });
      exchange.end(text);
    };
    const { method, path, token, address, closed } = exchange;
    const right = this.#tokens.accessLevel(token);
    if (right === null) {
      throw new HttpError(401, 'A valid access token is required. To get one, run as root on a node: baton console');
    }
    const route = `${method === 'HEAD' ? 'GET' : method} ${path}`;
    if (!isRoute(route)) throw new HttpError(404, 'This page does not exist.');
    const hasControl = this.#context.cluster.console?.control === true;
    if (ROUTES[route] === 'steer') {
      if (!hasControl) {
        throw new HttpError(
          403,
          'The web console is read-only. To allow changes, set "control: true" under "console" in the configuration file.',
        );
      }
      if (right !== 'steer') {
        throw new HttpError(
          403,
          'This token is read-only. To get the admin token, run as root on a node: baton console',
        );
      }
    }
    const text = await exchange.admit();
    if (route === 'GET /metrics') return send(this.#metrics.contentType, await this.#metrics.text());
    if (route === 'GET /status') {
      // The poller's copy outlives a daemon that has stopped answering, so it could report a verdict that no longer holds.
      const document = buildStatusDocument(await this.#context.control.status(), Date.now());
      return send('application/json', JSON.stringify(document));
    }
    const body = parseJsonBody(text);
    if (route === 'POST /live') return this.#addViewer(body, hasControl && right === 'steer', exchange);
    const reply = await this.#reply(route, body, { role: TOKEN_ROLES[right], address }, closed);
    send('application/json', JSON.stringify(reply));
  }

  #addViewer(body: RequestBody, maySteer: boolean, exchange: HttpExchange): void {
    const name = readTextField(body, 'name', MAX_USER_NAME_LENGTH);
    if (this.#broadcaster.isFull) {
      throw new HttpError(503, `The web console of this node has reached its limit of ${MAX_VIEWERS} viewers.`);
    }
    if (exchange.closed.aborted) return;
    // The second header stops an nginx proxy from buffering the updates.
    exchange.writeHead(200, { 'content-type': 'application/x-ndjson', 'x-accel-buffering': 'no' });
    this.#broadcaster.addViewer({
      name,
      maySteer,
      exchange,
      isAdmitted: () => this.#tokens.accessLevel(exchange.token) !== null,
    });
  }

  async #reply(
    route: Exclude<Route, 'GET /metrics' | 'GET /status' | 'POST /live'>,
    body: RequestBody,
    requester: Requester,
    disconnected: AbortSignal,
  ): Promise<TimelineResponse | HtmlFragment | ActionResult> {
    const { control, cluster } = this.#context;
    const { own, all } = this.#poller.past;
    switch (route) {
      case 'POST /past': {
        const [snapshot, range] = [this.#snapshot(), parseTimelineRequest(body)];
        const { now } = snapshot.daemon.status;
        const until = Math.min(range.until ?? now, now);
        return {
          lanes: timelineView(snapshot, own, { ...range, until }).source,
          events: eventsView(all, range, until).source,
        };
      }
      case 'POST /cause':
        return { html: eventDetailView(all, readNumberField(body, 'id', 1, Number.MAX_SAFE_INTEGER)).source };
      case 'POST /hearing': {
        const { daemon, matrices } = await measureConnectivity(controlFor(control, requester), cluster);
        const view = connectivityView(matrices, { isTestResult: true });
        return { html: markup`${view}${faultList(daemon.status, matrices)}`.source };
      }
      case 'POST /path':
        return pathsView(control, this.#snapshot().daemon.status, parsePathChartRequest(body));
      case 'POST /what-if':
        return this.#simulations.whatIf(readTextField(body, 'faults', 1000), disconnected);
      case 'POST /audit':
        return this.#simulations.audit(disconnected);
      case 'POST /dry-run':
        return this.#adminActions.dryRun(parseActionRequest(body), requester);
      case 'POST /confirm':
        return this.#adminActions.confirm(readTextField(body, 'confirmation'), requester);
    }
  }

  #snapshot(): ConsoleSnapshot {
    if (this.#poller.sight === null) throw new HttpError(503, 'batond has not responded yet. Try again in a moment.');
    return this.#poller.sight;
  }
}
