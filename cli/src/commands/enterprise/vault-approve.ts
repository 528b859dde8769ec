/**
 * `vault approve` lets a submitter ask statements (docs/design/governance.md, "Rules and approved statements"). It has
 * four forms:
 *
 *   NUMBER           approves a request that waits in the Vault
 *   -f FILE          approves SQL or a study in advance
 *   -f FILE --print  only prints that approval, as an entry for the Vault's manifest
 *   --renew          plans the approved texts again after an upgrade
 *
 * An approval holds a plan, which is the form of the SQL that a Vault runs. A Vault has no planner,
 * so this command plans the text on the owner's machine. A study is a file of several analyses with
 * one approval, and its page is the summary that the owner reads.
 */
import type { Catalogue } from '@scs/protocol/catalogue';
import { usages, type Usage } from '@scs/protocol/governance';
import {
  lastChangeText,
  overturnedBy,
  seenOf,
  type Decision,
  type Parameter,
  type StatementRequest,
} from '@scs/protocol/rules';
import { tablesOf } from '@scs/protocol/sql';
import { ScsError, UsageError } from '@scs/client/core';
import { SqlError, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { inOneLine, plannedForApproval, renewalOf, reviewRequest, type ReviewedRequest } from '@scs/client/sql';
import { isStudyText } from '@scs/client/study';
import { defineCommand, type Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirm.ts';
import { GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { lookupsOption } from '../../sql/lookups.ts';
import { TODAY_OPTION, todayOption } from '../../sql/options.ts';
import { addressOf } from '../../vault/log/read-log.ts';
import { asBlock, entryName, printEntry, studyEntry } from '../../vault/manifest/print-entry.ts';
import { VOTED_TABLES_OPTION, votedRules } from '../../vault/manifest/voted-rules.ts';
import { decide, listRequests } from '../../vault/requests.ts';
import { reviewStudy } from '../../vault/study-review.ts';
import { vaultName } from '../../vault/verb.ts';
import { findRequest, parseRequestNumber, readGroup, readSqlOrStudy, studyPage, type Group } from './request-review.ts';

/** Reads `day`, `day=2026-01-01..2026-12-31` or `category=TEA,COFFEE`. */
const parseParameter = (text: string): Parameter => {
  const [, column, limits] = /^([^=]+)(?:=(.+))?$/.exec(text) ?? [];
  if (column === undefined) throw new UsageError('--parameter takes COLUMN, COLUMN=FROM..TO or COLUMN=A,B,C.');
  if (limits === undefined) return { column };
  const [from, to] = limits.split('..');
  if (to === undefined) return { column, values: limits.split(',') };
  return { column, ...(from && { from }), ...(to && { to }) };
};

type PlannedText = NonNullable<ReviewedRequest['planned']>;

const plannedText = async (
  source: SqlSource,
  use: Pick<StatementRequest, 'terms'>,
  catalogue: Catalogue,
  today?: string,
): Promise<PlannedText> => {
  const planned = plannedForApproval(source, use, catalogue, await loadPostgres(), today);
  if (!planned) throw new UsageError(`${source.name} reads no table, so there is nothing to approve.`);
  return planned;
};

/**
 * Has the owner confirm a study's page, by --digest or at the terminal. The file, the tables or the
 * policy may have changed since the owner read the page.
 */
const confirmStudy = async (invocation: Invocation<'digest'>, digest: string, page: string): Promise<void> => {
  const expected = invocation.text('digest')?.toLowerCase();
  if (expected === digest) return;
  if (expected !== undefined)
    throw new ScsError(
      'NotConfirmed',
      "The study's page has another digest, so nothing was approved. The file, the submitter, or the group's Vaults, tables or policy differ. Run this without --digest to read it.",
    );
  invocation.out(page);
  if (!invocation.ask)
    throw new ScsError('NotConfirmed', `There is no terminal to ask you. To approve this, add --digest ${digest}`);
  await confirm(invocation, 'Do you approve this study?', 'Nothing was approved.');
};

/** Has the owner confirm each decline that an approval would undo, by --overturn or at the terminal. */
const approveKnowingly = async (
  invocation: Invocation<'overturn'>,
  vault: string,
  decision: Decision,
  { catalogue }: Group,
): Promise<StatementRequest> => {
  const declines = overturnedBy(decision, await listRequests(invocation, vault), tablesOf(catalogue));
  const named = invocation.texts('overturn').map(parseRequestNumber);
  if (declines.some(({ number }) => !named.includes(number))) {
    const told = `This would overturn a decline. ${declines.map(lastChangeText).join(' ')}`;
    const flags = declines.map(({ number }) => `--overturn ${number}`).join(' ');
    if (!invocation.ask) throw new ScsError('NotConfirmed', `${told} To approve it all the same, add ${flags}`);
    invocation.err(told);
    await confirm(invocation, 'Do you approve it all the same?', 'Nothing was approved.');
  }
  return decide(invocation, vault, { ...decision, seen: [...(decision.seen ?? []), ...declines.map(seenOf)] });
};

const DIGEST_NEEDS_STUDY = "--digest goes with -f and a study's file.";

type FileOption = 'for' | 'usage' | 'parameter' | 'lookup' | 'today' | 'digest';

interface FileToApprove {
  readonly isStudy: boolean;
  readonly source: SqlSource;
  readonly usage: Usage;
  readonly parameters: Parameter[];
}

const fileToApprove = async (invocation: Invocation<FileOption>, file: string): Promise<FileToApprove> => {
  const usage = usages.find((name) => name === (invocation.text('usage') ?? 'analytics'));
  if (!usage) throw new UsageError(`--usage takes ${usages.join(', ')}.`);
  const text = await readSqlOrStudy(invocation, file);
  const isStudy = /\.(ya?ml|json)$/i.test(file) || isStudyText(text);
  const sqlOnlyOption = (['usage', 'parameter', 'lookup', 'today'] as const).find(invocation.text);
  if (isStudy && sqlOnlyOption)
    throw new UsageError(`A study is approved as its file is. Leave out --${sqlOnlyOption}.`);
  if (!isStudy && invocation.text('digest') !== undefined) throw new UsageError(DIGEST_NEEDS_STUDY);
  const source = { text, name: file, lookups: await lookupsOption(invocation) };
  return { isStudy, source, usage, parameters: invocation.texts('parameter').map(parseParameter) };
};

const approvalOfFile = async (
  invocation: Invocation<FileOption>,
  vault: string,
  file: string,
  group: Group,
): Promise<Decision> => {
  const submitter = addressOf(invocation.required('for'), group.members);
  const { isStudy, source, usage, parameters } = await fileToApprove(invocation, file);
  if (isStudy) {
    const review = await reviewStudy(invocation, source, { ...group, vault, submitter });
    await confirmStudy(invocation, review.digest, studyPage(review, vault, group));
    return review.decision;
  }
  const planned = await plannedText(source, {}, group.catalogue, todayOption(invocation));
  return { kind: 'add', submitter, usage, parameters, planned };
};

const approvalOfNumber = async (
  invocation: Invocation<'parameter', 'plan-only'>,
  vault: string,
  numberText: string | undefined,
  group: Group,
): Promise<Decision> => {
  const request = findRequest(await listRequests(invocation, vault), parseRequestNumber(numberText));
  // `planned` is the plan that this machine made from the request's text. Without it, the Vault
  // approves only the plan that the submitter sent.
  const { planned } = invocation.flag('plan-only') ? {} : await reviewRequest(request, group.catalogue);
  const parameters = invocation.texts('parameter').map(parseParameter);
  return { kind: 'approve', number: request.number, planned, parameters, seen: [seenOf(request)] };
};

/**
 * Prints a file's entry for `spec.approvals`. The entry is planned with the group's tables, and the
 * Vault refuses it if its own tables differ.
 */
const printFile = async (given: Invocation<FileOption | 'catalogue'>, vault: string, file: string): Promise<void> => {
  if (given.text('digest') !== undefined) throw new UsageError('--print approves nothing. Leave out --digest.');
  const actor = given.required('for');
  const { isStudy, source, usage, parameters } = await fileToApprove(given, file);
  const group = await votedRules(given);
  if (isStudy) return printEntry(given, await studyEntry(given, source, { actor, vault }, group), file, group);
  const { sql } = await plannedText(source, {}, group.catalogue, todayOption(given));
  const heading = { name: entryName(actor, file), actor, usage, ...(parameters.length > 0 && { parameters }) };
  return printEntry(given, { ...heading, sql: asBlock(sql) }, file, group);
};

/**
 * Plans an approved text again with this release's planner. Stores the new plan in the Vault if the
 * approval does not cover it. An approval from the manifest (`entry`) only gets a warning.
 */
const renew = async (
  invocation: Invocation,
  vault: string,
  request: StatementRequest,
  catalogue: Catalogue,
): Promise<void> => {
  const { number } = request;
  const renewal = renewalOf(request, catalogue, await loadPostgres());
  if (!renewal) return invocation.out(`Request ${number} holds as it is.`);
  if (request.entry)
    return invocation.err(`Warning: print the entry ${request.entry.name} of spec.approvals again, to renew it.`);
  await decide(invocation, vault, { ...renewal, seen: [seenOf(request)] });
  invocation.out(`Request ${number} has this release's plan now.`);
};

const renewAll = async (invocation: Invocation, vault: string, { catalogue }: Group): Promise<void> => {
  const requests = await listRequests(invocation, vault);
  // `isTextChecked` means that an owner made the plan from the text. Any other text is only the
  // submitter's claim.
  const approved = requests.filter((one) => one.state === 'approved' && one.isTextChecked);
  for (const request of approved) {
    try {
      await renew(invocation, vault, request, catalogue);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      invocation.err(
        inOneLine(`Warning: the text of request ${request.number} can't be planned any more: ${error.reason}`),
      );
    }
  }
  if (approved.length === 0) invocation.err(`Vault ${vault} has no approved text.`);
};

const refuseMisplacedFlags = ({
  text,
  flag,
}: Invocation<FileOption | 'file' | 'overturn', 'plan-only' | 'renew' | 'print'>): void => {
  const hasFile = text('file') !== undefined;
  if (flag('plan-only') && (hasFile || flag('renew')))
    throw new UsageError("--plan-only goes with a request's NUMBER.");
  if (flag('renew') && text('parameter') !== undefined)
    throw new UsageError("--parameter goes with NUMBER or -f. --renew keeps each approval's parameters.");
  if (text('overturn') !== undefined && (flag('renew') || flag('print')))
    throw new UsageError('--renew and --print overturn no decline. Leave out --overturn.');
  for (const name of ['lookup', 'today'] as const)
    if (!hasFile && text(name) !== undefined) throw new UsageError(`--${name} goes with -f.`);
};

export const vaultApprove = defineCommand({
  usage: `kubectl symphony vault approve NAME NUMBER -n NAMESPACE [--parameter COLUMN]
kubectl symphony vault approve NAME -n NAMESPACE -f report.sql --for SUBMITTER [--parameter COLUMN]
kubectl symphony vault approve NAME -n NAMESPACE -f study.yaml --for SUBMITTER [--digest DIGEST]
kubectl symphony vault approve NAME -n NAMESPACE -f FILE --for SUBMITTER --print [--catalogue FILE]
kubectl symphony vault approve NAME -n NAMESPACE --renew`,
  about: `Lets a submitter whose rule says "statements: approved" ask a statement, as often as its budget allows.
For a study, it shows the page and asks. The Vault then holds all steps within the study's total budget.`,
  options: {
    file: {
      short: 'f',
      value: 'FILE',
      help: 'approve these statements, or this study, in advance; - reads standard input',
    },
    for: { value: 'SUBMITTER', help: 'name or address of the submitter who may ask them' },
    digest: { value: 'DIGEST', help: 'approve the study only if its page has this digest; a script needs it' },
    usage: { value: 'USAGE', help: 'the usage for which they may be asked (default analytics)' },
    lookup: { value: 'NAME=FILE', help: 'a CSV file that they read as the table NAME; repeatable' },
    ...TODAY_OPTION,
    parameter: {
      value: 'COLUMN',
      help: 'the constants that this column is compared with may change; repeatable.\nCOLUMN=FROM..TO and COLUMN=A,B,C limit them',
    },
    'plan-only': { help: "approve only the request's plan, as you must if its text was not shown" },
    overturn: { value: 'NUMBER', help: 'approve although this request was declined; a script needs it; repeatable' },
    print: { help: 'only print the entry for spec.approvals, and approve nothing; needs no pods/exec' },
    ...VOTED_TABLES_OPTION,
    renew: { help: 'plan all approved texts again, if the notes of an upgrade say so' },
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 2,
  run: async (invocation) => {
    const [name, numberText] = invocation.positionals;
    const vault = vaultName(name);
    const file = invocation.text('file');
    const givenForms = [numberText !== undefined, file !== undefined, invocation.flag('renew')].filter(Boolean);
    if (givenForms.length !== 1) throw new UsageError("Give a request's NUMBER, or -f FILE, or --renew.");
    if (file === undefined && (invocation.text('for') ?? invocation.text('usage')) !== undefined)
      throw new UsageError('--for and --usage go with -f. A request has its own submitter and usage.');
    if (file === undefined && invocation.text('digest') !== undefined) throw new UsageError(DIGEST_NEEDS_STUDY);
    refuseMisplacedFlags(invocation);
    if (invocation.flag('print')) {
      if (file === undefined)
        throw new UsageError('--print goes with -f. Save the text in a file, or ask the submitter for it.');
      return printFile(invocation, vault, file);
    }
    if (invocation.text('catalogue') !== undefined) throw new UsageError('--catalogue goes with --print.');

    const group = await readGroup(invocation, vault);
    if (invocation.flag('renew')) return renewAll(invocation, vault, group);
    const decision =
      file === undefined
        ? await approvalOfNumber(invocation, vault, numberText, group)
        : await approvalOfFile(invocation, vault, file, group);
    const approved = await approveKnowingly(invocation, vault, decision, group);
    invocation.out(group.requestText(await reviewRequest(approved, group.catalogue)));
  },
});
