/**
 * A Vault that was stored without the choice of `neutralHost` goes on. Kubernetes before 1.33 checks every rule of the
 * spec at each write of the status, so this runs on the oldest.
 */
import { expect, onTestFinished, test, vi } from 'vitest';
import { customResourceDefinition, definitions } from '@scs/protocol/resources';
import { startControlPlane } from '../../../tools/cluster/control-plane.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { aVault } from './objects.ts';

const CHOOSE = 'neutralHost: true and list a third';
const matching = { identifiers: ['person.email'], partners: ['birch/shoppers'], hosts: ['birch'] };

test("J2: the agent still writes a stored Vault's status, and only a new or changed matching needs the choice", async () => {
  vi.stubEnv(VERSION_VARIABLE, 'oldest');
  const plane = await startControlPlane({ name: 'stored-matching' });
  onTestFinished(() => plane.stop());
  const kubectl = await kubectlOf(plane.kubeconfig);
  const patch = async (change: object, ...flags: string[]): Promise<string> => {
    const target = ['vault/stored', '-n', 'retail', '--type=merge'];
    return (await kubectl.attempt('patch', ...target, '-p', JSON.stringify(change), ...flags)).stderr;
  };
  const definition = definitions.find(({ kind }) => kind === 'Vault')!;
  await kubectl('create', 'namespace', 'retail');
  await kubectl.apply(customResourceDefinition({ ...definition, validations: {} }));
  await kubectl('wait', '--for=condition=Established', 'crd', '--all', '--timeout=300s');
  await kubectl.apply(aVault('stored', { matching }));

  await kubectl.apply(customResourceDefinition(definition));
  const moreHosts = { spec: { matching: { hosts: ['birch', 'cedar'] } } };
  await expect.poll(() => patch(moreHosts, '--dry-run=server')).toContain(CHOOSE);
  await expect(kubectl.apply(aVault('new', { matching }))).rejects.toThrow(CHOOSE);
  expect(await patch({ status: { state: 'Ready' } }, '--subresource=status')).toBe('');
  expect(await patch({ spec: { sizeBand: 4 } })).toBe('');
  expect(await patch({ spec: { matching: { ...moreHosts.spec.matching, neutralHost: false } } })).toBe('');
});
