/** The rights that an installer needs, and what an upgrade keeps and ends. */
import { expect, test } from 'vitest';
import { startControlPlane } from '../../../tools/cluster/control-plane.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { openHelm } from './helm.ts';
import { scp } from './installed.ts';

const OWNERS = 'owners[0].kind=Group,owners[0].name=data-owners';
const CORE = 'pods pods/log secrets configmaps services serviceaccounts persistentvolumeclaims events'.split(' ');
const GROUPS = [scp, 'apps', 'policy', 'events.k8s.io', 'networking.k8s.io', 'rbac.authorization.k8s.io'];
const verbs = ['get', 'list', 'watch', 'create', 'update', 'patch', 'delete'];

test("an installer needs pods/exec only to grant it, an upgrade keeps that right, and Helm names the guard's", async () => {
  await using ending = new AsyncDisposableStack();
  const plane = ending.adopt(await startControlPlane({ name: 'installer' }), (one) => one.stop());
  const helm = ending.adopt(await openHelm(), (one) => one.close());
  const kubectl = await kubectlOf(plane.kubeconfig);
  await kubectl('create', 'namespace', 'alder');
  await kubectl.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'Role',
    metadata: { name: 'installer', namespace: 'alder' },
    rules: [
      { apiGroups: [''], resources: CORE, verbs },
      { apiGroups: GROUPS, resources: ['*'], verbs },
    ],
  });
  await kubectl('create', 'rolebinding', 'installer', '-n', 'alder', '--role=installer', '--user=installer');
  const installer = plane.user('installer');
  const grantsExec = async (kubeconfig: string, ...values: readonly string[]): Promise<boolean> => {
    await helm.install('agent', 'scs-enterprise', kubeconfig, {
      namespace: 'alder',
      set: ['simulation=true', ...values],
    });
    return (await kubectl('get', 'role/scs-vault-owner', '-n', 'alder', '-o=jsonpath={.rules}')).includes('pods/exec');
  };

  expect(await grantsExec(installer)).toBe(false);
  await expect(grantsExec(installer, OWNERS)).rejects.toThrow('pods/exec');
  expect(await grantsExec(installer, OWNERS, 'ownersExec=false')).toBe(false);
  expect(await grantsExec(plane.kubeconfig, OWNERS)).toBe(true);
  expect(await grantsExec(plane.kubeconfig)).toBe(true);
  expect(await grantsExec(installer)).toBe(true);
  expect(await grantsExec(installer, 'ownersExec=false')).toBe(false);

  const elsewhere = ['masters={192.0.2.1:1,192.0.2.2:1,192.0.2.3:1}', 'aggregateClusterRoles=false'];
  await expect(grantsExec(installer, ...elsewhere)).rejects.toThrow('set deletionGuard=false');
  expect(await grantsExec(installer, ...elsewhere, 'deletionGuard=false')).toBe(false);
});

test('an upgrade refuses the values of trusted counters, and the upgrade notes remove them', async () => {
  await using ending = new AsyncDisposableStack();
  const plane = ending.adopt(await startControlPlane({ name: 'counters' }), (one) => one.stop());
  const helm = ending.adopt(await openHelm(), (one) => one.close());
  const kubectl = await kubectlOf(plane.kubeconfig);
  await kubectl('create', 'namespace', 'scs');
  const set = ['simulation=true,devnet.enabled=true,submitterNamespaces={default}'];
  const stored = [...set, 'counters.storage=1Gi,image.counter=scs-counter:0.1.0'];
  await helm.install('scs', 'scs', plane.kubeconfig, { set: stored, flags: ['--skip-schema-validation'] });
  const upgrade = (...more: string[]) =>
    helm.install('scs', 'scs', plane.kubeconfig, { set: more, flags: ['--reset-then-reuse-values'] });

  await expect(upgrade()).rejects.toThrow("'counters' not allowed");
  expect(await upgrade('counters=null,image.counter=null')).toContain('has been upgraded');
  expect(await upgrade()).toContain('has been upgraded');
});
