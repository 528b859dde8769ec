/** Names that run.ts and the tests agree on. */

/** The tests' cluster, and their group's folder of keys. */
export const CLUSTER = 'e2e';
/** One test starts a second cluster beside it. */
export const SECOND_CLUSTER = 'e2e-second';
/** run.ts names the machine's network namespace here, so a test can tell that it has left it. */
export const NETWORK_VARIABLE = 'SCS_TEST_MACHINE_NETWORK';
