/**
 * Upgrades a running group of release 6 as docs/operate/upgrading.md says: one command for each
 * chart, and two votes. A submitter asks all the while, and every answer must be
 * near the truth.
 */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { buildPlugin } from '../../../cli/build.ts';
import { say, step } from '../../../tools/scripts/host/progress.ts';
import { run } from '../../../tools/scripts/host/run.ts';
import { clusterTimeOf } from '../../../tools/bench/cluster-time.ts';
import { seconds, times } from '../../../tools/bench/figures.ts';
import { ensureKubectl } from '../../../tools/cluster/cluster.ts';
import { enterprises, withDuckDb, type DemoData } from '../../../tools/demo/data.ts';
import { SYSTEM, until } from '../../../tools/demo/system.ts';
import {
  fromRelease6,
  helmUpgrade,
  images,
  imagesOf,
  loadThisRelease,
  MINUTES,
  refOf,
  untilPodsAreNew,
  upgradeEnterprises,
} from './releases.ts';

interface Running {
  readonly kubeconfig: string;
  readonly submitter: string;
  readonly group: string;
  readonly truth: readonly { readonly label: string; readonly count: number }[];
}
/** This runs in the checkout of release 6, with that release's own demo. */
const SET_UP = `
  const { demoScript, setUp } = await import('./test/demo/scenario.ts');
  console.info = () => {};
  const { kubeconfig, as, group, data, chainUrl } = await setUp('upgrade', undefined, demoScript);
  await group.symphony('fund', '1000', '--keys', group.keys('submitter-roastery'), '--chain-url', chainUrl + '/v1');
  console.log(JSON.stringify({ kubeconfig, submitter: as.roastery, group: group.folder, data }));
  process.exit();`;

/** The exact answer to examples/campaign/task.yaml. */
const trueAnswer = ({ records, consents }: DemoData): Promise<Running['truth']> =>
  withDuckDb(async (db) => {
    const union = (files: DemoData['records']): string =>
      enterprises.map((name) => `FROM '${files[name]}'`).join(' UNION ALL ');
    const reader = await db.runAndReadAll(`
      SELECT CASE WHEN "household.age" IN ('19-24', '25-34', '35-44') THEN 'under_45'
        WHEN "household.age" IS NULL THEN 'unknown' ELSE '45_and_over' END, count(DISTINCT subject)
      FROM (${union(records)})
      WHERE "purchase.commodity" = 'COFFEE' AND "purchase.day" >= DATE '2017-10-04' AND "purchase.day" < DATE '2018-01-02'
        AND subject IN (SELECT subject FROM (${union(consents)}) WHERE usage = 'marketing'
          GROUP BY subject HAVING arg_max(state, time) = 'granted')
      GROUP BY 1`);
    return reader.getRows().map(([label, count]) => ({ label: String(label), count: Number(count) }));
  });

/** Six standard deviations of three Vaults' noise at epsilon 0.1. */
const MAX_ERROR = 150;
/** Asks one question after the other until it is stopped. Each needs all three Vaults. */
class Submitter implements AsyncDisposable {
  plugin: string;
  answered = 0;
  /** Rejects when a question fails. */
  readonly asking: Promise<void>;
  readonly #stop = new AbortController();
  constructor(running: Running, file: string) {
    this.plugin = join(running.group, 'bin/kubectl-symphony');
    this.asking = this.#ask(running, file);
    this.asking.catch(() => undefined);
  }
  async #ask({ submitter, group, truth }: Running, file: string): Promise<void> {
    const env = { ...process.env, KUBECONFIG: submitter, SCS_GENESIS: join(group, 'genesis.bin') };
    const keys = ['--keys', join(group, 'keys/submitter-roastery'), '-n', 'roastery'];
    const symphony = (...args: string[]) => run(this.plugin, [...args, ...keys], { env, timeoutMs: 10 * MINUTES });
    for (; !this.#stop.signal.aborted; this.answered++) {
      const name = `during-${this.answered}`;
      await symphony('submit', '-f', file, '--name', name, '--wait');
      const { cells } = JSON.parse(await symphony('result', `task/${name}`, '-o', 'json')) as {
        cells: Running['truth'];
      };
      for (const { label, count } of truth) {
        const found = cells.find((cell) => cell.label === label)?.count ?? NaN;
        assert.ok(Math.abs(found - count) < MAX_ERROR, `${name}: ${label} is ${found}, not ${count}`);
      }
    }
  }
  /** Resolves when a question that began after this call has its answer. */
  async another(): Promise<void> {
    const wanted = this.answered + 2;
    while (this.answered < wanted) await Promise.race([sleep(500), this.asking]);
  }
  [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    return this.asking;
  }
}

const TASKS_AT_ONCE = 10;
/** Returns the cluster's CPU time for each of several Tasks, from creation to settlement. */
const clusterMsPerTask = async ({ submitter, group }: Running, plugin: string, file: string): Promise<number> => {
  const env = { ...process.env, KUBECONFIG: submitter, SCS_GENESIS: join(group, 'genesis.bin') };
  const sign = ['sign', '-f', file, '--keys', join(group, 'keys/submitter-roastery')];
  const signed: string[] = [];
  while (signed.length < TASKS_AT_ONCE)
    signed.push(await run(plugin, [...sign, `--name=timed-${Date.now()}`], { env }));
  const tasks = `${file}.signed`;
  writeFileSync(tasks, signed.join('\n---\n'));
  const kubectl = await ensureKubectl();
  const completed = ['--for=jsonpath={.status.state}=completed', '--timeout=5m'];
  const { time } = await clusterTimeOf(async () => {
    await run(kubectl, ['create', '-f', tasks], { env });
    await run(kubectl, ['wait', '-f', tasks, ...completed], { env, timeoutMs: 10 * MINUTES });
  });
  return [...time.values()].reduce((sum, ms) => sum + ms, 0) / TASKS_AT_ONCE;
};

const upgrade = async (running: Running, folder: string): Promise<void> => {
  const env = { ...process.env, KUBECONFIG: running.kubeconfig, SCS_GENESIS: join(running.group, 'genesis.bin') };
  const kubectlPath = await ensureKubectl();
  const call = (program: string, ...args: string[]) => run(program, args, { env, timeoutMs: 15 * MINUTES });
  const kubectl = (...args: string[]) => call(kubectlPath, ...args);

  const measurement = await step('the images of this release', loadThisRelease);
  const plugin = await buildPlugin(join(folder, 'bin/kubectl-symphony'), process.execPath);
  const asMaster = (master: number, ...args: string[]) =>
    call(plugin, ...args, '--keys', join(running.group, `keys/master-${master}`));
  const question = readFileSync(join(folder, 'old/examples/campaign/task.yaml'), 'utf8');
  const file = join(folder, 'task.yaml');
  writeFileSync(file, question.replace('epsilon: "0.5"', 'epsilon: "0.1"').replace('quorum: all', 'quorum: 3'));
  const cheap = join(folder, 'cheap.yaml');
  writeFileSync(cheap, readFileSync(file, 'utf8').replace('epsilon: "0.1"', 'epsilon: "0.02"'));
  const timed = (asking: string) => async (): Promise<number> => {
    // The first round starts pods and compiles code.
    await clusterMsPerTask(running, asking, cheap);
    return clusterMsPerTask(running, asking, cheap);
  };
  const formerMs = await step('the cost of a Task in release 6', timed(join(running.group, 'bin/kubectl-symphony')));
  await using submitter = new Submitter(running, file);
  await step('a question under release 6', () => submitter.another());

  await step('a master that does not come back stops the upgrade', async () => {
    await helmUpgrade('scs', SYSTEM, ...images('master'), '--set=masters.resources.requests.cpu=1000');
    await until('the rollout to wait', 10 * MINUTES, async () => {
      const log = await kubectl('logs', '-n', SYSTEM, '-l', 'app.kubernetes.io/name=scs-rollout').catch(() => '');
      return log.includes('no other is restarted') || undefined;
    });
    assert.equal((await imagesOf('scs-master')).filter((image) => image === refOf('master')).length, 1);
    await submitter.another();
  });
  await step('helm upgrade scs', async () => {
    const waiting = ['--wait', '--wait-for-jobs', '--timeout=15m'];
    await helmUpgrade('scs', SYSTEM, ...images('master'), '--set=masters.resources.requests.cpu=100m', ...waiting);
    assert.deepEqual(await imagesOf('scs-master'), Array(3).fill(refOf('master')));
    await submitter.another();
  });
  await step('helm upgrade scs-enterprise, three times', async () => {
    await upgradeEnterprises(enterprises, measurement);
    submitter.plugin = plugin;
    await submitter.another();
    assert.ok((await imagesOf('scs-slice')).every((image) => !image.endsWith(':next')));
  });
  await step('one vote, which holds from the end of the epoch', async () => {
    await asMaster(0, 'propose', 'upgrade', '--reason=The next release', `--allow=${measurement}`);
    await asMaster(1, 'vote', 'upgrade', 'yes');
    // The demo's epoch would take up to ten minutes to end.
    await asMaster(0, 'propose', 'now', '--reason=No need to wait', '--close-epoch');
    await asMaster(1, 'vote', 'now', 'yes');
    await kubectl('wait', 'proposal/upgrade', '--for=jsonpath={.status.state}=enacted', '--timeout=10m');
    await submitter.another();
    await Promise.race([untilPodsAreNew('scs-slice'), submitter.asking]);
  });
  const askInSql = async (): Promise<void> => {
    const sql = 'SELECT age_group, count(DISTINCT subject) FROM retail.purchase GROUP BY 1';
    const keys = ['--keys', join(running.group, 'keys/submitter-roastery'), '-n', 'roastery'];
    const asked = ['sql', sql, '--usage=marketing', '--epsilon=0.1', '--kubeconfig', running.submitter, ...keys];
    assert.match(await call(plugin, ...asked), /under_45 +\d/);
  };
  await step('a question in SQL, under version 6', askInSql);
  await step('the vote for version 7', async () => {
    await asMaster(0, 'propose', 'seventh', '--reason=The next version', '--protocol=7');
    await asMaster(1, 'vote', 'seventh', 'yes');
    await asMaster(0, 'propose', 'again', '--reason=No need to wait', '--close-epoch');
    await asMaster(1, 'vote', 'again', 'yes');
    await kubectl('wait', 'proposal/seventh', '--for=jsonpath={.status.state}=enacted', '--timeout=10m');
    await submitter.another();
  });
  await step('a question in SQL, under version 7', askInSql);
  await submitter[Symbol.asyncDispose]();
  say(`${submitter.answered} questions were answered meanwhile, and none failed.`);
  const ms = await step('the cost of a Task in this release', timed(plugin));
  say(`A Task takes ${seconds(ms)} of the cluster's CPU time, ${times(ms, formerMs)} that of release 6.`);
};

type Printed = Omit<Running, 'truth'> & { readonly data: DemoData };

export const tryUpgrade = (folder: string): Promise<void> =>
  fromRelease6<Printed>(join(folder, 'old'), SET_UP, async ({ data, ...running }) =>
    upgrade({ ...running, truth: await trueAnswer(data) }, folder),
  );
