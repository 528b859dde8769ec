/** Apply to opened result, and to completed, for the demo's task on the embedded cluster, beside a bare Job of three pods on the same one. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { Task } from '@scs/protocol';
import { apiOf, until, type Api } from '../cluster/api.ts';
import { kubeconfigPath, loadImages, userKubeconfig } from '../cluster/cluster.ts';
import { buildNodeImage } from '../cluster/images.ts';
import { readAccess } from '../cluster/kubeconfig.ts';
import { kubectlOf } from '../cluster/kubectl.ts';
import { step } from '../cluster/progress.ts';
import { makeGroup, type Group } from '../demo/group.ts';
import { groupFolder, repository } from '../demo/folders.ts';
import { demoScript, setUp } from '../demo/scenario.ts';
import { decodeGenesis } from '@scs/protocol';
import { digits, median, milliseconds, seconds, times } from './figures.ts';
import type { Report } from './report.ts';

const EPSILON = '0.02';
/** The demo's refusals use up the budget of the campaign's own. */
export const USAGE = 'analytics';
const LOOK_MS = 50;

interface Stage {
  readonly kubeconfig: string;
  readonly submitter: string;
  readonly group: Group;
  readonly stop: () => void;
}
/** With `attach`, the demo that already runs; else a demo's cluster made anew. */
export const stageOf = async (attach: boolean): Promise<Stage> => {
  if (!attach) {
    const scene = await setUp('bench', undefined, demoScript);
    return { kubeconfig: scene.kubeconfig, submitter: scene.as.roastery, group: scene.group, stop: scene.stop };
  }
  const measurement = decodeGenesis(readFileSync(join(groupFolder('demo'), 'genesis.bin'))).policy.enclave.measurements[0] ?? '';
  const group = await makeGroup('demo', measurement, false);
  return { kubeconfig: kubeconfigPath(), submitter: userKubeconfig('roastery'), group, stop: () => undefined };
};

interface Measured {
  readonly ms: number;
  /** Until the plugin has opened the result. */
  readonly openedMs: number;
  /** Milliseconds in each state. */
  readonly states: readonly { readonly state: string; readonly ms: number }[];
}

/** Signed by the plugin before the clock starts. */
const signedTask = async ({ group }: Stage, name: string): Promise<unknown> => {
  const file = join(group.folder, 'bench-task.yaml');
  const text = readFileSync(join(repository, 'examples/campaign/task.yaml'), 'utf8').replace(/epsilon: .*/, `epsilon: "${EPSILON}"`);
  writeFileSync(file, text.replace(/usage: .*/, `usage: ${USAGE}`));
  return parse(await group.symphony('sign', '-f', file, '--name', name, '--keys', group.keys('submitter-roastery'))) as unknown;
};

const TASKS = '/apis/scp.symphony.foundation/v1alpha1/namespaces/roastery/tasks';
const ENDED = ['completed', 'rejected', 'timed_out'];
const untilTask = (api: Api, name: string, holds: (status: Task['status']) => boolean, everyMs = LOOK_MS): Promise<Task> =>
  until(
    `task ${name}`,
    async () => {
      const task = (await api.get(`${TASKS}/${name}`)) as Task;
      return holds(task.status) || ENDED.includes(task.status?.state ?? '') ? task : undefined;
    },
    { timeoutMs: 300_000, everyMs },
  );

/** Applies the task, and opens its result. */
const ask = async (api: Api, { group, submitter }: Stage, name: string, signed: unknown, everyMs?: number): Promise<void> => {
  const answer = await api.send('POST', TASKS, signed);
  if (answer.status !== 201) throw new Error(`the task was refused: ${answer.body.slice(0, 500)}`);
  await untilTask(api, name, (status) => status?.result !== undefined, everyMs);
  await group.symphony('result', `task/${name}`, '-n', 'roastery', '--keys', group.keys('submitter-roastery'), '--kubeconfig', submitter);
};

/** Milliseconds until all have their results opened. */
const atOnce = async (api: Api, stage: Stage, names: readonly string[]): Promise<number> => {
  const signed: unknown[] = [];
  for (const name of names) signed.push(await signedTask(stage, name));
  const start = Date.now();
  await Promise.all(names.map((name, i) => ask(api, stage, name, signed[i], LOOK_MS * names.length)));
  return Date.now() - start;
};

const oneTask = async (api: Api, stage: Stage, name: string): Promise<Measured> => {
  const signed = await signedTask(stage, name);
  const start = Date.now();
  await ask(api, stage, name, signed);
  const openedMs = Date.now() - start;
  const ended = await untilTask(api, name, () => false);
  const end = Date.now();
  if (ended.status?.state !== 'completed') throw new Error(`the task ended ${ended.status?.state}: ${ended.status?.message}`);
  const history = ended.status.history ?? [];
  const at = history.map(({ time }) => Date.parse(time));
  const states = history.map(({ state }, i) =>
    at[i + 1] === undefined ? { state: `${state}, until seen in the status`, ms: end - at[i]! } : { state, ms: at[i + 1]! - at[i]! },
  );
  return { ms: end - start, openedMs, states: [{ state: 'create to accepted', ms: at[0]! - start }, ...states] };
};

const oneJob = async (api: Api, name: string, image: string): Promise<number> => {
  const jobs = '/apis/batch/v1/namespaces/default/jobs';
  const container = { name: 'node', image, imagePullPolicy: 'IfNotPresent', args: ['-e', '0'] };
  const start = Date.now();
  const answer = await api.send('POST', jobs, {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name },
    spec: { completions: 3, parallelism: 3, template: { spec: { restartPolicy: 'Never', containers: [container] } } },
  });
  if (answer.status !== 201) throw new Error(`the Job was refused: ${answer.body.slice(0, 500)}`);
  await until(
    `Job ${name} to complete`,
    async () => {
      const { status } = (await api.get(`${jobs}/${name}`)) as { status?: { conditions?: { type: string; status: string }[] } };
      return status?.conditions?.some((c) => c.type === 'Complete' && c.status === 'True') ? true : undefined;
    },
    { timeoutMs: 120_000, everyMs: LOOK_MS },
  );
  return Date.now() - start;
};

const stateRows = (runs: readonly Measured[]): string[][] =>
  (runs[0]?.states ?? []).map(({ state }, i) => {
    const values = runs.map(({ states }) => states[i]?.ms ?? 0);
    return [state, milliseconds(median(values)), milliseconds(Math.min(...values)), milliseconds(Math.max(...values))];
  });

export const latency = async (quick: boolean, attach: boolean): Promise<Report> => {
  const runs = quick ? 2 : 5;
  const image = await buildNodeImage();
  const stage = await stageOf(attach);
  const [submitter, admin] = [apiOf(readAccess(stage.submitter)), apiOf(readAccess(stage.kubeconfig))];
  const mark = Date.now().toString(36);
  try {
    await loadImages([image]);
    await step('a first task, which is not counted', () => oneTask(submitter, stage, `bench-${mark}-first`));
    const [tasks, jobs]: [Measured[], number[]] = [[], []];
    for (let i = 0; i < runs; i++) {
      tasks.push(await step(`task ${i + 1} of ${runs}`, () => oneTask(submitter, stage, `bench-${mark}-${i}`)));
      jobs.push(await step(`bare Job ${i + 1} of ${runs}`, () => oneJob(admin, `bench-${mark}-${i}`, image.ref)));
    }
    const burst = Array.from({ length: 2 * runs }, (_, i) => `bench-${mark}-burst-${i}`);
    const burstMs = await step(`${burst.length} tasks at once`, () => atOnce(submitter, stage, burst));
    const opened = tasks.map(({ openedMs }) => openedMs);
    const kubectl = await kubectlOf(stage.kubeconfig);
    for (let i = 0; i < runs; i++) await kubectl('delete', 'job', '-n', 'default', `bench-${mark}-${i}`);
    const [task, job] = [median(tasks.map(({ ms }) => ms)), median(jobs)];
    const spread = (values: readonly number[]): string => `${digits(Math.min(...values) / 1000)} to ${seconds(Math.max(...values))}`;
    return {
      name: 'latency',
      work: [
        `The embedded cluster with the demo's system and data. ${runs} tasks (the campaign's query, epsilon ${EPSILON}), one after the other, each followed by a bare Job of three pods of a Node image that end at once. Both from the POST of a ready manifest until a reader who looks each ${LOOK_MS} ms sees the end.`,
      ],
      tables: [
        {
          head: ['from apply', 'median', 'range', 'times'],
          rows: [
            ['task in 4 warm pods, to the opened result', seconds(median(opened)), spread(opened), times(median(opened), job)],
            ['the same task, to completed', seconds(task), spread(tasks.map(({ ms }) => ms)), times(task, job)],
            ['bare Job, 3 pods', seconds(job), spread(jobs), '1'],
            [`${burst.length} tasks at once, to the last opened result`, seconds(burstMs), '', ''],
          ],
        },
        { head: ['the task by state (log time)', 'median', 'least', 'most'], rows: stateRows(tasks) },
      ],
    };
  } finally {
    submitter.close();
    admin.close();
    stage.stop();
  }
};
