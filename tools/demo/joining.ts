/** A fourth enterprise joins by vote while a task runs. The tour shows it, and e2e asserts it. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Account, Aptos, AptosConfig, Ed25519PrivateKey, Network } from '@aptos-labs/ts-sdk';
import { economyOf } from '@scs/protocol/economy';
import { ALLOW_DELETION, API_VERSION, type Task } from '@scs/protocol/resources';
import { chainOf } from '@scs/protocol/governance';
import { installMember } from './cluster-under-test.ts';
import type { DemoData } from './data.ts';
import { dataFolder } from './folders.ts';
import { demoFiles, type GroupFiles } from './group.ts';
import { APPLICANTS_BINDING, MADE_BY_DEMO } from './ownership.ts';
import { followTo, followToEnd, submit, type DemoScenario, type TaskManifest } from './scenario.ts';
import { faucet, importFile, namespaceObject, NEWCOMER, waitForVault } from './system.ts';

export type JoiningScenario = DemoScenario<Pick<DemoData, 'records' | 'consents'>>;
type Say = (text: string) => void;
const ENTERPRISE = `enterprise-${NEWCOMER}`;

/** Returns the demo's files with a fourth Vault slot from the start. */
export const withFreePlace = async (): Promise<GroupFiles> => {
  const catalogue = join(dataFolder(), 'catalogue-of-four.yaml');
  const text = await readFile(demoFiles.catalogue, 'utf8');
  await writeFile(catalogue, text.replace('overlapBound: 3', 'overlapBound: 4'));
  return { ...demoFiles, catalogue };
};

/** Lists the Vaults that have released their part of a task's result. */
export const releasedBy = ({ status }: Task): string[] => {
  const parts = status?.vaults ?? [];
  return parts.filter(({ state }) => state === 'released').map(({ vault }) => vault);
};

const runPlugin = async (
  { group }: JoiningScenario,
  kubeconfig: string,
  ...args: readonly string[]
): Promise<string> => {
  const { code, stdout, stderr } = await group.symphonyAs(kubeconfig, ...args);
  if (code !== 0) throw new Error(`kubectl symphony ${args[0]}: ${stderr}`);
  return stdout.trimEnd();
};

/** Runs the plugin with the newcomer's key and only an applicant's permissions. */
export const asNewcomer = async (scenario: JoiningScenario, ...args: readonly string[]): Promise<string> => {
  const { cluster, group, chainUrl } = scenario;
  const kubeconfig = await cluster.userKubeconfig(NEWCOMER);
  return runPlugin(scenario, kubeconfig, ...args, '--keys', group.keys(ENTERPRISE), '--chain-url', `${chainUrl}/v1`);
};

const asMaster = (scenario: JoiningScenario, master: number, ...args: readonly string[]): Promise<string> =>
  runPlugin(scenario, scenario.kubeconfig, ...args, '--keys', scenario.group.keys(`master-${master}`));

/** Master 0 proposes a change, and master 1 agrees. */
export const decide = async (
  scenario: JoiningScenario,
  name: string,
  reason: string,
  ...change: readonly string[]
): Promise<string> => {
  await asMaster(scenario, 0, 'group', 'propose', name, '--reason', reason, ...change);
  return asMaster(scenario, 1, 'group', 'vote', name, 'yes');
};

/** The genesis gave the newcomer nothing, so the roastery sends it SYM, as any wallet would. */
const sendStake = async ({ group, chainUrl }: JoiningScenario): Promise<void> => {
  const aptos = new Aptos(Object.assign(new AptosConfig({ network: Network.CUSTOM }), { fullnode: `${chainUrl}/v1` }));
  const seed = await readFile(join(group.keys('submitter-roastery'), 'actor.key'), 'utf8');
  const signer = Account.fromPrivateKey({ privateKey: new Ed25519PrivateKey(`0x${seed.trim()}`, false) });
  const [sym] = await aptos.view<[{ inner: string }]>({
    payload: { function: `${chainOf(group.genesis).contract}::sym::metadata` },
  });
  const recipient = group.addressOf(ENTERPRISE);
  await faucet(chainUrl, recipient);
  const transaction = await aptos.transferFungibleAsset({
    sender: signer,
    fungibleAssetMetadataAddress: sym.inner,
    recipient,
    amount: economyOf(group.genesis.policy).stakes.enterprise,
  });
  const submitted = await aptos.signAndSubmitTransaction({ signer, transaction });
  await aptos.waitForTransaction({ transactionHash: submitted.hash });
};

const makeNewcomerKeys = async ({ group }: JoiningScenario): Promise<void> => {
  const keysFolder = group.keys('');
  const simulatedRoot = group.keys('simulated-root');
  await group.symphony('keygen', 'enterprise', NEWCOMER, '--simulated-root', simulatedRoot, '--out', keysFolder);
  await group.symphony('keygen', 'agent', '--enterprise', group.keys(ENTERPRISE), '--out', keysFolder);
};

const requestMembership = async (scenario: JoiningScenario): Promise<string> => {
  await sendStake(scenario);
  await scenario.kubectl.apply({
    apiVersion: 'rbac.authorization.k8s.io/v1',
    kind: 'ClusterRoleBinding',
    metadata: { name: APPLICANTS_BINDING, labels: MADE_BY_DEMO },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'scs-applicant' },
    subjects: [{ apiGroup: 'rbac.authorization.k8s.io', kind: 'User', name: NEWCOMER }],
  });
  const agentKeys = scenario.group.keys(`agent-${NEWCOMER}`);
  return asNewcomer(scenario, 'join', '--agent', agentKeys, '-n', NEWCOMER, '--compute');
};

/** Installs the newcomer's agent, and a Vault that offers the task's domain and usage. */
const installNewcomer = async ({ kubectl, cluster, group }: JoiningScenario, { spec }: TaskManifest): Promise<void> => {
  await kubectl.apply(namespaceObject(NEWCOMER));
  await kubectl.applyText(await group.symphony('keygen', 'secrets', group.keys(`agent-${NEWCOMER}`), '-n', NEWCOMER));
  await installMember({ cluster, group }, NEWCOMER);
  await kubectl.apply({
    apiVersion: API_VERSION,
    kind: 'Vault',
    metadata: { name: 'shoppers', namespace: NEWCOMER },
    spec: {
      enterprise: group.addressOf(ENTERPRISE),
      domains: [{ name: spec.query.domain, usages: [spec.usage], classes: ['query'] }],
      actors: [group.addressOf('submitter-roastery')],
      sizeBand: 1,
      storage: { size: '1Gi' },
    },
  });
};

/** The newcomer gets cedar's people, so each of them is in two Vaults under one privacy limit. */
const loadNewcomerVault = async ({ kubectl, data }: JoiningScenario, domain: string): Promise<void> => {
  await waitForVault(kubectl, NEWCOMER);
  await importFile(kubectl, NEWCOMER, data.records.cedar, ['--table', domain]);
  await importFile(kubectl, NEWCOMER, data.consents.cedar, ['--consents']);
  await kubectl(
    'wait',
    '-n',
    NEWCOMER,
    'vaults.scp.symphony.foundation/shoppers',
    '--for=condition=Ready',
    '--timeout=180s',
  );
};

const ask = async (scenario: JoiningScenario, name: string, question: TaskManifest): Promise<void> => {
  const { code, stderr } = await submit(scenario, name, question);
  if (code !== 0) throw new Error(stderr);
};

/** Submits the task `during-the-vote` between the first vote and the deciding one. */
const voteWhileTaskRuns = async (scenario: JoiningScenario, question: TaskManifest, say: Say): Promise<void> => {
  const proposal = `admit-${NEWCOMER}-1`;
  await asMaster(scenario, 0, 'group', 'vote', proposal, 'yes');
  await ask(scenario, 'during-the-vote', question);
  await followTo(scenario, 'during-the-vote', 'resolving', 60_000);
  say(await asMaster(scenario, 2, 'group', 'vote', proposal, 'yes'));
};

/**
 * Has the newcomer apply, be voted in and answer. The task `during` ran while the vote took effect.
 * `after` has its result but is not settled yet.
 */
export const joinByVote = async (
  scenario: JoiningScenario,
  question: TaskManifest,
  say: Say,
): Promise<{ during: Task; after: Task }> => {
  await makeNewcomerKeys(scenario);
  say(`$ kubectl symphony join, and beside it helm install scs-enterprise -n ${NEWCOMER}`);
  await Promise.all([requestMembership(scenario).then(say), installNewcomer(scenario, question)]);

  say('\n$ kubectl symphony group vote, by masters 0 and 2, while the roastery asks a question');
  await voteWhileTaskRuns(scenario, question, say);
  await decide(scenario, `welcome-${NEWCOMER}`, 'The newcomer need not wait.', '--close-epoch');

  say(`\nThe masters close the epoch. The Vault of ${NEWCOMER} starts, and loads the same people as cedar's.`);
  await loadNewcomerVault(scenario, question.spec.query.domain);
  await ask(scenario, 'after-the-vote', question);
  const after = await followTo(scenario, 'after-the-vote', 'awaiting_settlement', 300_000);
  return { during: await followToEnd(scenario, 'during-the-vote', 300_000), after };
};

/** The enterprise leaves while `task` is unsettled. Resolves with that task once it has left. */
export const leaveInOrder = async (scenario: JoiningScenario, task: Task, say: Say): Promise<Task> => {
  const { kubectl, group } = scenario;
  say(`\n$ kubectl symphony group leave\n${await asNewcomer(scenario, 'group', 'leave')}`);
  const ended = await followToEnd(scenario, task.metadata.name, 300_000);
  await decide(scenario, `farewell-${NEWCOMER}`, 'Its tasks have ended.', '--close-epoch');
  const selector = `--field-selector=spec.address=${group.addressOf(ENTERPRISE)}`;
  await kubectl('wait', 'actors', selector, '--for=jsonpath={.status.state}=left', '--timeout=300s');
  say(`\n$ kubectl get actors\n${(await kubectl('get', 'actors')).trimEnd()}`);
  // The newcomer's Vault owes only made-up people.
  await kubectl('annotate', 'namespace', NEWCOMER, '--overwrite', `${ALLOW_DELETION}=true`);
  await kubectl('delete', 'namespace', NEWCOMER, '--wait=false');
  return ended;
};
