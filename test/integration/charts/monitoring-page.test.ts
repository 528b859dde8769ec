/** The values that docs/operate/operations.md gives for Prometheus work in both charts. */
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { aChainlessGenesis } from '@scs/protocol/testing/pilot.ts';
import { ManualPage } from '../../group/manual-page.ts';
import { openHelm } from './helm.ts';

const helm = await openHelm();
afterAll(() => helm.close());

const HEADING = 'Monitoring with Prometheus and Grafana: metrics and alerts';

test.each(['scs', 'scs-enterprise'] as const)('%s gets alerts, and lets Prometheus in', async (chart) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'scs-monitoring-'));
  const values = join(folder.path, 'site.yaml');
  await writeFile(values, new ManualPage('docs/operate/operations.md').block(HEADING));

  const set = chart === 'scs' ? ['submitterNamespaces={analysts}'] : [];
  const objects = await helm.template(chart, { genesis: aChainlessGenesis(), set, values });
  expect(objects.map(({ kind }) => kind)).toEqual(expect.arrayContaining(['PrometheusRule', 'PodMonitor']));
  const policies = objects.filter(({ kind }) => kind === 'NetworkPolicy');
  expect(JSON.stringify(policies)).toContain('"kubernetes.io/metadata.name":"monitoring"');
});
