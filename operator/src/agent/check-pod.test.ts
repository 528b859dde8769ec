import { expect, test } from 'vitest';
import { checkPod, type CheckPodOptions } from './check-pod.ts';
import { aConfig } from './testing/a-config.ts';

const config = { ...aConfig({ SCS_RUNTIME_CLASS: 'kata-qemu-snp' }), guest: {} };
const podWith = (options: Partial<CheckPodOptions>) =>
  checkPod({ name: 'check-1', config, node: undefined, vault: undefined, memoryGib: undefined, ...options });
const specWith = (options: Partial<CheckPodOptions>) => podWith(options).spec!;
const vault = { name: 'shoppers', subjects: 50_000_000 };

test("the slices' NetworkPolicies select the pod, and the agent does not take it for its own", () => {
  expect(podWith({})).toMatchObject({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: 'check-1',
      labels: {
        'app.kubernetes.io/name': 'scs-slice',
        'app.kubernetes.io/component': 'slice',
        'app.kubernetes.io/part-of': 'symphony-test',
        'app.kubernetes.io/instance': 'check-1',
      },
    },
    spec: { runtimeClassName: 'kata-qemu-snp' },
  });
});

test("a node's name is added to each of the other conditions", () => {
  const termsOn = (node: string | undefined) =>
    specWith({ node }).affinity!.nodeAffinity!.requiredDuringSchedulingIgnoredDuringExecution!.nodeSelectorTerms;
  const matchFields = [{ key: 'metadata.name', operator: 'In', values: ['node-1'] }];
  expect(JSON.stringify(termsOn(undefined))).not.toContain('matchFields');
  expect(termsOn('node-1')).toEqual(termsOn(undefined).map((term) => ({ ...term, matchFields })));
});

test('without a Vault, the sidecar calls none, and the pod starts without its files', () => {
  const facts = [vault, undefined].map((one) => {
    const { initContainers, volumes } = specWith({ vault: one });
    const variables = Object.fromEntries(initContainers![0]!.env!.map(({ name, value }) => [name, value]));
    const files = volumes!.filter(({ name }) => ['genesis', 'tls'].includes(name));
    return [
      variables['SCS_ROLE'],
      variables['SCS_VAULT_ADDRESS'],
      files.map((v) => (v.configMap ?? v.secret)?.optional),
    ];
  });
  expect(facts).toEqual([
    ['check', expect.stringContaining('shoppers'), [undefined, undefined]],
    ['check', undefined, [true, true]],
  ]);
  const withoutOptions = (value: unknown): string => JSON.stringify(value).replaceAll(',"optional":true', '');
  expect(JSON.parse(withoutOptions(specWith({}).volumes))).toEqual(
    JSON.parse(withoutOptions(specWith({ vault }).volumes)),
  );
});

test("the guest's memory follows the Vault's size, unless it is given", () => {
  const gibOf = (options: Partial<CheckPodOptions>) =>
    Number.parseInt(specWith(options).resources!.requests!['memory']!);
  expect(gibOf({ vault })).toBeGreaterThan(gibOf({}));
  expect(gibOf({ vault, memoryGib: 60 })).toBe(60);
});
