/** Asks all three Vaults while cedar's link is slow or cut, and while its node is drained. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Task } from '@scs/protocol/resources';
import { step } from '../../../tools/scripts/host/progress.ts';
import type { Internet } from '../../../tools/cluster/sites/internet.ts';
import { assertCountNear } from './page.ts';
import type { Party } from './party.ts';
import { pauseExecutors, VAULTS_SLICE } from './pods.ts';

/** The length of the outage, which is within a task's windows. */
const CUT_MS = 30_000;
const POLL_MS = 1_000;

const PATIENTS = 100_000;
/** This is more than six standard deviations of a count's noise. */
const MAX_ERROR = 400;
const IN_GROUP = 'kubectl --kubeconfig institute/kubeconfig';

class Question {
  readonly #asker: Party;
  readonly #task: string;
  private constructor(asker: Party, name: string) {
    this.#asker = asker;
    this.#task = `task/${name}`;
  }
  static async ask(asker: Party, name: string): Promise<Question> {
    const count = `SELECT count(*) AS ${name} FROM study.patient`;
    await asker.run(`kubectl symphony sql --fresh --name ${name} --epsilon 0.05 '${count}' > answer.txt &
${IN_GROUP} wait task/${name} --for=create --timeout=5m`);
    return new Question(asker, name);
  }
  async status(): Promise<NonNullable<Task['status']>> {
    return (await this.#asker.json<Task>(`${IN_GROUP} get ${this.#task} -o json`)).status!;
  }
  async assertNotAnswered(): Promise<void> {
    // A new Task has no state until the masters have seen it.
    const state = await this.#asker.run(`${IN_GROUP} get ${this.#task} -o 'jsonpath={.status.state}'`);
    assert.ok(['', 'accepted', 'resolving', 'dispatched'].includes(state), `${this.#task} is already ${state}`);
  }
  async assertWhole(): Promise<void> {
    const answer = await this.#asker.run('wait $!; cat answer.txt');
    assert.deepEqual(
      (await this.status()).vaults?.map(({ state }) => state),
      Array(3).fill('released'),
    );
    assertCountNear(answer, PATIENTS, MAX_ERROR);
    await this.#asker.run(`kubectl symphony verify ${this.#task} > /dev/null`);
  }
}

const slowLink = async (analyst: Party, internet: Internet): Promise<void> => {
  await internet.delay(100);
  await (await Question.ask(analyst, 'slow')).assertWhole();
};

const isSliceAttested = async (cedar: Party): Promise<boolean> => {
  const reasons = '{.items[?(@.spec.role=="slice")].status.reason}';
  return (await cedar.run(`kubectl -n cedar get slices -o 'jsonpath=${reasons}'`)).includes('EnclaveReady');
};

/**
 * Asks, and cuts the link once cedar's slice is attested. A Slice shows only steps that last some
 * seconds. So cedar's executor is paused until the cut, which keeps the slice at that step.
 */
const interrupted = async (name: string, analyst: Party, cedar: Party, internet: Internet): Promise<Question> => {
  using _paused = await pauseExecutors(cedar, 'cedar');
  const question = await Question.ask(analyst, name);
  while (!(await isSliceAttested(cedar))) {
    await question.assertNotAnswered();
    await sleep(POLL_MS);
  }
  await internet.cut();
  return question;
};

const cutLink = async (analyst: Party, cedar: Party, internet: Internet): Promise<void> => {
  const question = await interrupted('cut', analyst, cedar, internet);
  const revoke = 'vault consent hospital -n cedar --subject cedar-101 --usage analytics --state revoked';
  await Promise.all([sleep(CUT_MS), cedar.run(`kubectl symphony ${revoke}`)]);
  assert.equal((await question.status()).state, 'dispatched');
  await internet.fix();
  await question.assertWhole();
};

const drainedNode = async (analyst: Party, cedar: Party, internet: Internet): Promise<void> => {
  const pods = (name: string): string => `-n cedar -l app.kubernetes.io/name=${name}`;
  const nodeOf = (name: string): Promise<string> =>
    cedar.run(`kubectl get pods ${pods(name)} -o 'jsonpath={..nodeName}'`);
  const node = await nodeOf('scs-vault');
  // After a cut, the agent may hear late that a Task has ended. Its Slice would pass for the next.
  await cedar.run(
    "while [[ $(kubectl -n cedar get slices -o 'jsonpath={..state}') =~ Pending|Attesting|Running|Released ]]; do sleep 1; done",
  );
  // The slice's pod moves beside the Vault, so that the drain takes both.
  const others = `-l kubernetes.io/hostname!=${node}`;
  await cedar.run(`kubectl cordon ${others}
kubectl delete pods ${pods(VAULTS_SLICE)}
until kubectl wait pods ${pods(VAULTS_SLICE)} --for=condition=Ready 2> /dev/null; do :; done
kubectl uncordon ${others}`);
  assert.deepEqual(new Set((await nodeOf(VAULTS_SLICE)).split(' ')), new Set([node]));

  const question = await interrupted('drained', analyst, cedar, internet);
  await cedar.run(`kubectl drain ${node} --delete-emptydir-data --timeout=5m`);
  assert.equal((await question.status()).state, 'dispatched');
  await internet.delay(0);
  await question.assertWhole();
  assert.notEqual(await nodeOf('scs-vault'), node);
};

interface Held {
  readonly consents: readonly { readonly usage: string; readonly granted: boolean }[];
  readonly uses: readonly { readonly state: string }[];
}
const assertNothingLost = async (analyst: Party, cedar: Party): Promise<void> => {
  const held = (subject: string): Promise<Held> =>
    cedar.json(`kubectl symphony vault subject hospital -n cedar --subject ${subject}`);
  const granted = (await held('cedar-101')).consents.filter((consent) => consent.granted);
  assert.deepEqual(granted, []);
  // The report's Tasks, the fit's rounds and these three have each spent once.
  const tasks = await analyst.run(`${IN_GROUP} get tasks -o name --field-selector metadata.name!=hazards`);
  assert.deepEqual(
    (await held('cedar-102')).uses.map(({ state }) => state),
    tasks.split('\n').map(() => 'committed'),
  );
};

export const tryFaults = async (analyst: Party, cedar: Party, internet: Internet): Promise<void> => {
  await step('100 ms of delay each way', () => slowLink(analyst, internet));
  await step('the link is cut during a task', () => cutLink(analyst, cedar, internet));
  await step('the node under the Vault is drained during a task', () => drainedNode(analyst, cedar, internet));
  await assertNothingLost(analyst, cedar);
};
