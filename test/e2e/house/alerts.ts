/** Lets Prometheus' own tool evaluate a chart's alerts on the metrics that a pod serves now. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import { ensurePromtool } from '../../../tools/cluster/tools/tools.ts';
import { repository } from '../../../tools/demo/folders.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import type { House } from './installation.ts';

const PARTIES = {
  scs: { chart: 'scs', values: 'values.yaml', container: 'master' },
  alder: { chart: 'scs-enterprise', values: 'alder/values.yaml', container: 'agent' },
};

/** Throws unless `count` alerts with these labels fire once the metrics have lasted 20 minutes. */
export const assertAlerts = async (
  { shell, group }: House,
  namespace: keyof typeof PARTIES,
  labels: string,
  count: number,
): Promise<void> => {
  const { chart, values, container } = PARTIES[namespace];
  const noBackup = chart === 'scs' ? ',masters.requireBackup=false' : '';
  const rendered = await shell(`helm template x ${repository}/charts/${chart} -n ${namespace} -f ${values} \\
    --kube-version 1.34.0 --set alerts.enabled=true,networkPolicy.enabled=false${noBackup} -s templates/alerts.yaml`);
  const rules = parseAllDocuments(rendered).find((one) => one.get('kind') === 'PrometheusRule');
  const metrics = await shell(`
    pod=$(kubectl -n ${namespace} get pods -l app.kubernetes.io/name=scs-${container} -o jsonpath={.items[0].metadata.name})
    kubectl get --raw /api/v1/namespaces/${namespace}/pods/$pod:8080/proxy/metrics`);
  const samples = [...`up 1\n${metrics}`.matchAll(/^(up|scs_\w+)(?:\{(.*)\})? ([\d.]+)$/gm)];
  const scenario = {
    interval: '1m',
    input_series: samples.map(([, name, own = '', value]) => ({
      series: `${name}{namespace="${namespace}",container="${container}",${own}}`,
      values: `${value}+0x20`,
    })),
    promql_expr_test: [
      {
        expr: `count(ALERTS{alertstate="firing",${labels}}) or vector(0)`,
        eval_time: '20m',
        exp_samples: [{ labels: '{}', value: count }],
      },
    ],
  };
  const file = join(group.folder, 'alerts-test.yaml');
  await writeFile(join(group.folder, 'alerts.yaml'), stringify(rules!.toJS().spec));
  await writeFile(file, stringify({ rule_files: ['alerts.yaml'], tests: [scenario] }));
  const { code, stdout, stderr } = await tryRun(await ensurePromtool(), ['test', 'rules', file]);
  if (code !== 0) throw new Error(`${stdout}${stderr}${metrics.match(/^scs_\w+_condition.*/gm)?.join('\n')}`);
};
