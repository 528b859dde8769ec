/** Prints an approval as an entry of `spec.approvals`. It never calls the Vault. */
import { parse } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { ApprovalEntry } from '@scs/protocol/resources';
import { besideVault, connect, isOffline } from '@scs/client/cluster';
import { parseWithSchema } from '@scs/client/core';
import { vaultNamesOf } from '@scs/client/fit';
import type { SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { cohortContext, planCohort, planSteps, readStudy } from '@scs/client/study';
import { packEntry, type EntryText } from '@scs/proto';
import { membersOf } from '../../governance/members.ts';
import type { Invocation } from '../../shell/command.ts';
import { addressOf } from '../log/read-log.ts';
import { vaultObjects } from '../objects.ts';
import { factLines } from '../request-lines.ts';
import { entryYaml } from './entry-yaml.ts';
import { invalidEntry, planEntry, type GroupRules } from './plan-entry.ts';

/** Normalizes line ends, which git and editors change, so that YAML prints the text as a block. */
export const asBlock = (text: string): string => `${text.replaceAll(/\r\n?/g, '\n').trimEnd()}\n`;

/** Names an entry after its actor and its file, as in institute-weekly-report. */
export const entryName = (actor: string, file: string): string => {
  const short = actor.startsWith('0x') ? actor.slice(0, 10) : actor;
  const words = `${short} ${parse(file).name}`.toLowerCase().match(/[a-z0-9]+/g);
  return words?.join('-') ?? 'report';
};

type PlannedCohort = ReturnType<typeof planCohort>;

/**
 * Whether a study's plans depend on which Vaults it asks, as they do if a formula has the term
 * `vault`. It finds out by planning the study for two made-up sets of Vaults.
 */
const dependsOnVaults = (cohort: PlannedCohort): boolean => {
  const questionsAt = (vaults: readonly string[]): unknown[] =>
    planSteps(cohort, vaults).steps.map(({ question }) => question);
  return !isDeepStrictEqual(questionsAt(['a/a', 'b/b']), questionsAt(['c/c', 'd/d']));
};

/** Asks the cluster which Vaults the actor's study would ask. Each is named NAMESPACE/NAME. */
const vaultsOfStudy = async (
  invocation: Invocation,
  cohort: PlannedCohort,
  actor: string,
  { policy, genesis }: GroupRules,
): Promise<string[]> => {
  if (isOffline(invocation))
    throw invalidEntry("A formula has the term vault, and only the cluster knows the study's Vaults. Add --context.");
  const inGroup = besideVault(invocation);
  const members = await membersOf(inGroup, genesis);
  const submitter = addressOf(actor, members.all);
  return vaultNamesOf(await cohortContext(cohort, policy, connect(inGroup), submitter));
};

/**
 * Returns a study's entry without its plan. Asks the cluster only if the study's plans depend on
 * its Vaults. Throws ScsError.
 */
export const studyEntry = async (
  invocation: Invocation,
  source: SqlSource,
  { actor, vault }: Readonly<Record<'actor' | 'vault', string>>,
  group: GroupRules,
): Promise<EntryText> => {
  const study = asBlock(source.text);
  const file = readStudy(study, source.name);
  const heading = { name: entryName(actor, file.spec.name), actor, usage: file.spec.usage };
  const cohort = planCohort({ file, catalogue: group.catalogue, postgres: await loadPostgres() });
  if (!dependsOnVaults(cohort)) return { ...heading, study };

  const vaults = await vaultsOfStudy(invocation, cohort, actor, group);
  const { namespace } = vaultObjects(invocation, vault);
  if (vaults.includes(`${namespace}/${vault}`)) return { ...heading, vaults, study };
  throw invalidEntry(
    `A formula has the term vault, and Vault ${vault} is not among the study's Vaults. Apply its manifest with the rule for ${actor} first, and wait until it is Ready.`,
  );
};

/** The entry goes to standard output, and its page to standard error. Throws ScsError. */
export const printEntry = async (
  { out, err }: Invocation,
  text: EntryText,
  file: string,
  group: GroupRules,
): Promise<void> => {
  const { plan, facts } = await planEntry(text, file, group);
  const entry = parseWithSchema(ApprovalEntry, packEntry(text, plan), 'The entry', 'ApprovalEntryInvalid');
  err(factLines(facts).join('\n'));
  err("This has approved nothing. Add the entry to spec.approvals in the Vault's manifest, and apply that.");
  out(entryYaml(entry));
};
