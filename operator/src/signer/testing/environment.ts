export const ENVIRONMENT = {
  SCS_NAMESPACE: 'signer',
  SCS_TASK_NAMESPACE: 'roastery',
  SCS_KEYS: '/keys',
  SCS_GENESIS: '/genesis.bin',
  SCS_POLICY: 'only-users',
  SCS_MAX_FEE_PER_TASK: '20',
  SCS_MAX_FEE_PER_DAY: '25',
  SCS_MAX_EPSILON_PER_TASK: '1',
  SCS_MAX_EPSILON_PER_DAY: '2',
};
