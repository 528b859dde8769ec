/** The charts of masters and enterprises alert on a TLS certificate's last 90 days. */
import { afterAll, expect, test } from 'vitest';
import { openHelm } from './helm.ts';
import { ALERTS, testRules } from './promtool.ts';

const helm = await openHelm();
afterAll(() => helm.close());

test.each([
  ['scs', ['simulation=true', 'devnet.enabled=true', 'submitterNamespaces={analysts}']],
  ['scs-enterprise', ['simulation=true']],
] as const)('%s fires for a certificate that is about to expire, or has expired', async (chart, set) => {
  const daysLeft = { lasting: 91, expiring: 89, expired: -1 };
  const scenario = {
    interval: '1m',
    input_series: Object.entries(daysLeft).map(([pod, days]) => ({
      series: `scs_tls_certificate_remaining_seconds{namespace="here",pod="${pod}"}`,
      values: `${days * 86_400}x5`,
    })),
    promql_expr_test: [
      {
        expr: 'count by (pod) (ALERTS{alertname="CertificateExpiring",alertstate="firing"})',
        eval_time: '5m',
        exp_samples: ['expiring', 'expired'].map((pod) => ({ labels: `{pod="${pod}"}`, value: 1 })),
      },
    ],
  };
  const objects = await helm.template(chart, { namespace: 'here', set: [...ALERTS, ...set] });
  const { code, stdout, stderr } = await testRules(objects, scenario);
  expect(code, stdout + stderr).toBe(0);
});
