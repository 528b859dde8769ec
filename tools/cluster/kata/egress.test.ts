import type { V1NetworkPolicySpec } from '@kubernetes/client-node';
import { expect, test } from 'vitest';
import { mayReach } from './egress.ts';

const to = (cidr: string, ...except: string[]) => [{ ipBlock: { cidr, except } }];
const selecting = (operator: string, ...values: string[]) => ({
  podSelector: { matchExpressions: [{ key: 'app', operator, values }] },
});

test.each<[string, V1NetworkPolicySpec, boolean]>([
  ['has no rule', {}, false],
  ['limits only ingress', { policyTypes: ['Ingress'] }, true],
  ['selects other pods', { podSelector: { matchLabels: { app: 'vault' } } }, true],
  ['selects the pod by a list', selecting('In', 'slice'), false],
  ['excludes the pod by a list', selecting('NotIn', 'slice'), true],
  ['allows address and port', { egress: [{ to: to('192.0.2.2/32'), ports: [{ port: 443 }] }] }, true],
  ['allows the port everywhere', { egress: [{ ports: [{ port: 400, endPort: 500 }] }] }, true],
  ['allows another port', { egress: [{ ports: [{ port: 53 }, { port: 443, protocol: 'UDP' }] }] }, false],
  ['excepts the address', { egress: [{ to: to('0.0.0.0/0', '192.0.2.0/24') }] }, false],
  ['allows only pods', { egress: [{ to: [{ podSelector: {} }] }] }, false],
])('a guest under a NetworkPolicy that %s', (_, spec, reaches) => {
  const policy = { spec: Object.assign({ podSelector: {}, policyTypes: ['Egress'] }, spec) };
  expect(mayReach([policy], { app: 'slice' }, { address: '192.0.2.2', port: 443 })).toBe(reaches);
});
