/** Tasks as people write them, applied with a submitter's rights and without the plugin. */
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { KubeObject } from '@scs/operator/internal/kube/objects.ts';
import { SUBMITTED_BY } from '@scs/protocol/resources';
import { expect, test } from 'vitest';
import { kubectlOf } from '../../../tools/cluster/kubectl.ts';
import { clusterOf, SUBMITTERS } from '../charts/installed.ts';
import { installed } from '../charts/rig.ts';
import { aTask, minimalSpec, unsignedSpec } from './objects.ts';

const root = join(import.meta.dirname, '../../..');
const TASK = /^\s*kind: Task$/gm;
const asSubmitter = (): string => installed.plane.user('roastery', ['submitters']);

const tasksIn = (file: string): KubeObject[] => {
  const text = readFileSync(join(root, file), 'utf8');
  const blocks = file.endsWith('.md') ? [...text.matchAll(/```yaml\n(.*?)```/gs)].map(([, yaml]) => yaml!) : [text];
  const tasks = blocks
    .filter((yaml) => yaml.match(TASK))
    .flatMap((yaml) => parseAllDocuments(yaml).map((document) => document.toJS() as KubeObject))
    .filter(({ kind }) => kind === 'Task');
  expect(tasks, `${file} has a Task outside a yaml block`).toHaveLength(text.match(TASK)?.length ?? 0);
  return tasks;
};

test('every Task of the README, the manual and the examples is accepted as it is written', async () => {
  const items = globSync(['README.md', 'docs/**/*.md', 'examples/**/*.{md,yaml}'], { cwd: root })
    .flatMap(tasksIn)
    .map((task) => ({ ...task, metadata: { ...task.metadata, namespace: SUBMITTERS } }));
  expect(items.length).toBeGreaterThan(15);
  const file = join(installed.plane.folder, 'documented-tasks.json');
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  const kubectl = await kubectlOf(asSubmitter());
  for (const command of [['create'], ['apply', '--server-side']]) {
    const output = await kubectl(...command, '--dry-run=server', '--validate=strict', '-f', file);
    expect(output.trim().split('\n')).toHaveLength(items.length);
  }
});

test('an unsigned Task is stored without a stamp or a deadline, and no edit signs it', async () => {
  const submitter = clusterOf(asSubmitter());
  const task = await submitter.create(aTask('unsigned', unsignedSpec));
  expect(task.metadata.annotations).toBeUndefined();
  expect(task.spec).not.toHaveProperty('deadlineSeconds');
  const coordination = { quorum: 2 };
  const signed = { ...task, spec: { ...minimalSpec, coordination } };
  await expect(submitter.replace(signed)).rejects.toThrow('an edit adds no signature');
  const edited = await submitter.replace({ ...task, spec: { ...task.spec, coordination } });
  expect(edited.metadata.generation).toBe(2);
});

test.each([{}, { [SUBMITTED_BY]: 'somebody' }])(
  'the unsigned probe of older masters is refused, with the annotations %o',
  async (annotations) => {
    const probe = aTask('scs-admission-probe', { ...minimalSpec, authorization: undefined });
    await expect(
      installed.cluster.create({ ...probe, metadata: { ...probe.metadata, annotations } }, { dryRun: true }),
    ).rejects.toThrow(`denied request: annotation ${SUBMITTED_BY}`);
  },
);

const timed = (timing: object) =>
  clusterOf(asSubmitter()).create(aTask('timed', { ...unsignedSpec, ...timing }), { dryRun: true });

test.each([{ schedule: '0  6 * * MON', timeZone: 'Europe/Berlin' }, { schedule: '@weekly' }])(
  'the timing %o is accepted',
  async (timing) => {
    expect(await timed(timing)).toMatchObject({ spec: timing });
  },
);

test.each([
  [{ schedule: '@every 1h' }, 'as in "0 6 * * 1" for Mondays at 06:00'],
  [{ schedule: 'CRON_TZ=UTC 0 6 * * 1' }, 'A time zone goes into spec.timeZone'],
  [{ timeZone: 'Europe/Berlin' }, 'spec.timeZone goes with spec.schedule'],
])('the timing %o is refused with: %s', async (timing, words) => {
  await expect(timed(timing)).rejects.toThrow(words);
});
