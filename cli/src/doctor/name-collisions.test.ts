import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { symphony } from '../testing/cli.ts';

const aResource = (name: string, kind: string, ...shortNames: string[]) => ({
  name,
  kind,
  singularName: '',
  shortNames,
});
const TASKS = aResource('tasks', 'Task');

/** `served` has the resources of each API version, or null if its server is down. */
const notesFor = async (served: Readonly<Record<string, readonly object[] | null>>): Promise<string[]> => {
  const groups = Object.keys(served)
    .map((groupVersion) => groupVersion.split('/'))
    .map(([name, version]) => ({ name, versions: [{ version }] }));
  await using server = await testApiServer((path) => {
    const resources = served[path.replace('/apis/', '')];
    if (resources === null) return { status: 503, body: 'service unavailable' };
    return { body: { gitVersion: 'v1.34.0', items: [], groups, resources } };
  });
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-names-'));
  writeFileSync(join(folder.path, 'kubeconfig'), server.kubeconfig);
  const { out } = await symphony(['doctor', '--kubeconfig', join(folder.path, 'kubeconfig')]);
  return [...out.matchAll(/^note +names +(.*)/gm)].map(([, message]) => message!);
};

test.each<[string, Parameters<typeof notesFor>[0], string[]]>([
  ["SCS's own and a subresource", { 'scp.symphony.foundation/v1': [TASKS], 'a/v1': [aResource('b/c', 'Task')] }, []],
  [
    "Tekton's Tasks, in two versions",
    { 'tekton.dev/v1': [TASKS], 'tekton.dev/v1beta1': [TASKS] },
    ["Ambiguous in kubectl: tasks, task. Type tk for SCS's Task, and tasks.tekton.dev otherwise, in scripts too."],
  ],
  [
    'a short name',
    { 'a.example/v1': [aResource('tokens', 'Token', 'tk')] },
    ["Ambiguous in kubectl: tk. Type tasks for SCS's Task, and tokens.a.example otherwise, in scripts too."],
  ],
  [
    'all names of a resource',
    { 'a.example/v1': [aResource('tokens', 'Token', 'tk')], 'tekton.dev/v1': [TASKS] },
    [expect.stringMatching(/Type tasks.scp.symphony.foundation for .* tasks.tekton.dev or tokens.a.example/) as string],
  ],
  [
    'a collision beside a server that is down',
    { 'metrics.k8s.io/v1beta1': null, 'acme.cert-manager.io/v1': [aResource('challenges', 'Challenge')] },
    [expect.stringContaining('Type chl for') as string, 'Not checked, for lack of an answer: metrics.k8s.io/v1beta1.'],
  ],
])('doctor judges %s', async (_, served, notes) => expect(await notesFor(served)).toEqual(notes));
