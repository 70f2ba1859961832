/**
 * The options of Node.js for batond's helper processes. By default, V8 sizes its heap by the machine's memory, and lets
 * garbage take several times the space of the live objects.
 */
export const SMALL_HEAP_FLAGS = ['--max-semi-space-size=1', '--heap-growing-percent=30'];
