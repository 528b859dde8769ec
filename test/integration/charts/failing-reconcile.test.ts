/** Each program's chart alerts on a reconcile that keeps failing, by the metric that its queue writes. */
import { Registry } from 'prom-client';
import { afterAll, expect, test } from 'vitest';
import { queueMetrics } from '@scs/operator/internal/kube/metrics.ts';
import { openHelm } from './helm.ts';
import { ALERTS, testRules } from './promtool.ts';

const helm = await openHelm();
afterAll(() => helm.close());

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
  const { code, stdout, stderr } = await testRules(objects, scenario);
  expect(code, stdout + stderr).toBe(0);
});
