/**
 * Defines the cryptographic interfaces that authenticate a cluster's messages. The stages contain no cryptography of
 * their own; the HMAC function and the cipher are injected.
 */

/** Identifies a cluster key by 8 hex digits of its hash, so that a key can be named without revealing it. */
export type KeyId = string;

/** Computes a 16-byte message authentication code (truncated HMAC-SHA-256, RFC 2104 section 5). */
export type HmacFunction = (bytes: Uint8Array, key: KeyId) => Uint8Array;

/**
 * Authenticated encryption (AES-256-GCM) for heartbeat channels. The `channel` string names the cluster, source,
 * destination, path and session. Each channel has its own derived key (HKDF, RFC 5869), so a counter is never used
 * twice with the same key.
 */
export interface Cipher {
  /**
   * Encrypts `plain` and returns a result that is 16 bytes longer. `counter` must be below 2^48. `associated` is
   * authenticated but not encrypted.
   */
  seal(channel: string, counter: number, plain: Uint8Array, associated: Uint8Array, key: KeyId): Uint8Array;
  /** Decrypts `sealed`. Returns null if authentication fails. */
  open(channel: string, counter: number, sealed: Uint8Array, associated: Uint8Array, key: KeyId): Uint8Array | null;
}
