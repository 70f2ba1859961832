/*
 * Keeps an event loop at real-time priority from spinning. After a full garbage collection V8 has another thread sweep the C++ heap,
 * and asks at each turn of the loop, without a pause, whether that is done. Where the two share a processor that one does not get
 * it for a second, nor does the gate's thread, and the lease ends. V8's flags against that cannot be set once it runs.
 */
#include "native.h"
#include <stdlib.h>
#include <unistd.h>

/* Work takes longer for so many turns, unless frames come in a flood. Those wait in their socket meanwhile. */
#define TURNS 64
#define WITHIN_NS 5000000
#define PAUSE_US 1000

typedef struct {
  uv_prepare_t uv;
  napi_async_cleanup_hook_handle hook;
  uint64_t since;
  int turns;
} Brake;

static void on_turn(uv_prepare_t *handle) {
  Brake *brake = handle->data;
  if (++brake->turns < TURNS) return;
  if (uv_hrtime() - brake->since < WITHIN_NS) usleep(PAUSE_US);
  brake->turns = 0;
  brake->since = uv_hrtime();
}

static void on_closed(uv_handle_t *handle) {
  Brake *brake = handle->data;
  napi_remove_async_cleanup_hook(brake->hook);
  free(brake);
}

static void on_thread_end(napi_async_cleanup_hook_handle hook, void *data) {
  (void)hook;
  uv_close((uv_handle_t *)&((Brake *)data)->uv, on_closed);
}

static napi_value pause_when_spinning(napi_env env, napi_callback_info info) {
  (void)info;
  uv_loop_t *loop;
  napi_get_uv_event_loop(env, &loop);
  Brake *brake = calloc(1, sizeof *brake);
  if (!brake) return throw_errno(env, "calloc", ENOMEM);
  uv_prepare_init(loop, &brake->uv);
  brake->uv.data = brake;
  uv_prepare_start(&brake->uv, on_turn);
  uv_unref((uv_handle_t *)&brake->uv);
  napi_add_async_cleanup_hook(env, on_thread_end, brake, &brake->hook);
  return NULL;
}

void define_spin(napi_env env, napi_value exports) {
  napi_property_descriptor functions[] = {ENTRY("pauseWhenSpinning", pause_when_spinning)};
  napi_define_properties(env, exports, sizeof functions / sizeof *functions, functions);
}
