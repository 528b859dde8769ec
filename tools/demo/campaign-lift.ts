/**
 * examples/campaign-lift: the roastery's loyalty club opens a Vault, and the roastery asks four
 * questions that match its members with the retailers' shoppers. The tour shows the first, and e2e
 * asserts all.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ensureKubectl } from '../cluster/cluster.ts';
import { installMember } from './cluster-under-test.ts';
import { repository } from './folders.ts';
import { withEnterprises, type GroupFiles } from './group.ts';
import { decide } from './joining.ts';
import { asRoastery } from './report.ts';
import type { DemoScenario } from './scenario.ts';
import { applySecrets, CLUB, until, waitForVault } from './system.ts';

const DOMAIN = 'brand.contact';
const inExamples = (file: string): string => join(repository, 'examples', file);
export const CATALOGUE_CHANGE = inExamples('campaign-lift/catalogue-change.yaml');
export const CONTACTS_MAPPING = inExamples('campaign-lift/contacts.mapping.json');

/** Each question is a Task of this name. */
export const JOINED_QUESTIONS = {
  overlap: inExamples('campaign-lift/overlap.sql'),
  reach: inExamples('campaign-lift/reach.sql'),
  attribution: inExamples('campaign-lift/attribution.sql'),
  lift: inExamples('campaign-lift/lift.sql'),
} as const;
export type JoinedQuestion = keyof typeof JOINED_QUESTIONS;

/** The club is an enterprise of the genesis that hosts no aggregator. */
export const withClub = ({ group, catalogue }: GroupFiles): GroupFiles => {
  const club = { name: CLUB, contributesCompute: false, allocation: 1000 };
  return { catalogue, group: withEnterprises(group, (all) => [...all, club]) };
};

const installClub = async (scenario: DemoScenario): Promise<void> => {
  await applySecrets(scenario.kubectl, scenario.group, CLUB);
  await installMember(scenario, CLUB);
};

/**
 * Votes the catalogue change in. A change of the catalogue takes effect with the next epoch, which
 * the masters begin at once.
 */
const approveJoins = async (scenario: DemoScenario): Promise<void> => {
  await decide(scenario, 'campaigns', 'Brands measure their campaigns.', '-f', CATALOGUE_CHANGE);
  await decide(scenario, 'campaigns-now', 'The club need not wait.', '--close-epoch');
  await until(`the domain ${DOMAIN}`, 300_000, async () =>
    (await scenario.kubectl.attempt('get', 'domains.scp.symphony.foundation', DOMAIN)).code === 0 ? true : undefined,
  );
};

const importIntoVault = async ({ group, kubeconfig }: DemoScenario, ...options: readonly string[]): Promise<void> => {
  const environment = { KUBECONFIG: kubeconfig, PATH: `${dirname(await ensureKubectl())}:${process.env['PATH']}` };
  const { code, stderr } = await group.trySymphony(['vault', 'import', 'members', '-n', CLUB, ...options], environment);
  if (code !== 0) throw new Error(`kubectl symphony vault import: ${stderr}`);
};

const createVault = async ({ kubectl, group }: DemoScenario): Promise<void> => {
  const manifest = readFileSync(inExamples('campaign-lift/vault.yaml'), 'utf8')
    .replace('${club}', group.addressOf(`enterprise-${CLUB}`))
    .replace('${roastery}', group.addressOf('submitter-roastery'));
  await kubectl.applyText(manifest);
  await waitForVault(kubectl, CLUB, 'members');
};

/** Imports the members and their consents, and waits until the Vault serves the domain. */
const loadMembers = async (scenario: DemoScenario): Promise<void> => {
  const { kubectl, data } = scenario;
  const mapping = readFileSync(CONTACTS_MAPPING, 'utf8');
  await importIntoVault(scenario, '--table', DOMAIN, '-f', data.club.contacts, '--mapping', mapping);
  await importIntoVault(scenario, '--consents', '-f', data.club.consents);
  await kubectl('wait', '-n', CLUB, 'vault/members', '--for=condition=Ready', '--timeout=300s');
  await kubectl('wait', `domain/${DOMAIN}`, '--for=jsonpath={.status.vaults}=1', '--timeout=300s');
};

export const openClub = async (scenario: DemoScenario): Promise<void> => {
  await Promise.all([approveJoins(scenario), installClub(scenario)]);
  await createVault(scenario);
  await loadMembers(scenario);
};

/**
 * These questions state their contribution bounds, because too few people buy coffee in the
 * campaign's weeks for a bound to be found under noise.
 */
const BOUNDS: Partial<Record<JoinedQuestion, string>> = { attribution: 'sum(spend)=2000', lift: 'sum(cents)=2000' };

/** Returns a question's options for `kubectl symphony sql`. */
const optionsOf = (name: JoinedQuestion, epsilon: string): readonly string[] => {
  const options = ['--epsilon', epsilon];
  const bound = BOUNDS[name];
  if (bound !== undefined) options.push('--bound', bound);
  return options;
};

/** Returns what the plugin printed. */
export const askJoined = (
  scenario: DemoScenario,
  name: JoinedQuestion,
  epsilon: string,
  format = 'text',
): Promise<string> =>
  asRoastery(scenario, 'sql', '-f', JOINED_QUESTIONS[name], ...optionsOf(name, epsilon), '--name', name, '-o', format);
