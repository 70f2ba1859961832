/*
 * Prevents an event loop with real-time priority from busy-looping. After a full garbage collection, V8 has another
 * thread sweep the C++ heap, and polls for completion on every loop iteration without sleeping. If both threads share a
 * CPU, the sweeper and the gate's thread are starved for a second, and the lease expires. The V8 flags that would
 * prevent this cannot be set once V8 is running.
 */
#include "native.h"
#include <stdlib.h>
#include <unistd.h>

/*
 * Real work never completes this many loop iterations within `WITHIN_NS`, except during a flood of frames. Those frames
 * wait in their socket during the pause.
 */
#define TURNS 64
#define WITHIN_NS 5000000
#define PAUSE_US 1000

typedef struct {
  uv_prepare_t uv;
  napi_async_cleanup_hook_handle hook;
  uint64_t since;
  int turns;
} SpinGuard;

static void on_turn(uv_prepare_t *handle) {
  SpinGuard *guard = handle->data;
  if (++guard->turns < TURNS) return;
  if (uv_hrtime() - guard->since < WITHIN_NS) usleep(PAUSE_US);
  guard->turns = 0;
  guard->since = uv_hrtime();
}

static void on_closed(uv_handle_t *handle) {
  SpinGuard *guard = handle->data;
  napi_remove_async_cleanup_hook(guard->hook);
  free(guard);
}

static void on_thread_end(napi_async_cleanup_hook_handle hook, void *data) {
  (void)hook;
  uv_close((uv_handle_t *)&((SpinGuard *)data)->uv, on_closed);
}

static napi_value pause_when_spinning(napi_env env, napi_callback_info info) {
  (void)info;
  uv_loop_t *loop;
  napi_get_uv_event_loop(env, &loop);
  SpinGuard *guard = calloc(1, sizeof *guard);
  if (!guard) return throw_errno(env, "calloc", ENOMEM);
  uv_prepare_init(loop, &guard->uv);
  guard->uv.data = guard;
  uv_prepare_start(&guard->uv, on_turn);
  uv_unref((uv_handle_t *)&guard->uv);
  napi_add_async_cleanup_hook(env, on_thread_end, guard, &guard->hook);
  return NULL;
}

void define_spin(napi_env env, napi_value exports) {
  napi_property_descriptor functions[] = {ENTRY("pauseWhenSpinning", pause_when_spinning)};
  napi_define_properties(env, exports, sizeof functions / sizeof *functions, functions);
}
