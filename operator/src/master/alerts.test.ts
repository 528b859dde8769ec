/** Checks that the masters export every metric that the chart's alerts use (N7). */
import { readFileSync } from 'node:fs';
import { rootCertificates } from 'node:tls';
import { Registry } from 'prom-client';
import { expect, test } from 'vitest';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { publishCertificateExpiry } from '../kube/certificate-expiry.ts';
import { queueMetrics } from '../kube/metrics.ts';
import { SimulatedMasters } from './log/testing/simulated-masters.ts';
import { archiveMetrics, CONDITION_CODES, forgettingMetrics, masterMetrics, settlementMetrics } from './metrics.ts';
import { TaskIndex } from './task-index.ts';
import { taskMetrics } from './task-metrics.ts';
import { ContractsWatch } from './settlement/contracts-watch.ts';

const alerts = readFileSync(new URL('../../../charts/scs/templates/alerts.yaml', import.meta.url), 'utf8');
const expressions = [...alerts.matchAll(/expr: (.*)/g)].map(([, expression = '']) => expression);

/** Returns the names of all of a master's metrics. */
const toldBy = async (): Promise<string> => {
  const group = new SimulatedMasters(1);
  group.start(0);
  const log = group.log(0)!;
  const registry = new Registry();
  masterMetrics(registry, {
    genesis: group.genesis,
    log,
    clock: group.clock,
    peers: [{ index: 1 }, { index: 2 }],
    streams: () => 0,
    offences: () => 0,
    gas: () => 0n,
  });
  queueMetrics(registry, 'projection');
  publishCertificateExpiry(registry, { certificatePem: rootCertificates[0]! }, () => 0);
  taskMetrics(registry, {
    log,
    tasks: new TaskIndex(log),
    probe: { problems: () => new Map() },
    proposer: { waiting: () => 0, longestWaitMs: () => 0 },
  });
  settlementMetrics(registry, {
    chainReadAt: () => 0,
    gas: () => 0n,
    gasLowBelow: () => 0n,
    settlementStuck: () => false,
  });
  archiveMetrics(
    registry,
    { figures: () => ({ files: 0, bytes: 0, blocks: 0, last: 0n }), live: () => 1n },
    { missing: () => 0 },
  );
  forgettingMetrics(registry, { state: () => log.state(), archiveBatches: { missing: () => 0 }, buckets: [] });
  const unused = (): Promise<never> => Promise.reject(new Error('unused'));
  const contracts = { check: unused, recovery: unused };
  new ContractsWatch({
    contracts,
    isNew: () => true,
    isIdle: () => true,
    clock: group.clock,
    logger: silent,
  }).publishTo(registry);
  const told = await registry.metrics();
  group.close();
  return told;
};

test('every figure in an alert is told by masters', async () => {
  const told = await toldBy();
  const asked = new Set(expressions.flatMap((expression) => expression.match(/scs_[a-z_]+/g) ?? []));
  expect(asked.size).toBeGreaterThan(5);
  for (const name of asked) expect(told).toContain(`# TYPE ${name} `);
  for (const name of [
    'scs_log_height',
    'scs_commands_decided_total',
    'scs_block_commands',
    'scs_round_seconds',
    'scs_agreement_peer_lag',
    'scs_agreement_turn',
    'scs_register_height',
    'scs_log_live_from',
    'scs_archive_height',
    'scs_archive_files',
    'scs_archive_bytes',
  ])
    expect(told).toContain(`# TYPE ${name} `);
});

test('every code in an alert is a condition that masters can have', () => {
  const codes = expressions.flatMap((expression) => /code=~?"([^"]*)"/.exec(expression)?.[1]?.split('|') ?? []);
  expect(codes.length).toBeGreaterThan(4);
  for (const code of codes) expect(CONDITION_CODES).toContain(code);
});

test('N7: a master that is down has no figures, which is an alert of its own: all others look at figures', () => {
  expect(expressions).toContain('count by (namespace) (scs_log_height) < {{ $seats }} or absent(scs_log_height)');
});

test('a master whose gas account is empty says so before any transaction has failed', async () =>
  expect(await toldBy()).toContain('scs_agreement_condition{code="GasUsedUp"} 1'));
