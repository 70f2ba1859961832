/* Code shared by the native addon's files: Node-style errors, and conversion of values to and from JavaScript. */
#ifndef BATON_NATIVE_H
#define BATON_NATIVE_H
#define NAPI_VERSION 8
#include <errno.h>
#include <node_api.h>
#include <stdio.h>
#include <uv.h>

static inline napi_value throw_errno(napi_env env, const char *syscall, int e) {
  napi_value message, code, error, value;
  char text[128];
  snprintf(text, sizeof text, "%s: %s, %s", uv_err_name(-e), uv_strerror(-e), syscall);
  napi_create_string_utf8(env, text, NAPI_AUTO_LENGTH, &message);
  napi_create_string_utf8(env, uv_err_name(-e), NAPI_AUTO_LENGTH, &code);
  napi_create_error(env, code, message, &error);
  napi_create_int32(env, -e, &value);
  napi_set_named_property(env, error, "errno", value);
  napi_create_string_utf8(env, syscall, NAPI_AUTO_LENGTH, &value);
  napi_set_named_property(env, error, "syscall", value);
  napi_throw(env, error);
  return NULL;
}

static inline napi_value from_int(napi_env env, int32_t n) {
  napi_value value;
  napi_create_int32(env, n, &value);
  return value;
}

static inline int to_int(napi_env env, napi_value value) {
  int32_t n = 0;
  napi_get_value_int32(env, value, &n);
  return n;
}

static inline bool to_array(napi_env env, napi_value value, napi_typedarray_type want, void **data, size_t *length) {
  napi_typedarray_type type;
  bool is = false;
  *data = NULL;
  *length = 0;
  return napi_is_typedarray(env, value, &is) == napi_ok && is &&
         napi_get_typedarray_info(env, value, &type, length, data, NULL, NULL) == napi_ok && type == want;
}
#define to_bytes(env, value, data, length) to_array(env, value, napi_uint8_array, (void **)(data), length)
#define to_ints(env, value, data, length) to_array(env, value, napi_int32_array, (void **)(data), length)

/* Calls JavaScript from the event loop, with an argument unless it is NULL. An exception counts as uncaught. */
static inline void call_back(napi_env env, napi_async_context context, napi_value self, napi_ref function, napi_value argument) {
  napi_value callback, thrown;
  if (napi_get_reference_value(env, function, &callback) != napi_ok) return;
  if (napi_make_callback(env, context, self, callback, argument ? 1 : 0, &argument, NULL) != napi_pending_exception) return;
  if (napi_get_and_clear_last_exception(env, &thrown) == napi_ok) napi_fatal_exception(env, thrown);
}

#define ARGUMENTS(n)  \
  size_t argc = n;    \
  napi_value argv[n]; \
  napi_get_cb_info(env, info, &argc, argv, NULL, NULL)

#define ENTRY(name, function) {name, NULL, function, NULL, NULL, NULL, napi_default, NULL}

/* Each of these functions adds one C file's functions to the module's exports. */
void define_socket(napi_env env, napi_value exports);
void define_request_thread(napi_env env, napi_value exports);
void define_crypto(napi_env env, napi_value exports);
void define_disk(napi_env env, napi_value exports);
void define_spawn(napi_env env, napi_value exports);
void define_spin(napi_env env, napi_value exports);
void define_line(napi_env env, napi_value exports);

/* Returns the file descriptor of a `Socket` object, or -1 if it is closed. */
int descriptor_of(napi_env env, napi_value socket);
/*
 * Sets a socket option of at most 32 bytes on libuv's thread pool. Returns 0, or the errno that prevented queuing the
 * call.
 */
int set_option_later(napi_env env, int fd, int level, int option, const void *data, size_t length);
/* Takes ownership of the descriptor and closes it on libuv's thread pool. */
void close_later(napi_env env, int fd);

#endif
