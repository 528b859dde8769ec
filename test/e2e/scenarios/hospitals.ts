/**
 * examples/hospitals, by the commands of its README. From here on the group has the policy
 * `study`. It keeps its windows and its epochs, because a challenge window of an hour would
 * outlast the run.
 */
import { copyFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { usages } from '@scs/protocol/governance';
import { API_VERSION } from '@scs/protocol/resources';
import type { PlainFit } from '@scs/client';
import { enterprises } from '../../../tools/demo/data.ts';
import { decide } from '../../../tools/demo/joining.ts';
import { asRoastery, sqlAnswersOf } from '../../../tools/demo/report.ts';
import { COLD, followToEnd } from '../../../tools/demo/scenario.ts';
import { until } from '../../../tools/demo/system.ts';
import { runBlock, shellBlocksOf, type Shell } from '../../group/shell-blocks.ts';
import { expectFitsNearTruth, expectFormulasNearTruth } from '../examples/hospital-fits.ts';
import { expectStudyNearTruth, FILES, README } from '../examples/hospitals.ts';
import { aReadersShell, closeVaults } from '../installation/reader.ts';
import { scenario } from '../installation/scenario.ts';
import { configure, PATIENCE_MS, system } from '../installation/system.ts';

const STEPS = ['generate', 'rehearse', 'vote', 'import', 'study'] as const;

/** The year's budget goes to single questions here. study.long.test.ts runs the study. */
const TRY = `kubectl symphony try --catalogue tables.yaml --data alder --data birch --data cedar --subject id \\
  -f report.sql --lookup conditions=conditions.csv --policy study --budget 40%`;
const ASK = `kubectl symphony sql --kubeconfig roastery.kubeconfig -n roastery --name study \\
  -f report.sql --lookup conditions=conditions.csv --budget 40%
kubectl symphony verify --kubeconfig roastery.kubeconfig -n roastery task/study`;
const FIT = `export KUBECONFIG=roastery.kubeconfig
kubectl symphony sql -n roastery -f cohort.sql --budget 10%
kubectl symphony fit logistic -n roastery --name risk --label died \\
  "SELECT subject, died, age, sex, creatinine FROM study.patient"
kubectl symphony fit survival -n roastery --name survival \\
  --time follow_up --event died --by sex --until 1800 "SELECT subject, follow_up, died, sex FROM study.patient"
kubectl symphony fit cox -n roastery --name hazards \\
  --time follow_up --event died "SELECT subject, follow_up, died, age, sex, creatinine FROM study.patient"`;

/** The demo's budgets come back with each epoch, and this group's only by a vote. */
const replenishWithTheEpoch = async (): Promise<void> => {
  for (const usage of usages) await decide(system, `fresh-${usage}`, 'The study begins.', '--replenish', usage);
};

export const hospitals = scenario('three hospitals', () => {
  let shell: Shell;
  let blocks: readonly string[];
  const run = (step: (typeof STEPS)[number]): Promise<string> => runBlock(blocks[STEPS.indexOf(step)]!, shell);
  const asAnalyst = (command: string): Promise<string> =>
    runBlock(`kubectl symphony ${command} -n roastery --kubeconfig roastery.kubeconfig`, shell);
  const settled = async (name: string): Promise<PlainFit> => {
    expect((await followToEnd(system, name, PATIENCE_MS)).status?.state).toBe('completed');
    expect(await asAnalyst(`verify task/${name}`)).toMatch(/^ok +model [^]*^ok +sql /m);
    return JSON.parse(await asAnalyst(`result task/${name} -o json`)) as PlainFit;
  };

  beforeAll(async () => {
    blocks = await shellBlocksOf(README);
    shell = await aReadersShell();
    for (const file of Object.values(FILES))
      await copyFile(file, join(shell.cwd, file === FILES.policy ? 'limits.yaml' : basename(file)));
    await Promise.all([run('generate'), replenishWithTheEpoch(), configure({ values: COLD })]);
  });
  afterAll(async () => {
    await rm(shell.cwd, { recursive: true });
    await closeVaults('hospital', enterprises);
  });

  test('a trial answers the report', async () => {
    expect(await runBlock(TRY, shell)).toMatch(/^I10 [^]*Real use would take 40% of this year's budget/m);
  });

  test('a rehearsal answers the study', async () => {
    expect(await run('rehearse')).toMatch(/^sex\[M\] [^]*Real use would take 56\.[45]% of this year's budget/m);
  });

  test('G5, C5: the masters vote for the limits and the tables, and each hospital imports its files', async () => {
    expect(blocks).toHaveLength(STEPS.length);
    expect(await run('vote')).toMatch(/loss in a year: .* -> epsilon 5 at delta 10\^-6/);
    await run('import');
  });

  test('the study could run', async () => {
    const explained = await runBlock(blocks.at(-1)!.split('\n')[0]!, shell);
    expect(explained).toMatch(/56\.[45]% to pay/);
    expect(explained).not.toContain("can't run");
  });

  test('the report is near its truth, and its proof holds', async () => {
    expect(await runBlock(ASK, shell)).toMatch(/answered by 3 of 3 Vaults[^]*^ok +numbers /m);
    await expectStudyNearTruth(shell.cwd, await sqlAnswersOf(system, 'study'));
  });

  test("B1: the year's budget pays for no more than is left", async () => {
    const report = ['-f', FILES.report, '--lookup', `conditions=${FILES.conditions}`];
    await expect(asRoastery(system, 'sql', ...report, '--budget', '95%', '--fresh')).rejects.toThrow('BudgetExhausted');
  });

  test('it settles, and the proof then reaches the chain', async () => {
    expect((await followToEnd(system, 'study', PATIENCE_MS)).status?.state).toBe('completed');
    expect(await asRoastery(system, 'verify', 'task/study', '--chain-url', `${system.chainUrl}/v1`)).toMatch(
      /^ok +chain /m,
    );
  });

  test('I1, H3: a regression, two curves and hazard ratios are near their truth, stand a challenge, and verify', async () => {
    const challenged = async (round: string): Promise<string> => {
      const listed = async () =>
        (await system.kubectl('get', 'task', round, '-n', 'roastery', '--ignore-not-found')) || undefined;
      await until(round, PATIENCE_MS, listed);
      return asAnalyst(`challenge task/${round} --vault cedar/hospital --reason Surprising`);
    };
    // The window is a few seconds here, so the challenge can't wait for the end of the fit.
    const [printed, verdict] = await Promise.all([runBlock(FIT, shell), challenged('risk-round-04')]);
    expect(printed).toMatch(/odds ratio[^]*● F +○ M[^]*^Log-rank test/m);
    expect(verdict).toMatch(/^not_confirmed .* byte for byte/m);
    expectFitsNearTruth(await settled('risk'), await settled('survival'), await settled('hazards'));
  });

  test('I1: a linear and a Poisson model go from their manifests to completed, and verify', async () => {
    const fitted = async (kind: string, formula: string): Promise<PlainFit> => {
      const spec = {
        class: 'train',
        usage: 'analytics',
        sql: 'SELECT * FROM study.patient',
        fit: { kind, formula, rounds: 5 },
        privacy: { epsilon: '0.12', minimumResultCardinality: 20 },
        coordination: { quorum: 'all' },
        maxFee: '60',
      };
      await writeFile(
        join(shell.cwd, `${kind}.json`),
        JSON.stringify({ apiVersion: API_VERSION, kind: 'Task', metadata: { name: kind }, spec }),
      );
      await asAnalyst(`submit -f ${kind}.json`);
      return settled(kind);
    };
    expectFormulasNearTruth(
      await fitted('linear', 'creatinine ~ sex + age + vault'),
      await fitted('poisson', 'died ~ age + sex + creatinine + offset(log(follow_up))'),
    );
  });
});
