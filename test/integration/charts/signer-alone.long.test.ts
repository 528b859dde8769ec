/** Chart scs-signer in a submitter's own cluster, which runs the oldest Kubernetes. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { encodeGenesis } from '@scs/protocol/governance';
import { QUESTION_LABEL } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { startControlPlane, type ControlPlane } from '../../../tools/cluster/control-plane.ts';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { shellsIn } from '../../group/pilot-members.ts';
import { MOVE, signersMove } from '../../group/signer-move.ts';
import { openHelm, type Helm } from './helm.ts';
import { KEYS, QUESTIONS, testSignerPolicy } from './signer-policy.ts';

const ending = new AsyncDisposableStack();
let plane: ControlPlane;
let helm: Helm;

beforeAll(async () => {
  vi.stubEnv(VERSION_VARIABLE, 'oldest');
  plane = ending.adopt(await startControlPlane({ name: 'signer-alone' }), (one) => one.stop());
  helm = ending.adopt(await openHelm(), (one) => one.close());
});
afterAll(() => ending.disposeAsync());

describe('the policy', () => {
  testSignerPolicy(() => ({ plane, helm }), ['group.kubeconfigSecret=scs-group']);
});

test('Kubernetes 1.31 keeps the Tasks when the chart is uninstalled', async () => {
  const kubectl = await kubectlOf(plane.kubeconfig);
  expect(await kubectl('get', '--raw', '/version')).toContain('v1.31.');
  await helm.uninstall('signer', KEYS, plane.kubeconfig);
  expect(await kubectl('get', 'tasks', '-n', QUESTIONS, '-o=name')).toContain('/asked');
});

test('Helm refuses a signer beside its answers, and the upgrade notes move its key and records', async () => {
  const kubectl = await kubectlOf(plane.kubeconfig);
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-move-'));
  const shell = (script: string): Promise<string> => shellsIn(folder.path, plane.kubeconfig)('administrator', script);
  // An empty chart stands in for release 10's, and leaves the same values and Secrets.
  writeFileSync(join(folder.path, 'genesis.bin'), encodeGenesis(aGenesis()));
  await shell(`mkdir old; echo '{ apiVersion: v2, name: scs-signer, version: 0.10.0 }' > old/Chart.yaml
    helm install scs-signer ./old -n ${QUESTIONS} --set-file genesis=genesis.bin --set 'users={ann},group.kubeconfigSecret=scs-group'
    for name in scs-signer-keys scs-group scs-schedule-shares asked-result; do
      kubectl -n ${QUESTIONS} create secret generic $name --from-literal=file=$name
    done
    kubectl -n ${QUESTIONS} create secret generic scs-question-1 --type=${QUESTION_LABEL} --from-literal=file=paid`);
  const secretsIn = async (namespace: string): Promise<string[]> => {
    const template = '{{range .items}}{{with .data.file}}{{base64decode .}} {{end}}{{end}}';
    return (await kubectl('get', 'secrets', '-n', namespace, `-o=go-template=${template}`)).trim().split(' ');
  };
  const install = (namespace: string, ...set: string[]): Promise<string> =>
    helm.install('scs-signer', 'scs-signer', plane.kubeconfig, { namespace, set: ['users={ann}', ...set] });

  await expect(install(QUESTIONS)).rejects.toThrow(MOVE);
  await expect(install(KEYS, `taskNamespace=${QUESTIONS}`)).rejects.toThrow('has Secret scs-question-1');
  await shell(`TASKS=${QUESTIONS} SIGNER=moved\n${signersMove()}`);
  expect(await secretsIn('moved')).toEqual(['scs-group', 'paid', 'scs-schedule-shares', 'scs-signer-keys']);
  expect(await secretsIn(QUESTIONS)).toEqual(['asked-result']);
  expect(await kubectl('get', 'deployments', '-n', 'moved', '-o=name')).toContain('scs-signer');
  expect(await kubectl('get', 'tasks', '-n', QUESTIONS, '-o=name')).toContain('/asked');
});
