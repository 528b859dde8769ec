/** Tests the charts' placement, confidential guests, alerts and dashboards. It needs only Helm. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { guestAnnotations } from '@scs/runtime';
import { slicePod } from '@scs/operator/internal/agent/slices/slice-objects.ts';
import { templateOf, warmPod } from '@scs/operator/internal/agent/slices/warm-objects.ts';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { openHelm, theOne, type Helm, type Rendered } from './helm.ts';
import { aSlice, configOf, podsOf } from './pods.ts';

const placed = [
  'imagePullSecrets[0].name=pull',
  'nodeSelector.pool=scs',
  'tolerations[0].key=scs',
  'priorityClassName=high',
];
const watched = ['alerts.enabled=true', 'alerts.runbookUrl=https://docs.example/t', 'dashboard.enabled=true'];
const company = ['openshift=true', 'proxy.url=http://192.0.2.3:3128', 'proxy.except={.corp}', 'trustedCa.configMap=ca'];
const both = [
  'simulation=true',
  ...company,
  ...placed,
  ...watched,
  'networkPolicy.metricsFrom[0].ipBlock.cidr=10.0.0.0/24',
];
const sponsored = ['subjectRights.enabled=true', 'sponsor.enabled=true', 'sponsor.chainUrl=https://node.example/v1'];
const options = {
  scs: { set: [...both, 'devnet.enabled=true', 'submitterNamespaces={retail}'] },
  'scs-enterprise': { set: [...both, ...sponsored], namespace: 'alder' },
};
const charts = ['scs', 'scs-enterprise'] as const;
let helm: Helm;
let objects: Rendered[];
beforeAll(async () => {
  helm = await openHelm();
  objects = (await Promise.all(charts.map((chart) => helm.template(chart, options[chart])))).flat();
});
afterAll(() => helm.close());
const read = (file: string): string => readFileSync(new URL(`../../../${file}`, import.meta.url), 'utf8');

test.each(charts)('helm lint passes %s with all of it on', async (chart) =>
  expect(await helm.lint(chart, options[chart])).toContain('0 chart(s) failed'),
);

test('every pod is placed as the values say, also those that the agent makes', () => {
  const expected = {
    imagePullSecrets: [{ name: 'pull' }],
    nodeSelector: { pool: 'scs' },
    tolerations: [{ key: 'scs' }],
    priorityClassName: 'high',
  };
  const pods = podsOf(objects);
  expect(pods.length).toBeGreaterThan(9);
  for (const { metadata, spec } of pods) expect(spec, metadata.name).toMatchObject(expected);
});

test("pods take OpenShift's ids and the proxy, and masters and Vaults the company's authority", () => {
  for (const { metadata, spec } of podsOf(objects)) {
    expect(spec!.securityContext, metadata.name).toEqual({
      runAsNonRoot: true,
      seccompProfile: { type: 'RuntimeDefault' },
    });
    if (/^scs-(devnet|rollout)/.test(metadata.name)) continue;
    const { env = [], volumeMounts } = spec!.initContainers?.[0] ?? spec!.containers[0]!;
    const variables = Object.fromEntries(env.map(({ name, value }) => [name, value]));
    expect(variables, metadata.name).toMatchObject({
      https_proxy: 'http://192.0.2.3:3128',
      no_proxy: '.svc,.cluster.local,localhost,.corp',
      NODE_USE_ENV_PROXY: '1',
    });
    if (!/^(scs-master|vault)-/.test(metadata.name)) continue;
    expect(variables['NODE_EXTRA_CA_CERTS']).toBe('/etc/scs/ca/ca.crt');
    expect(volumeMounts).toContainEqual({ name: 'ca', mountPath: '/etc/scs/ca', readOnly: true });
    expect(spec!.volumes).toContainEqual({ name: 'ca', configMap: { name: 'ca' } });
  }
});

test('each alert links to its heading, and alerts and dashboards ask for figures that exist', () => {
  type Rule = { alert: string; expr: string; annotations: { runbook_url: string } };
  const rules = ['scs-masters', 'scs-enterprise'].flatMap(
    (name) => (theOne(objects, 'PrometheusRule', name).spec as { groups: [{ rules: Rule[] }] }).groups[0].rules,
  );
  for (const { alert, annotations } of rules)
    expect(annotations.runbook_url).toBe(`https://docs.example/t#${alert.toLowerCase()}`);
  const panels = objects
    .filter(({ metadata }) => metadata.labels?.['grafana_dashboard'] === '1')
    .flatMap(
      ({ data = {} }) => (JSON.parse(Object.values(data)[0]!) as { panels: { targets: [{ expr: string }] }[] }).panels,
    )
    .map(({ targets }) => targets[0]);
  expect(panels).toContainEqual(expect.objectContaining({ expr: 'scs_vault_ready{namespace="alder"}' }));
  expect(panels).toContainEqual(expect.objectContaining({ expr: 'scs_log_height{namespace="scs"}' }));
  const told =
    read('vault/src/health.ts') +
    read('operator/src/kube/metrics.ts') +
    read('operator/src/kube/certificate-expiry.ts') +
    read('operator/src/sponsor/metrics.ts') +
    read('operator/src/agent/collateral.ts') +
    read('operator/src/agent/vaults/vault-metrics.ts') +
    read('operator/src/master/settlement/contracts-watch.ts') +
    read('operator/src/master/task-metrics.ts') +
    read('operator/src/master/metrics.ts');
  const asked = [...rules, ...panels].flatMap(({ expr }) => expr.match(/scs_\w+/g) ?? []);
  expect(asked.filter((name) => !told.includes(`'${name.replace(/_bucket$/, '')}'`))).toEqual([]);
});

test('a critical alert fires when no master is left to report metrics', () => {
  const { groups } = theOne(objects, 'PrometheusRule', 'scs-masters').spec as { groups: [{ rules: object[] }] };
  expect(groups[0].rules).toContainEqual(
    expect.objectContaining({
      expr: expect.stringMatching(/ or absent\(scs_log_height\)$/),
      labels: { severity: 'critical' },
    }),
  );
});

test('Prometheus is let in to agent and Vaults, and alerts that it could not feed are refused', async () => {
  for (const name of ['scs-agent-metrics', 'scs-vault-metrics', 'scs-sponsor-metrics'])
    expect(theOne(objects, 'NetworkPolicy', name).spec).toMatchObject({
      ingress: [{ from: [{ ipBlock: {} }], ports: [{ port: 8080 }] }],
    });
  expect(await helm.refusal('scs-enterprise', { set: ['simulation=true', ...watched] })).toContain(
    'needs networkPolicy.metricsFrom',
  );
});

test('A2: initdata reaches the pods of enclaves byte for byte, and other initdata makes other warm pods', async () => {
  const initdata = 'algorithm = "sha256"\r\n# Grüße \n\n';
  const set = [
    'runtimeClassName=kata-qemu-tdx',
    `hardware.initdata=${initdata}`,
    'networkPolicy.registry[0].ports[0].port=5000',
  ];
  const rendered = await helm.template('scs-enterprise', {
    genesis: aGenesis({ enclave: { kind: 'hardware', roots: ['a root'] } }),
    set,
  });
  expect(theOne(rendered, 'ConfigMap', 'scs-initdata')).toMatchObject({
    binaryData: { 'initdata.toml': Buffer.from(initdata).toString('base64') },
  });
  expect(configOf(rendered).initdataFile).toBe('/etc/scs/initdata/initdata.toml');
  expect(JSON.stringify(theOne(rendered, 'NetworkPolicy', 'scs-slices'))).toContain('"port":5000');

  const configWith = (text: string) => ({ ...configOf(rendered), guest: guestAnnotations(Buffer.from(text)) });
  const owner = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'scs-agent', uid: 'd1' };
  const warm = (text: string) =>
    warmPod({
      vault: 'shoppers',
      config: configWith(text),
      enterprise: '',
      simulated: false,
      trustDigest: '',
      owner,
      mark: '1',
    });
  for (const { metadata, spec } of [
    warm(initdata),
    slicePod(aSlice('aggregator'), 1, { config: configWith(initdata), enterprise: '', simulated: false }),
  ]) {
    expect(
      gunzipSync(
        Buffer.from(metadata.annotations!['io.katacontainers.config.hypervisor.cc_init_data']!, 'base64'),
      ).toString(),
    ).toBe(initdata);
    expect(spec?.volumes).toContainEqual({ name: 'collateral', configMap: { name: 'scs-collateral', optional: true } });
  }
  expect(templateOf(warm(initdata))).not.toBe(templateOf(warm('other')));
  expect(() => guestAnnotations(randomBytes(200_000))).toThrow('hardware.initdata takes');
});
