/** Each program's chart alerts on a reconcile that keeps failing, by the metric that its queue writes. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Registry } from 'prom-client';
import { afterAll, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { queueMetrics } from '@scs/operator/internal/kube/metrics.ts';
import { ensurePromtool } from '../../../tools/cluster/tools/tools.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { openHelm } from './helm.ts';

const helm = await openHelm();
afterAll(() => helm.close());

const ALERTS = ['alerts.enabled=true', 'networkPolicy.metricsFrom[0].ipBlock.cidr=192.0.2.0/24'];

test.each([
  ['scs', 'projection', ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={analysts}']],
  ['scs-enterprise', 'agent', ['simulation=true']],
  ['scs-signer', 'signer', ['users={ann}', 'taskNamespace=questions']],
] as const)('%s fires after ten minutes, and not for failures that pass', async (chart, queue, set) => {
  const registry = new Registry();
  queueMetrics(registry, queue).failingFor(60_000);
  const [, metric, label] = /^(\w+)\{(.*)\} 60$/m.exec(await registry.metrics())!;
  const series = (pod: string, values: string) => ({
    series: `${metric}{${label},namespace="here",pod="${pod}"}`,
    values,
  });
  const firing = (minutes: number, pods: readonly string[]) => ({
    expr: 'count by (pod) (ALERTS{alertname="ReconcileFailing",alertstate="firing"})',
    eval_time: `${minutes}m`,
    exp_samples: pods.map((pod) => ({ labels: `{pod="${pod}"}`, value: 1 })),
  });
  const scenario = {
    interval: '1m',
    input_series: [series('stuck', '0+60x15'), series('well', '0x15'), series('shaky', '0+60x7 0+60x7')],
    promql_expr_test: [firing(9, []), firing(11, ['stuck']), firing(15, ['stuck'])],
  };

  const objects = await helm.template(chart, { namespace: 'here', set: [...ALERTS, ...set] });
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-alerts-'));
  const file = join(folder.path, 'test.yaml');
  writeFileSync(
    join(folder.path, 'rules.yaml'),
    stringify(objects.find(({ kind }) => kind === 'PrometheusRule')!.spec),
  );
  writeFileSync(file, stringify({ rule_files: ['rules.yaml'], tests: [scenario] }));
  const { code, stdout, stderr } = await tryRun(await ensurePromtool(), ['test', 'rules', file]);
  expect(code, stdout + stderr).toBe(0);
});
