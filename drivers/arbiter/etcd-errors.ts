/** Describes why a request to etcd failed, and how to fix the problem. */

export interface EtcdFailure {
  text: string;
  /** The suggested fix. It is absent if none is known. */
  fix?: string;
}

/**
 * A response with a status other than HTTP 200. `usage` lists the extended key usage OIDs of the server's certificate.
 * It is absent if the certificate is unrestricted or TLS is not used.
 */
export interface HttpErrorResponse {
  status: number;
  body: string;
  usage?: readonly string[] | undefined;
}

/** The OID of id-kp-clientAuth (RFC 5280 section 4.2.1.12). */
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2';

const GATEWAY_OFF: EtcdFailure = {
  text: 'HTTP 404: the JSON gateway of etcd is disabled, which is the default when etcd uses a configuration file',
  fix: 'add "enable-grpc-gateway: true" to the etcd configuration file and restart etcd (3.4 or newer)',
};

/**
 * The failure for an etcd certificate that is valid for servers only. etcd's JSON gateway connects to its own server,
 * and presents that certificate as its client certificate.
 */
const FOR_SERVERS_ONLY: EtcdFailure = {
  text: 'HTTP 503: the certificate of etcd is valid for servers only, but the JSON gateway also uses it as a client certificate',
  fix: 'give etcd a certificate with extendedKeyUsage = serverAuth, clientAuth, and restart etcd',
};

/**
 * When the error occurred: before the first response over plain HTTP (`plain`), during the TLS handshake (`handshake`),
 * or later (`known`).
 */
export type ConnectionStage = 'plain' | 'handshake' | 'known';

/**
 * Each pattern is matched against `STAGE: TEXT`. A hang-up and a reset are equivalent, because a server that closes a
 * connection with unread data resets it.
 */
const KNOWN_ERRORS: readonly [sign: RegExp, refusal: EtcdFailure][] = [
  [
    /user name is empty/,
    {
      text: 'etcd has user authentication enabled, and its JSON gateway cannot take the user name from a certificate',
      fix: 'to disable user authentication, run: etcdctl auth disable',
    },
  ],
  [
    /database space exceeded/,
    {
      text: 'etcd is full (database space exceeded)',
      fix: 'compact and defragment etcd, as described in docs/configuring/etcd-arbiter.md',
    },
  ],
  [
    /^plain: .*(?:socket hang up|ECONNRESET)/,
    {
      text: 'the server closed the connection without responding',
      fix: 'if etcd uses TLS, change the endpoint to https:// in the configuration file',
    },
  ],
  [
    /^handshake: .*(?:before secure TLS|ECONNRESET)/,
    {
      text: 'the server closed the connection during the TLS handshake',
      fix: 'if etcd does not use TLS, change the endpoint to http:// in the configuration file',
    },
  ],
  [
    /ALERT_BAD_CERTIFICATE|ALERT_CERTIFICATE_REQUIRED|ALERT_UNKNOWN_CA/,
    {
      text: "etcd rejected this node's client certificate, or none was sent",
      fix: 'set cert and key to a client certificate signed by a CA that etcd trusts (trusted-ca-file)',
    },
  ],
  [
    /ECONNREFUSED/,
    {
      text: 'connection refused (ECONNREFUSED)',
      fix: 'start etcd and add this address to ETCD_LISTEN_CLIENT_URLS (on Debian, etcd listens only on localhost by default)',
    },
  ],
];

export function explainHttpError({ status, body, usage }: HttpErrorResponse): EtcdFailure {
  if (status === 404) return GATEWAY_OFF;
  const text = `HTTP ${status}: ${body.trim()}`;
  // Errors from the etcd server itself start with `etcdserver:`. Any other 503 comes from a gateway that cannot reach
  // the server.
  if (status !== 503 || body.includes('etcdserver:')) return explainEtcdError(text);
  if (usage !== undefined && !usage.includes(CLIENT_AUTH)) return FOR_SERVERS_ONLY;
  return { text: `${text}: the JSON gateway of etcd cannot reach the etcd server`, fix: 'check the etcd log' };
}

export function explainEtcdError(text: string, stage: ConnectionStage = 'known'): EtcdFailure {
  return KNOWN_ERRORS.find(([sign]) => sign.test(`${stage}: ${text}`))?.[1] ?? { text };
}

/** Formats the failure and its fix as one sentence. */
export function formatEtcdFailure({ text, fix }: EtcdFailure): string {
  return fix === undefined ? text : `${text}; ${fix}`;
}
