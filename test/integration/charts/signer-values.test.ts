/** The values of chart scs-signer, as Helm renders them and the signer reads them. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { stringify } from 'yaml';
import type { Pod } from '@scs/operator/internal/kube/objects.ts';
import { readConfig } from '@scs/operator/internal/signer/config.ts';
import { ensurePromtool } from '../../../tools/cluster/tools/tools.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { openHelm, theOne, type Rendered } from './helm.ts';

const helm = await openHelm();
afterAll(() => helm.close());

const render = (...set: readonly string[]) =>
  helm.template('scs-signer', { namespace: 'keys', set: ['users={ann}', 'taskNamespace=questions', ...set] });

const configOf = (objects: readonly Rendered[]) => {
  const { template } = theOne(objects, 'Deployment', 'scs-signer').spec as { template: Pod };
  return readConfig(Object.fromEntries(template.spec!.containers[0]!.env!.map(({ name, value }) => [name, value])));
};
const definitionsIn = (objects: readonly Rendered[]): string[] =>
  objects.filter(({ kind }) => kind === 'CustomResourceDefinition').map(({ metadata }) => metadata.name);

test.each([
  [{ genesis: null, set: ['users={ann}'] }, 'genesis is required'],
  [{ genesis: 'genesis.bin', set: ['users={ann}'] }, 'genesis is not a genesis file'],
  [{ set: [] }, 'users or groups must say who may ask'],
  [{ set: ['users={system:serviceaccount:keys:scs-signer}'] }, 'names the signer itself'],
  [{ set: ['groups={system:authenticated}'] }, 'includes the signer itself'],
  [{ set: ['groups={system:serviceaccounts:keys}'] }, 'includes the signer itself'],
  [{ set: ['users={ann}'] }, 'taskNamespace must be another namespace than keys'],
  [{ set: ['users={ann}', 'taskNamespace=keys'] }, 'whoever reads answers can read the key'],
  [{ set: ['users={ann}', 'taskNamespace=questions', 'alerts.enabled=true'] }, 'needs networkPolicy.metricsFrom'],
  [{ set: ['users={ann}', 'limits.feePerDay=10 SYM'] }, '/limits/feePerDay'],
])('%j is refused: %s', async (options, message) => {
  expect(await helm.refusal('scs-signer', { namespace: 'keys', ...options })).toContain(message);
});

test("by default, signed Tasks go beside the applied ones, in the masters' cluster", async () => {
  const objects = await render('limits.feePerTask=12.5', 'limits.feePerDay=2000000');
  expect(configOf(objects)).toMatchObject({
    namespace: 'keys',
    taskNamespace: 'questions',
    groupNamespace: 'questions',
    groupKubeconfig: undefined,
    policy: 'scs-signer-questions',
    limits: { feePerTask: 1_250_000_000n, feePerDay: 200_000_000_000_000n, epsilonPerTask: 500_000n },
  });
  expect(definitionsIn(objects)).toEqual([]);
});

test("in another cluster it brings the Task's definition, and needs no namespace of the group", async () => {
  const remote = ['group.kubeconfigSecret=access', 'group.namespace=analysts'];
  const objects = await render(...remote);
  expect(configOf(objects)).toMatchObject({
    taskNamespace: 'questions',
    groupNamespace: 'analysts',
    groupKubeconfig: '/etc/scs/group/kubeconfig',
  });
  expect(objects.filter(({ metadata }) => metadata.namespace === 'analysts')).toEqual([]);
  expect(definitionsIn(objects)).toEqual(['tasks.scp.symphony.foundation']);
  expect(definitionsIn(await render(...remote, 'installCrds=false'))).toEqual([]);
});

test.each([
  [[], { epsilonPerDay: undefined, scheduledPercent: 50 }],
  [['limits.epsilonPerDay=0', 'limits.scheduledPercent=0'], { epsilonPerDay: 0n, scheduledPercent: 0 }],
])('the limits %j reach the signer', async (set, limits) => {
  expect(configOf(await render(...set)).limits).toMatchObject(limits);
});

const promtoolFaults = async (
  objects: Awaited<ReturnType<typeof render>>,
  tests: readonly object[],
): Promise<string> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-alerts-'));
  writeFileSync(join(folder.path, 'rules.yaml'), stringify(theOne(objects, 'PrometheusRule', 'scs-signer').spec));
  writeFileSync(join(folder.path, 'test.yaml'), stringify({ rule_files: ['rules.yaml'], tests }));
  const { code, stdout, stderr } = await tryRun(await ensurePromtool(), [
    'test',
    'rules',
    join(folder.path, 'test.yaml'),
  ]);
  return code === 0 ? '' : `promtool failed: ${stdout}${stderr}`;
};

test('Prometheus may read the signer, and alerts on a report that is stalled or late', async () => {
  const objects = await render('alerts.enabled=true', 'networkPolicy.metricsFrom[0].ipBlock.cidr=10.0.0.0/24');
  expect(theOne(objects, 'NetworkPolicy', 'scs-signer-metrics').spec).toMatchObject({
    ingress: [{ from: [{ ipBlock: {} }], ports: [{ port: 8081 }] }],
  });
  const up = { series: 'up{namespace="keys",container="signer"}', values: '1x20' };
  const report = (task: string, stalled: string, lateSeconds: string) => [
    { series: `scs_signer_report_stalled{namespace="keys",task="${task}"}`, values: stalled },
    { series: `scs_signer_report_late_seconds{namespace="keys",task="${task}"}`, values: lateSeconds },
  ];
  const firing = (series: readonly object[], labels: readonly string[]) => ({
    interval: '1m',
    input_series: series,
    promql_expr_test: [
      {
        expr: 'count by (task) (ALERTS{alertname="ReportLate",alertstate="firing",namespace="keys"})',
        eval_time: '20m',
        exp_samples: labels.map((one) => ({ labels: one, value: 1 })),
      },
    ],
  });
  const reports = [
    ...report('punctual', '0x20', '0x20'),
    ...report('running', '0x20', '0+60x20'),
    ...report('late', '0x20', '3600+60x20'),
    ...report('stalled', '1x20', '0+60x20'),
    // It leaves Stalled for each try.
    ...report('retried', '1x17 0 1 1', '7200+60x20'),
  ];
  const tests = [
    firing([up, ...reports], ['{task="late"}', '{task="stalled"}', '{task="retried"}']),
    firing([{ ...up, values: '0x20' }], ['{}']),
  ];
  expect(await promtoolFaults(objects, tests)).toBe('');
});

test('a Task without a schedule fires an alert once its wait is too long', async () => {
  const objects = await render('alerts.enabled=true', 'networkPolicy.metricsFrom[0].ipBlock.cidr=10.0.0.0/24');
  const waiting = (task: string, awaits: string, values: string, labels = 'namespace="keys",pod="old"') => ({
    series: `scs_signer_task_waiting{${labels},task="${task}",awaits="${awaits}"}`,
    values,
  });
  const series = [
    waiting('stalled', 'person', '1x40'),
    waiting('corrected', 'person', '1x8 stale'),
    waiting('queued', 'turn', '1x40'),
    waiting('restarted', 'turn', '1x20 stale'),
    waiting('restarted', 'turn', '_x23 1x17', 'namespace="keys",pod="new"'),
    // Its owners approve it after a day, and it then runs at once.
    waiting('approved', 'turn', '1 stale'),
    waiting('approved', 'run', '_x1500 1x20'),
    waiting('limited', 'budget', '1x1440 stale'),
    waiting('held', 'budget', '1x1520'),
    waiting('frozen', 'run', '1x1520'),
    waiting('foreign', 'person', '1x40', 'namespace="other"'),
  ];
  const firingAt = (time: string, alerts: Readonly<Record<string, string>>) => ({
    expr: 'count by (task, alertname) (ALERTS{alertname=~"Task.*",alertstate="firing"})',
    eval_time: time,
    exp_samples: Object.entries(alerts).map(([task, alert]) => ({
      labels: `{task="${task}",alertname="${alert}"}`,
      value: 1,
    })),
  });
  const expected = [
    firingAt('12m', {}),
    firingAt('16m', { stalled: 'TaskStalled' }),
    firingAt('35m', { stalled: 'TaskStalled', queued: 'TaskQueued', restarted: 'TaskQueued' }),
    firingAt('24h', {}),
    firingAt('25h10m', { held: 'TaskOverdue', frozen: 'TaskOverdue' }),
  ];
  expect(await promtoolFaults(objects, [{ interval: '1m', input_series: series, promql_expr_test: expected }])).toBe(
    '',
  );
});
