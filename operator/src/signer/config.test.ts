import { expect, test } from 'vitest';
import { readConfig } from './config.ts';
import { ENVIRONMENT } from './testing/environment.ts';

test.each([
  [{}, { namespace: 'signer', taskNamespace: 'roastery', groupNamespace: 'roastery', healthPort: 8081 }],
  [{ SCS_GROUP_NAMESPACE: 'far' }, { taskNamespace: 'roastery', groupNamespace: 'far' }],
  [{ SCS_HEALTH_PORT: '9000' }, { healthPort: 9000 }],
  [{ SCS_MAX_FEE_PER_DAY: '12.00000001' }, { limits: { feePerTask: 2_000_000_000n, feePerDay: 1_200_000_001n } }],
  [{ SCS_MAX_EPSILON_PER_DAY: '10.25' }, { limits: { epsilonPerTask: 1_000_000n, epsilonPerDay: 10_250_000n } }],
])('the variables %j are read', (variables, config) => {
  expect(readConfig({ ...ENVIRONMENT, ...variables })).toMatchObject(config);
});

test.each([
  ['SCS_POLICY', ''],
  ['SCS_TASK_NAMESPACE', undefined],
  ['SCS_MAX_FEE_PER_DAY', undefined],
  ['SCS_MAX_FEE_PER_DAY', '-1'],
  ['SCS_MAX_FEE_PER_TASK', '0.123456789'],
  ['SCS_MAX_EPSILON_PER_DAY', '-1'],
  ['SCS_MAX_EPSILON_PER_TASK', '0.1234567'],
  ['SCS_HEALTH_PORT', '65536'],
])('%s=%s is refused by name', (name, value) => {
  expect(() => readConfig({ ...ENVIRONMENT, [name]: value })).toThrow(`at ${name}`);
});
