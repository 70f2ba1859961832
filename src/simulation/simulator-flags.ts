/**
 * V8's flags for a process that runs the simulator on a machine whose cores are all in use. They save about a tenth of
 * the CPU time of the explorer, because the state machine makes many short-lived objects of many shapes.
 */
export const SIMULATOR_FLAGS = [
  '--min-semi-space-size=32',
  '--single-threaded-gc',
  '--max-valid-polymorphic-map-count=12',
];
