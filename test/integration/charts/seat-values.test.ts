/** N1: the masters' chart with one seat, whose peers run in other clusters. */
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { ensurePromtool } from '../../../tools/cluster/tools/tools.ts';
import { tryRun } from '../../../tools/scripts/host/run.ts';
import { openHelm, theOne, type Helm, type Rendered } from './helm.ts';
import { mayConnect, networkPeerOf, networkPolicy, outside } from './network-model.ts';

const SEAT = ['simulation=true', 'masters.seats={1}'];
const CHAIN = 'chain.url=https://node.example/v1';
const ADDRESSES = 'masters.addresses={a.example:7001,b.example:7002,c.example:7003}';
const OPTIONAL = [
  'alerts.enabled=true',
  'tolerations[0].key=scs',
  'publicDomain=b.example,gateways[0].name=edge,gateways[0].namespace=edge,gatewayAdmits=members',
  'networkPolicy.metricsFrom[0].ipBlock.cidr=192.0.2.0/24',
];

let helm: Helm;
let objects: Rendered[];
beforeAll(async () => {
  helm = await openHelm();
  objects = await helm.template('scs', { set: [...SEAT, CHAIN, ADDRESSES, ...OPTIONAL, 'installCrds=false'] });
});
afterAll(() => helm.close());

/** Runs Prometheus' own tests of rules on the chart's alerts. */
const evaluate = async (tests: readonly object[]) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'scs-alerts-'));
  const file = join(folder.path, 'test.yaml');
  writeFileSync(join(folder.path, 'rules.yaml'), stringify(theOne(objects, 'PrometheusRule', 'scs-masters').spec));
  writeFileSync(file, stringify({ rule_files: ['rules.yaml'], tests }));
  return await tryRun(await ensurePromtool(), ['test', 'rules', file]);
};

test('no pod, route or right belongs to another seat', () => {
  const named = objects.filter((object) => /scs-master-[02]/.test(JSON.stringify(object)));
  // Doctor asks for all three pods, and must hear that two are absent.
  expect(named.map(({ kind, metadata }) => `${kind}/${metadata.name}`)).toEqual(['Role/scs-doctor']);
  const peers = 'a.example:7001,scs-master-1.scs.svc:7443,c.example:7003';
  expect(JSON.stringify(theOne(objects, 'StatefulSet', 'scs-master-1'))).toContain(peers);
});

test('the master reaches its peers, and the rollout reads its metrics', () => {
  const policies = objects.filter(({ kind }) => kind === 'NetworkPolicy').map(networkPolicy);
  const master = networkPeerOf('scs', 'scs-master');
  expect([7001, 7002, 7003].filter((port) => mayConnect(policies, master, outside, port))).toEqual([7001, 7003]);
  expect([7443, 7444].filter((port) => mayConnect(policies, outside, master, port))).toEqual([7444]);
  expect(mayConnect(policies, networkPeerOf('scs', 'scs-rollout'), master, 8080)).toBe(true);
});

test('the alerts expect one master here, and watch the two others', () => {
  const rules = JSON.stringify(theOne(objects, 'PrometheusRule', 'scs-masters'));
  expect(rules).toContain('(scs_log_height) < 1 ');
  expect(rules).toMatch(/RemoteSeatDown.*"0\|2/);
});

test('the alert on links names those to a running master, and leaves one that is down to its own alert', async () => {
  /** `known` has the links that master 1 exports, with a `!` for a broken one. */
  const firing = (known: string, alerts: readonly string[]) => ({
    interval: '1m',
    input_series: known.split(' ').map(([from, sign, to]) => ({
      series: `scs_master_link{namespace="scs",from="${from}",to="${to}",state="${sign === '!' ? 'refused' : 'heard'}"}`,
      values: '1x10',
    })),
    promql_expr_test: [
      {
        expr: 'count by (from, to) (ALERTS{alertname="MasterLinkDown",alertstate="firing"})',
        eval_time: '10m',
        exp_samples: alerts.map(([from, , to]) => ({ labels: `{from="${from}",to="${to}"}`, value: 1 })),
      },
    ],
  });
  const tests = [
    firing('1>0 1>2 0>1 0>2 2>0 2>1', []),
    firing('1>0 1>2 0>1 0!2 2!0 2>1', ['0!2', '2!0']),
    firing('1>0 1>2 0!1 0>2 2>0 2!1', ['0!1', '2!1']),
    firing('1>0 1>2 0>1 0!2', ['0!2']),
    firing('1>0 1!2 0>1 0!2', []),
  ];
  expect(await evaluate(tests)).toMatchObject({ code: 0 });
});

test('the alert on the rate of gas fires hours before the balance is low, and not after a restart', async () => {
  const firing = (values: string, count: number) => ({
    interval: '1m',
    input_series: [{ series: 'scs_gas_balance{namespace="scs"}', values }],
    promql_expr_test: [
      {
        expr: 'count(ALERTS{alertname="GasDraining",alertstate="firing"}) or vector(0)',
        eval_time: '60m',
        exp_samples: [{ labels: '{}', value: count }],
      },
    ],
  });
  const fiveApt = 500_000_000;
  const tests = [
    firing(`${fiveApt}-1000000x60`, 1),
    firing(`${fiveApt}-10000x60`, 0),
    firing(`${fiveApt}x30 -1x30`, 0),
  ];
  expect(await evaluate(tests)).toMatchObject({ code: 0 });
});

test("the rollout runs on its master's cordoned node, and keeps the operator's tolerations", () =>
  expect(theOne(objects, 'Deployment', 'scs-rollout').spec).toMatchObject({
    template: {
      spec: {
        tolerations: [{ key: 'scs' }, { key: 'node.kubernetes.io/unschedulable', effect: 'NoSchedule' }],
        affinity: { podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100 }] } },
      },
    },
  }));

test('a lone seat needs the addresses, and a chain', async () => {
  expect(await helm.refusal('scs', { set: [...SEAT, CHAIN] })).toContain('masters.addresses has 0 entries');
  const { chain: _chain, ...genesis } = aGenesis();
  expect(await helm.refusal('scs', { genesis, set: [...SEAT, ADDRESSES] })).toContain('Leave out masters.seats');
});
