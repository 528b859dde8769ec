/** Runs Prometheus' own tests of rules on a chart's alerts. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { ensurePromtool } from '../../../tools/cluster/tools/tools.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import type { Rendered } from './helm.ts';

/** The values that turn a chart's alerts on. */
export const ALERTS = ['alerts.enabled=true', 'networkPolicy.metricsFrom[0].ipBlock.cidr=192.0.2.0/24'];

export const testRules = async (objects: readonly Rendered[], scenario: object): ReturnType<typeof tryRun> => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-alerts-'));
  const file = join(folder.path, 'test.yaml');
  const rules = objects.find(({ kind }) => kind === 'PrometheusRule')!;
  writeFileSync(join(folder.path, 'rules.yaml'), stringify(rules.spec));
  writeFileSync(file, stringify({ rule_files: ['rules.yaml'], tests: [scenario] }));
  return await tryRun(await ensurePromtool(), ['test', 'rules', file]);
};
