/*
 * Calls Node's bundled OpenSSL directly for SHA-256, HMAC and AES-GCM. `node:crypto` creates a stream object and looks
 * up the algorithm for each message, which takes several times as long as the computation. Here each thread keeps one
 * context per algorithm.
 */
#include "native.h"
#include <limits.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <stdlib.h>

#define SUM_LENGTH 32
#define KEY_LENGTH 32
#define NONCE_LENGTH 12
#define TAG_LENGTH 16

typedef struct {
  EVP_MD_CTX *digest;
  EVP_MAC_CTX *mac;
  EVP_CIPHER_CTX *cipher;
} Contexts;

typedef struct {
  uint8_t *at;
  size_t length;
} Bytes;

/* Reads the arguments and returns the thread's OpenSSL contexts, or NULL unless all `count` arguments are byte arrays. */
static Contexts *arguments_of(napi_env env, napi_callback_info info, Bytes *bytes, size_t count) {
  napi_value argv[5];
  void *contexts;
  size_t argc = count;
  napi_get_cb_info(env, info, &argc, argv, NULL, &contexts);
  for (size_t i = 0; i < count; i++)
    if (!to_bytes(env, argv[i], &bytes[i].at, &bytes[i].length) || bytes[i].length > INT_MAX) return NULL;
  return contexts;
}

/* Implements `sha256(bytes, sum)`, which writes the digest to `sum`. */
static napi_value sha256(napi_env env, napi_callback_info info) {
  Bytes b[2];
  Contexts *c = arguments_of(env, info, b, 2);
  if (!c || b[1].length != SUM_LENGTH) return throw_errno(env, "sha256", EINVAL);
  if (!EVP_DigestInit_ex2(c->digest, NULL, NULL)) return throw_errno(env, "sha256", EINVAL);
  if (!EVP_DigestUpdate(c->digest, b[0].at, b[0].length)) return throw_errno(env, "sha256", EINVAL);
  if (!EVP_DigestFinal_ex(c->digest, b[1].at, NULL)) return throw_errno(env, "sha256", EINVAL);
  return NULL;
}

/* Implements `hmac(key, bytes, sum)`, which writes the HMAC-SHA-256 to `sum`. */
static napi_value hmac(napi_env env, napi_callback_info info) {
  Bytes b[3];
  size_t written;
  Contexts *c = arguments_of(env, info, b, 3);
  /* An empty key is rejected, because OpenSSL would reuse the key of the previous call. */
  if (!c || b[0].length == 0 || b[2].length != SUM_LENGTH) return throw_errno(env, "hmac", EINVAL);
  if (!EVP_MAC_init(c->mac, b[0].at, b[0].length, NULL)) return throw_errno(env, "hmac", EINVAL);
  if (!EVP_MAC_update(c->mac, b[1].at, b[1].length)) return throw_errno(env, "hmac", EINVAL);
  if (!EVP_MAC_final(c->mac, b[2].at, &written, SUM_LENGTH)) return throw_errno(env, "hmac", EINVAL);
  return NULL;
}

/*
 * Encrypts or decrypts with the arguments (key, nonce, associated, plain, sealed), and returns whether the tag is
 * valid. `sealed` is the ciphertext followed by the tag.
 */
static napi_value gcm(napi_env env, napi_callback_info info, bool encrypts) {
  Bytes b[5];
  Contexts *c = arguments_of(env, info, b, 5);
  if (!c || b[0].length != KEY_LENGTH || b[1].length != NONCE_LENGTH || b[4].length != b[3].length + TAG_LENGTH)
    return throw_errno(env, "gcm", EINVAL);
  Bytes associated = b[2], plain = b[3], sealed = b[4];
  uint8_t *from = encrypts ? plain.at : sealed.at, *to = encrypts ? sealed.at : plain.at, *tag = sealed.at + plain.length;
  int written;
  bool is_right = EVP_CipherInit_ex2(c->cipher, NULL, b[0].at, b[1].at, encrypts, NULL);
  if (is_right && associated.length > 0) is_right = EVP_CipherUpdate(c->cipher, NULL, &written, associated.at, associated.length);
  if (is_right && plain.length > 0) is_right = EVP_CipherUpdate(c->cipher, to, &written, from, plain.length);
  if (is_right && !encrypts) is_right = EVP_CIPHER_CTX_ctrl(c->cipher, EVP_CTRL_AEAD_SET_TAG, TAG_LENGTH, tag) > 0;
  /* GCM buffers no data, so this call writes no bytes. */
  if (is_right) is_right = EVP_CipherFinal_ex(c->cipher, tag, &written) > 0;
  if (is_right && encrypts) is_right = EVP_CIPHER_CTX_ctrl(c->cipher, EVP_CTRL_AEAD_GET_TAG, TAG_LENGTH, tag) > 0;
  if (encrypts && !is_right) return throw_errno(env, "gcm", EINVAL);
  napi_value result;
  napi_get_boolean(env, is_right, &result);
  return result;
}

static napi_value gcm_encrypt(napi_env env, napi_callback_info info) { return gcm(env, info, true); }
static napi_value gcm_decrypt(napi_env env, napi_callback_info info) { return gcm(env, info, false); }

static void release(void *data) {
  Contexts *c = data;
  EVP_MD_CTX_free(c->digest);
  EVP_MAC_CTX_free(c->mac);
  EVP_CIPHER_CTX_free(c->cipher);
  free(c);
}

static bool prepare(Contexts *c) {
  OSSL_PARAM by_sha256[] = {OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, "SHA256", 0), OSSL_PARAM_construct_end()};
  EVP_MAC *mac = EVP_MAC_fetch(NULL, "HMAC", NULL);
  c->digest = EVP_MD_CTX_new();
  c->mac = mac ? EVP_MAC_CTX_new(mac) : NULL;
  c->cipher = EVP_CIPHER_CTX_new();
  EVP_MAC_free(mac);
  if (!c->digest || !c->mac || !c->cipher) return false;
  if (!EVP_DigestInit_ex2(c->digest, EVP_sha256(), NULL)) return false;
  if (!EVP_MAC_CTX_set_params(c->mac, by_sha256)) return false;
  return EVP_CipherInit_ex2(c->cipher, EVP_aes_256_gcm(), NULL, NULL, 1, NULL);
}

/* Implements `openCrypto()`, which returns the functions above with contexts that last as long as the calling thread. */
static napi_value open_crypto(napi_env env, napi_callback_info info) {
  (void)info;
  Contexts *c = calloc(1, sizeof *c);
  if (!c) return throw_errno(env, "calloc", ENOMEM);
  napi_add_env_cleanup_hook(env, release, c);
  if (!prepare(c)) return throw_errno(env, "openssl", ENOTSUP);
  napi_property_descriptor functions[] = {
      ENTRY("sha256", sha256),
      ENTRY("hmac", hmac),
      ENTRY("encrypt", gcm_encrypt),
      ENTRY("decrypt", gcm_decrypt),
  };
  size_t count = sizeof functions / sizeof *functions;
  for (size_t i = 0; i < count; i++) functions[i].data = c;
  napi_value all;
  napi_create_object(env, &all);
  napi_define_properties(env, all, count, functions);
  return all;
}

void define_crypto(napi_env env, napi_value exports) {
  napi_property_descriptor functions[] = {ENTRY("openCrypto", open_crypto)};
  napi_define_properties(env, exports, sizeof functions / sizeof *functions, functions);
}
