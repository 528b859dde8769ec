/** A variable chooses the version, because several processes start a cluster's programs. */
export const VERSION_VARIABLE = 'SCS_TEST_KUBERNETES';

/** Whether clusters run the Kubernetes of oldest.lock, without any feature gate turned on. */
export const runsOldest = (): boolean => process.env[VERSION_VARIABLE] === 'oldest';
