/**
 * `apply` accepts a schedule only if the signer and the Vault both give it the times of Kubernetes' own cron library.
 * The oldest Kubernetes is the strictest about a rule's cost and about stored objects.
 */
import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import type { Cluster } from '@scs/operator/internal/kube/client.ts';
import { customResourceDefinition, definitions, type Source } from '@scs/protocol/resources';
import { timetableOf } from '../../../operator/src/signer/schedule/timetable.ts';
import { until } from '../../../tools/cluster/api.ts';
import { startControlPlane } from '../../../tools/cluster/control-plane.ts';
import { kubectlOf, type Kubectl } from '../../../tools/cluster/kubectl.ts';
import { ensureCronTimes } from '../../../tools/cluster/tools/tools.ts';
import { VERSION_VARIABLE } from '../../../tools/cluster/tools/version.ts';
import { readAfter } from '../../../vault/src/import/schedule.ts';
import { clusterOf } from '../charts/installed.ts';
import { aTask, aVault, unsignedSpec } from './objects.ts';

interface Timing {
  readonly schedule: string;
  readonly timeZone: string;
}
const AFTER_MS = Date.parse('2027-01-05T12:00:30Z');
const RUNS = 12;

const aField = (least: number, most: number, names = ''): fc.Arbitrary<string> => {
  const within = fc.integer({ min: least, max: most });
  const value = fc.oneof(
    { arbitrary: within.map(String), weight: 12 },
    { arbitrary: fc.constantFrom(...(names || `${least} ${most}`).split(' ')), weight: 12 },
    { arbitrary: within.map((number) => `0${number}`), weight: 2 },
    fc.constantFrom(`${least - 1}`, `${most + 1}`, 'L', '5L', '15W', '1#2', 'monday', '', '*'),
  );
  const range = fc.oneof(
    fc.constantFrom('*', '?'),
    value,
    value,
    fc.tuple(value, value).map((ends) => ends.join('-')),
  );
  const step = fc.constantFrom('', '', '', '', '', '', '/1', '/1', '/01', '/2', '/3', '/7', '/15', '/90', '/0');
  const item = fc.tuple(range, step).map((parts) => parts.join(''));
  return fc.oneof(fc.constant('*'), item, fc.array(item, { minLength: 1, maxLength: 3 }).map(String));
};
const aSchedule = fc
  .tuple(
    aField(0, 59),
    aField(0, 23),
    aField(1, 31, '1 29 30 31'),
    aField(1, 12, 'JAN feb 2 Mar APR 4 jun SEP 11 DEC'),
    aField(0, 6, 'SUN mon Wed FRI sat'),
  )
  .map((fields) => fields.join(' '));
const CHOSEN = [
  ['0/15 * * * *', '0 2/6 * * *', '0 6 1 1/3 *', '0 6 */1 * 1', '0 6 1 * */1', '0 6 * * SUN-SUN', '0 6 */2 * 1'],
  ['0 0 29 2 *', '0 0 30 2 *', '0 0 31 4,jun *', '0 0 31 4-6 *', '0 0 30 2 */2', '0 0 30,31 2-2 1,?', '0  6 * * 7'],
  ['@hourly', '@daily', '@midnight', '@weekly', '@monthly', '@yearly', '@annually', '@DAILY', '0 6 * * ſun'],
].flat();
/** These zones have no summer time, in which SCS differs from a CronJob on purpose. */
const ZONES = ['UTC', 'Asia/Kathmandu', 'Pacific/Kiritimati', 'America/Panama'];
const timings: readonly Timing[] = [
  ...[...CHOSEN, ...(await fc.sample(aSchedule, { numRuns: 600 }))].map((schedule, i) => ({ schedule, timeZone: ZONES[i % ZONES.length]! })),
  ...['Europe/Berln', 'Local', 'Factory', 'Europe'].map((timeZone) => ({ schedule: '@daily', timeZone })),
];

const taskWith = (timing: Timing, name = 'timed') => aTask(name, { ...unsignedSpec, ...timing });
const sourceWith = ({ schedule: cron, timeZone }: Timing) => ({
  format: 'csv',
  path: 'sales/',
  domain: 'retail.purchase',
  schedule: { cron, timeZone },
});
const vaultWith = (timing: Timing, name = 'timed') =>
  aVault(name, { importVolumeClaim: 'exports', sources: [sourceWith(timing)] });

const STORED = { schedule: '0 6 * * 7', timeZone: 'europe/berlin' };
let kubectl: Kubectl;
let cluster: Cluster;
let stop: () => Promise<void>;

const isAccepted = (object: ReturnType<typeof aTask>): Promise<boolean> =>
  cluster.create(object, { dryRun: true }).then(
    () => true,
    (error: Error) => {
      expect(error.message).toMatch(/as in "0 6 \* \* 1"|such as Europe\/Berlin/);
      return false;
    },
  );

beforeAll(async () => {
  vi.stubEnv(VERSION_VARIABLE, 'oldest');
  const plane = await startControlPlane({ name: 'schedules' });
  stop = () => plane.stop();
  kubectl = await kubectlOf(plane.kubeconfig);
  cluster = clusterOf(plane.kubeconfig);
  const kinds = definitions.filter(({ kind }) => kind === 'Vault' || kind === 'Task');
  await kubectl('create', 'namespace', 'retail');
  await kubectl.applyOnServer(...kinds.map((kind) => customResourceDefinition({ ...kind, validations: {} })));
  await kubectl('wait', '--for=condition=Established', 'crd', '--all', '--timeout=300s');
  await kubectl.apply(taskWith(STORED, 'stored'), vaultWith(STORED, 'stored'));
  await kubectl.applyOnServer(...kinds.map((kind) => customResourceDefinition(kind)));
  for (const object of [taskWith(STORED), vaultWith(STORED)]) await until('the rules hold', async () => !(await isAccepted(object)) || undefined, { timeoutMs: 120_000 });
});
afterAll(() => stop());

const runsOf = (next: (afterMs: number) => number | undefined): number[] => {
  let timeMs = AFTER_MS;
  return Array.from({ length: RUNS }, () => (timeMs = next(timeMs) ?? NaN));
};

test("each accepted schedule has a CronJob's times in both programs, and few of a CronJob's are refused", async () => {
  const input = JSON.stringify(timings.map((timing) => ({ ...timing, afterMs: AFTER_MS, count: RUNS })));
  const ofCronJobs = JSON.parse(execFileSync(await ensureCronTimes(), { input }).toString()) as number[][];
  const accepted: Timing[] = [];
  const onlyForCronJobs: string[] = [];
  for (const [i, timing] of timings.entries()) {
    const [asTask, asSource] = await Promise.all([isAccepted(taskWith(timing)), isAccepted(vaultWith(timing))]);
    expect({ timing, asSource }).toEqual({ timing, asSource: asTask });
    const right = ofCronJobs[i]!;
    if (!asTask) {
      if (right.length > 0 && ZONES.includes(timing.timeZone)) onlyForCronJobs.push(timing.schedule);
      continue;
    }
    accepted.push(timing);
    const signer = runsOf((afterMs) => timetableOf(timing)?.next(afterMs));
    const vault = runsOf((afterMs) => readAfter(sourceWith(timing) as Source, afterMs));
    expect({ timing, signer, vault }).toEqual({ timing, signer: right, vault: right });
  }
  expect(accepted.length).toBeGreaterThan(timings.length / 5);
  // The library overlooks an empty item, and whatever follows `*-`. Stepped months count by the first alone.
  const SLIPS = /(^| |,),|,( |$)|\*-|^\S+ \S+ 3[01]\S* \S+\/\S+ \S+$/;
  expect(onlyForCronJobs.filter((schedule) => !SLIPS.test(schedule))).toEqual([]);
});

test('a Vault may have as many long schedules as it has room for', async () => {
  const schedule = `${Array.from({ length: 30 }, (_, i) => 10 + i).join()} 6 * * mon`;
  const sources = Array.from({ length: 32 }, () => sourceWith({ schedule, timeZone: 'Europe/Berlin' }));
  expect(await isAccepted(aVault('full', { importVolumeClaim: 'exports', sources }))).toBe(true);
});

test('a stored object whose schedule would be refused today still gets its status, and other changes', async () => {
  const patch = (object: string, change: object, ...flags: string[]): Promise<string> =>
    kubectl('patch', object, '-n', 'retail', '--type=merge', '-p', JSON.stringify(change), ...flags);
  expect(await patch('task/stored', { status: { observedGeneration: 1 } }, '--subresource=status')).toMatch(/patched$/m);
  expect(await patch('vault/stored', { status: { state: 'Ready' } }, '--subresource=status')).toMatch(/patched$/m);
  expect(await patch('vault/stored', { spec: { sizeBand: 4 } })).toMatch(/patched$/m);
});
