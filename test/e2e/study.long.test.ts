/**
 * The study of examples/hospitals on a pilot's pods. Two hospitals join by invitation, with 8,000
 * patients each. Alder must approve, and birch goes down half-way.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import type { Estimate, PlainFit } from '@scs/client';
import type { Comparison, Flow, StudyResult } from '@scs/client/study';
import type { Task } from '@scs/protocol/resources';
import type { StatementRequest } from '@scs/protocol/rules';
import { step } from '../../tools/scripts/host/progress.ts';
import type { Kubectl } from '../../tools/cluster/kubectl.ts';
import { localRef } from '../../tools/images/oci/build-image.ts';
import { withDuckDb } from '../../tools/demo/data.ts';
import { repository } from '../../tools/demo/folders.ts';
import type { DemoGroup } from '../../tools/demo/group.ts';
import { until, waitForVault } from '../../tools/demo/system.ts';
import { admitMembers, HOSPITALS, importPatients, PATIENTS, type RunAs } from '../group/pilot-members.ts';
import { FILES } from './examples/hospitals.ts';
import { PATIENCE_MS } from './installation/system.ts';
import { useOwnCluster } from './own-cluster.ts';
import { foundStudyGroup, untilExplained } from './study-group.ts';

/** The generator's log hazard ratios of sex, age and creatinine. */
const PLANTED = [0.35, 0.06, 0.7];
const RUN = 'kubectl symphony study -f study.yaml --out results -o json';

interface Printed extends Pick<StudyResult, 'spent' | 'vaults'> {
  readonly steps: [{ answer: Flow }, object, object, { answer: Comparison }, object, { answer: PlainFit }, object];
}

let group: DemoGroup;
let kubectl: Kubectl;
let as: RunAs;

const tasks = async (): Promise<Task[]> =>
  JSON.parse(await kubectl('get', 'tasks', '-n', 'analysts', '-o', 'json')).items;

const openVault = async (name: string): Promise<void> => {
  const tables = ['study.patient', 'study.diagnosis'];
  const offered = tables.map((table) => `--table ${table}`).join(' ');
  const vault = parse(
    await as(name, `kubectl symphony vault new hospital -n ${name} --people ${PATIENTS} --allow institute ${offered}`),
  );
  const ruled = name === 'alder' && { actors: [], rules: [{ actor: 'institute', statements: 'approved' }] };
  await kubectl.applyText(stringify({ ...vault, spec: { ...vault.spec, ...ruled } }));
  for (const table of tables) await importPatients(as, name, join(group.folder, 'records', name, `${table}.csv`));
};

const approveAtAlder = async (file: string): Promise<string> => {
  const options = `hospital -n alder -f ${file} --for institute`;
  const { digest } = JSON.parse(await as('alder', `kubectl symphony vault requests ${options} -o json`));
  return as('alder', `kubectl symphony vault approve ${options} --digest ${digest[0]}`);
};

/** The agent would bring the Vault back, so it goes first. */
const scaleBirch = async (replicas: number): Promise<void> => {
  for (const [workload, name] of [
    ['deployment/scs-agent', 'scs-agent'],
    ['statefulset/vault-hospital', 'scs-vault'],
  ] as const) {
    await kubectl('scale', '-n', 'birch', workload, `--replicas=${replicas}`);
    await until(`${replicas} pods of ${workload}`, PATIENCE_MS, async () => {
      const pods = await kubectl('get', 'pods', '-n', 'birch', '-l', `app.kubernetes.io/name=${name}`, '-o', 'name');
      return pods.split('\n').filter(Boolean).length === replicas || undefined;
    });
  }
};

const truth = () =>
  withDuckDb(async (db) => {
    const files = HOSPITALS.map((name) => `'${group.folder}/records/${name}/study.patient.csv'`);
    const rate = (sex: string) => `(sum(died::int) FILTER (sex = '${sex}') / sum(follow_up) FILTER (sex = '${sex}'))`;
    const read = await db.runAndReadAll(
      `SELECT count(*), ${rate('M')} / ${rate('F')} FROM read_csv([${files.join()}]) WHERE age >= 40 AND creatinine < 2`,
    );
    return read.getRows()[0]!.map(Number);
  });

const expectNear = (estimate: Estimate | null | undefined, value: number): void => {
  const width = estimate!.high - estimate!.low;
  expect(width).toBeLessThan(2 * value);
  expect(Math.abs(estimate!.value - value)).toBeLessThan(1.5 * width);
};

useOwnCluster(async () => {
  ({ group, kubectl, as } = await step('a pilot without a chain', () => foundStudyGroup(true)));
  await step('an analyst and two hospitals join', () => admitMembers(as, repository));
  await step('their Vaults and records', () => Promise.all(HOSPITALS.map(openVault)));
});

test('C5: nothing runs before alder has approved the study', async () => {
  await untilExplained(as, 'study.yaml', 'both Vaults and the rule', (text) =>
    /birch\/hospital[^]*has not approved/.test(text),
  );
  expect(await as('institute', `! ${RUN} 2>&1`)).toContain('alder/hospital has not approved this study');
  expect(await tasks()).toEqual([]);
  const page = await approveAtAlder('study.yaml');
  expect(page).toMatch(/study\.diagnosis: code[^]*60% of the submitter's budget/);
  await untilExplained(
    as,
    'study.yaml',
    'the approval',
    (text) => text.includes('in reserve') && !text.includes("can't run"),
  );
});

test('the command is killed during the fit, and birch then goes down, which stops the next step', async () => {
  await as(
    'institute',
    `set -m
    ${RUN} > progress 2>&1 &
    until grep -qs task/mortality-adjusted progress; do kill -0 $! || { cat progress; exit 1; }; sleep 0.2; done
    kill -9 -- -$!`,
  );
  await until('the fit to end', PATIENCE_MS, async () =>
    (await tasks()).find(({ spec, status }) => spec.fit?.kind === 'cox' && !spec.round && status?.result),
  );
  await scaleBirch(0);
  expect(await as('institute', `! ${RUN} 2>&1`)).toMatch(/steps\.baseline: [^]*birch\/hospital/);
});

test('once birch is back, the study pays for the rest, and holds the truth', async () => {
  await scaleBirch(1);
  await waitForVault(kubectl, 'birch', 'hospital');
  await untilExplained(
    as,
    'study.yaml',
    'birch to be back',
    (text) => /^adjusted +cox +done/m.test(text) && !/be away|can't run/.test(text),
  );
  const printed = await as('institute', RUN);
  const { steps, spent, vaults }: Printed = JSON.parse(printed);
  const [flow, , , crude, , adjusted] = steps;
  const [included, rateRatio] = await truth();
  expect(vaults).toEqual(['alder/hospital', 'birch/hospital']);
  expectNear(flow.answer.included, included!);
  expectNear(crude.answer.ratio, rateRatio!);
  for (const [i, planted] of PLANTED.entries()) expectNear(adjusted.answer.coefficients[i], planted);
  expect(spent.runs.filter(({ outcome }) => outcome !== 'used')).toEqual([]);
  expect(spent.percent).toBeCloseTo(56.5, 0);
  const requests: StatementRequest[] = JSON.parse(
    await as('alder', 'kubectl symphony vault requests hospital -n alder --all -o json'),
  );
  expect(requests.map(({ study }) => Number(study?.taken))).toEqual([Math.round(1e6 * spent.rho)]);
});

test('a repeat is free, and the folder verifies without the cluster', async () => {
  const before = (await tasks()).length;
  await as('institute', RUN);
  expect(await tasks()).toHaveLength(before);
  const verify =
    'KUBECONFIG=/dev/null kubectl symphony verify -f results --genesis genesis.bin --keys institute/keys/submitter-institute';
  expect(await as('auditor', verify)).toMatch(/^ok +step adjusted [^]*^ok +files [^]*^ok +total /m);
});

const OTHER_FAMILIES = `name: families
title: Three more models
purpose: It fits the families that the first study lacks.
budget: 39%
cohort: { sql: 'SELECT subject, sex, age, creatinine, follow_up, died FROM study.patient' }
steps:
  linear: { kind: linear, formula: creatinine ~ sex, rounds: 5 }
  logistic: { kind: logistic, formula: died ~ sex, rounds: 5 }
  poisson: { kind: poisson, formula: died ~ sex + offset(log(follow_up)), rounds: 5 }`;

test('I1: a linear, a logistic and a Poisson model complete, hold the truth, and verify', async () => {
  await writeFile(join(group.folder, 'families.yaml'), OTHER_FAMILIES);
  await approveAtAlder('families.yaml');
  await untilExplained(
    as,
    'families.yaml',
    'the approval',
    (text) => text.includes('in reserve') && !text.includes("can't run"),
  );
  const { steps } = JSON.parse(await as('institute', 'kubectl symphony study -f families.yaml --out families -o json'));
  const [women, men] = await withDuckDb(async (db) => {
    const files = HOSPITALS.map((name) => `'${group.folder}/records/${name}/study.patient.csv'`);
    const read = await db.runAndReadAll(`
      SELECT avg(creatinine), ln(sum(died::int) / sum(1 - died::int)), ln(sum(died::int) / sum(follow_up))
      FROM read_csv([${files.join()}]) GROUP BY sex ORDER BY sex`);
    return read.getRows().map((row) => row.map(Number));
  });
  for (const i of [0, 1, 2]) expectNear(steps[i].answer.coefficients[1], men![i]! - women![i]!);
  await until(
    'all fits to complete',
    PATIENCE_MS,
    async () => (await tasks()).every(({ spec, status }) => !spec.fit || status?.state === 'completed') || undefined,
  );
  expect(await as('institute', 'kubectl symphony verify -f families')).toMatch(/^ok +step poisson /m);
});

const installSigner = async (): Promise<void> => {
  const user = await kubectl('auth', 'whoami', '-o=jsonpath={.status.userInfo.username}');
  await as('institute', 'kubectl symphony group amend --add-user system:serviceaccount:signer:scs-signer');
  await as(
    'operator',
    `kubectl create namespace signer
    kubectl -n signer create secret generic scs-signer-keys --from-file=institute/keys/submitter-institute
    helm install scs-signer ${repository}/charts/scs-signer -n signer --set-file genesis=genesis.bin \\
      --set 'users={${user}},taskNamespace=analysts,image.signer=${localRef('scs-signer')}'
    kubectl rollout status -n signer deployment/scs-signer --timeout=400s`,
  );
};

test('an applied Task of SQL alone counts by site, and the plugin then finds that answer stored', async () => {
  const { sql } = parse(await readFile(FILES.bySite, 'utf8')).spec;
  await writeFile(join(group.folder, 'by-site.sql'), sql);
  await Promise.all([
    installSigner(),
    as('alder', 'kubectl symphony vault approve hospital -n alder -f by-site.sql --for institute'),
  ]);
  const explained = () => as('institute', 'kubectl symphony sql -f by-site.sql --budget 3% --explain 2>&1 || true');
  const isApproved = async () => /birch\/hospital(?![^]*approval)/.test(await explained()) || undefined;
  await until('both Vaults and the approval', PATIENCE_MS, isApproved, explained, 10_000);

  await kubectl('apply', '-n', 'analysts', '-f', FILES.bySite);
  const applied = async (): Promise<Task> =>
    JSON.parse(await kubectl('get', 'task/by-site', '-n', 'analysts', '-o=json'));
  const ended = async () => {
    const { status } = await applied();
    return status?.conditions?.some((one) => one.type !== 'Reconciling' && one.status === 'True') ? status : undefined;
  };
  const status = await until(
    'the answer',
    PATIENCE_MS,
    ended,
    async () => `: ${(await applied()).status?.message}`,
    3000,
  );
  expect(status).toMatchObject({ coverage: { complete: true, answered: 2 }, budget: { used: '3%' } });

  const template = '-o=go-template={{index .data "result.json" | base64decode}}';
  const { rows } = JSON.parse(await kubectl('get', 'secret/by-site-result', '-n', 'analysts', template)).statements[0];
  const expected = await withDuckDb(async (db) => {
    const sites = HOSPITALS.map(
      (name) => `SELECT *, '${name}/hospital' AS vault FROM '${group.folder}/records/${name}/study.patient.csv'`,
    );
    await db.run(`CREATE SCHEMA study; CREATE TABLE study.patient AS ${sites.join(' UNION ALL ')}`);
    return (await db.runAndReadAll(sql)).getRowsJS();
  });
  expect(rows.map(({ vault }: { vault: string | null }) => vault)).toEqual(expected.map(([vault]) => vault));
  for (const [i, [, count]] of expected.entries()) expectNear(rows[i].count, Number(count));

  const before = (await tasks()).length;
  const again = JSON.parse(await as('institute', 'kubectl symphony sql -f by-site.sql --budget 3% -o json'));
  expect(again.statements[0].rows).toEqual(rows);
  expect(await tasks()).toHaveLength(before);
  for (const { name } of again.tasks)
    expect(await as('institute', `kubectl symphony verify task/${name}`)).toMatch(/^ok +sql /m);
});
