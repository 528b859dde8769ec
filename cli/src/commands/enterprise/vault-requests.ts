/** The `vault` commands by which owners approve and decline statements (ADR 0119). */
import type { Catalogue } from '@scs/protocol/catalogue';
import { usages } from '@scs/protocol/governance';
import { isCovered, partsOf, stateAt, type Parameter, type StatementRequest } from '@scs/protocol/rules';
import { besideVault, connect, findGenesis, policyInForce } from '@scs/client/cluster';
import { readText, ScsError, UsageError } from '@scs/client/core';
import { SqlError, type SqlSource } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { inOneLine, plannedForApproval, reviewRequest, type ReviewedRequest } from '@scs/client/sql';
import { isStudyText } from '@scs/client/study';
import { membersOf } from '../../governance/members.ts';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirm.ts';
import { formatOf, GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { lookupsOption } from '../../sql/lookups.ts';
import { TODAY_OPTION, todayOption } from '../../sql/options.ts';
import { reviewStudy, type StudyReview } from '../../vault/study-review.ts';
import { addressOf } from '../../vault/log/read-log.ts';
import { asBlock, entryName, printEntry, studyEntry } from '../../vault/manifest/print-entry.ts';
import { catalogueOfVault } from '../../vault/own-catalogue.ts';
import { VOTED_TABLES_OPTION, votedRules } from '../../vault/manifest/voted-rules.ts';
import { factLines, requestLines } from '../../vault/request-lines.ts';
import { approveRequest, decide, listRequests, stillAllowing } from '../../vault/requests.ts';
import { vaultName } from '../../vault/verb.ts';

/** Reads the group's rules and members, and adds functions that print an actor and a request. */
const groupOf = async (given: Invocation, vault: string) => {
  const invocation = besideVault(given);
  const { genesis } = await findGenesis(invocation, () => connect(invocation));
  const [catalogue, policy, members] = await Promise.all([
    catalogueOfVault(given, vault, genesis),
    policyInForce(invocation, genesis),
    membersOf(invocation, genesis),
  ]);
  const nameOf = (address: string): string => {
    const name = members.all.find((member) => member.address === address)?.name;
    return name === undefined ? address : `${name} (${address.slice(0, 10)})`;
  };
  const linesOf = (request: ReviewedRequest, showsPlan = false): string =>
    requestLines(request, { now: invocation.now(), policy, nameOf, showsPlan }).join('\n');
  return { genesis, catalogue, policy, members: members.all, nameOf, linesOf };
};
type Group = Awaited<ReturnType<typeof groupOf>>;

const parseRequestNumber = (numberText: string | undefined): number => {
  if (numberText !== undefined && /^[1-9]\d{0,8}$/.test(numberText)) return Number(numberText);
  throw new UsageError('Which request? Give its NUMBER, as kubectl symphony vault requests lists it.');
};

const findRequest = (requests: readonly StatementRequest[], number: number): StatementRequest => {
  const request = requests.find((one) => one.number === number);
  if (request) return request;
  throw new ScsError('RequestUnknown', `There is no request ${number}. See kubectl symphony vault requests --all.`);
};

/** Reads `day`, `day=2026-01-01..2026-12-31` or `category=TEA,COFFEE`. */
const parseParameter = (text: string): Parameter => {
  const [, column, limits] = /^([^=]+)(?:=(.+))?$/.exec(text) ?? [];
  if (column === undefined) throw new UsageError('--parameter takes COLUMN, COLUMN=FROM..TO or COLUMN=A,B,C.');
  if (limits === undefined) return { column };
  const [from, to] = limits.split('..');
  if (to === undefined) return { column, values: limits.split(',') };
  return { column, ...(from && { from }), ...(to && { to }) };
};

const plannedText = async (
  source: SqlSource,
  use: Pick<StatementRequest, 'terms'>,
  catalogue: Catalogue,
  today?: string,
) => {
  const planned = plannedForApproval(source, use, catalogue, await loadPostgres(), today);
  if (!planned) throw new UsageError(`${source.name} reads no table, so there is nothing to approve.`);
  return planned;
};

const textOf = (invocation: Invocation, file: string): Promise<string> =>
  file === '-' ? invocation.input() : readText(file, 'SQL or a study');

const studyPage = ({ decision: { study, submitter }, facts }: StudyReview, vault: string, { nameOf }: Group): string =>
  [inOneLine(`The study ${study.name} of ${nameOf(submitter)}, for Vault ${vault}`), ...factLines(facts)].join('\n');

const showStudy = async (invocation: Invocation<'for'>, vault: string, file: string, format: string): Promise<void> => {
  const group = await groupOf(invocation, vault);
  const submitter = addressOf(invocation.required('for'), group.members);
  const source = { text: await textOf(invocation, file), name: file };
  const review = await reviewStudy(invocation, source, { ...group, vault, submitter });
  invocation.out(
    format === 'json' ? JSON.stringify(Object.fromEntries(review.facts), null, 2) : studyPage(review, vault, group),
  );
  invocation.err(`This has approved nothing. vault approve does, with the same options and --digest ${review.digest}`);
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

const DIGEST_NEEDS_STUDY = "--digest goes with -f and a study's file.";

type FileOption = 'for' | 'usage' | 'parameter' | 'lookup' | 'today' | 'digest';

const fileToApprove = async (invocation: Invocation<FileOption>, file: string) => {
  const usage = usages.find((name) => name === (invocation.text('usage') ?? 'analytics'));
  if (!usage) throw new UsageError(`--usage takes ${usages.join(', ')}.`);
  const text = await textOf(invocation, file);
  const isStudy = /\.(ya?ml|json)$/i.test(file) || isStudyText(text);
  const sqlOnlyOption = (['usage', 'parameter', 'lookup', 'today'] as const).find(invocation.text);
  if (isStudy && sqlOnlyOption)
    throw new UsageError(`A study is approved as its file is. Leave out --${sqlOnlyOption}.`);
  if (!isStudy && invocation.text('digest') !== undefined) throw new UsageError(DIGEST_NEEDS_STUDY);
  const source = { text, name: file, lookups: await lookupsOption(invocation) };
  return { isStudy, source, usage, parameters: invocation.texts('parameter').map(parseParameter) };
};

const approveFile = async (invocation: Invocation<FileOption>, vault: string, file: string, group: Group) => {
  const submitter = addressOf(invocation.required('for'), group.members);
  const { isStudy, source, usage, parameters } = await fileToApprove(invocation, file);
  if (isStudy) {
    const review = await reviewStudy(invocation, source, { ...group, vault, submitter });
    await confirmStudy(invocation, review.digest, studyPage(review, vault, group));
    return decide(invocation, vault, review.decision);
  }
  const planned = await plannedText(source, {}, group.catalogue, todayOption(invocation));
  return decide(invocation, vault, { kind: 'add', submitter, usage, parameters, planned });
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

/** Gives each approved text the plan of this release, where that has another normal form. */
const renewAll = async (invocation: Invocation, vault: string, { catalogue }: Group): Promise<void> => {
  const approved = (await listRequests(invocation, vault)).filter(
    (one) => one.state === 'approved' && one.isTextChecked,
  );
  for (const request of approved) {
    const { number, sql: text = '' } = request;
    try {
      const { sqlPlan, catalogue: pin } = await plannedText({ text, name: `Request ${number}` }, request, catalogue);
      const exact = { ...request, parameters: [] };
      const isCurrent = isCovered({ ...exact, sqlPlan }, [{ ...exact, parts: partsOf(exact) }]);
      if (!isCurrent && request.entry) {
        invocation.err(`Warning: print the entry ${request.entry.name} of spec.approvals again, to renew it.`);
        continue;
      }
      if (!isCurrent) await decide(invocation, vault, { kind: 'renew', number, sqlPlan, catalogue: pin });
      invocation.out(`Request ${number} ${isCurrent ? 'holds as it is' : "has this release's plan now"}.`);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      invocation.err(inOneLine(`Warning: the text of request ${number} can't be planned any more: ${error.reason}`));
    }
  }
  if (approved.length === 0) invocation.err(`Vault ${vault} has no approved text.`);
};

export const vaultRequests = defineCommand({
  usage: `kubectl symphony vault requests NAME [NUMBER] -n NAMESPACE [--all]
kubectl symphony vault requests NAME -n NAMESPACE -f study.yaml --for SUBMITTER`,
  about: `Shows the statements that wait for approval: what they read, the partners, the privacy loss and the earnings.
A text is shown only if this machine's planner finds that it is what would run. With NUMBER, the plan is shown too.`,
  options: {
    all: { help: 'also those that are approved, declined or expired' },
    file: { short: 'f', value: 'FILE', help: 'show what an approval of this study would allow' },
    for: { value: 'SUBMITTER', help: 'with -f: name or address of the submitter who would run it' },
    output: outputOption('text or json'),
    ...GENESIS_OPTIONS,
    ...VAULT_OPTIONS,
  },
  arguments: 2,
  run: async (invocation) => {
    const format = formatOf(invocation, ['text', 'json']);
    const [name, numberText] = invocation.positionals;
    const vault = vaultName(name);
    const file = invocation.text('file');
    if (file !== undefined) return showStudy(invocation, vault, file, format);
    if (invocation.text('for') !== undefined) throw new UsageError('--for goes with -f.');
    const [requests, { catalogue, linesOf }] = await Promise.all([
      listRequests(invocation, vault),
      groupOf(invocation, vault),
    ]);
    const now = invocation.now().getTime();
    const listed = requests.filter((request) => invocation.flag('all') || stateAt(request, now) === 'waiting');
    const reviewed: ReviewedRequest[] = [];
    for (const request of numberText === undefined ? listed : [findRequest(requests, parseRequestNumber(numberText))])
      reviewed.push(await reviewRequest(request, catalogue));
    const requestsJson = reviewed.map(({ sql: _claimed, sqlPlan: _asked, planned: _planned, ...request }) => ({
      ...request,
      state: stateAt(request, now),
    }));
    if (format === 'json') invocation.out(JSON.stringify(requestsJson, null, 2));
    else if (reviewed.length > 0)
      invocation.out(reviewed.map((one) => linesOf(one, numberText !== undefined)).join('\n\n'));
    else invocation.err(`No request waits in Vault ${vault}.`);
  },
});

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
    if ([numberText !== undefined, file !== undefined, invocation.flag('renew')].filter(Boolean).length !== 1)
      throw new UsageError("Give a request's NUMBER, or -f FILE, or --renew.");
    if (file === undefined && (invocation.text('for') ?? invocation.text('usage')) !== undefined)
      throw new UsageError('--for and --usage go with -f. A request has its own submitter and usage.');
    if (file === undefined && invocation.text('digest') !== undefined) throw new UsageError(DIGEST_NEEDS_STUDY);
    if (invocation.flag('print')) {
      if (file === undefined)
        throw new UsageError('--print goes with -f. Save the text in a file, or ask the submitter for it.');
      return printFile(invocation, vault, file);
    }
    if (invocation.text('catalogue') !== undefined) throw new UsageError('--catalogue goes with --print.');
    const group = await groupOf(invocation, vault);
    if (invocation.flag('renew')) return renewAll(invocation, vault, group);
    const approveNumber = async (): Promise<StatementRequest> => {
      const reviewed = await reviewRequest(
        findRequest(await listRequests(invocation, vault), parseRequestNumber(numberText)),
        group.catalogue,
      );
      const { planned: _ofText, ...planOnly } = reviewed;
      const toApprove = invocation.flag('plan-only') ? planOnly : reviewed;
      return approveRequest(invocation, vault, toApprove, invocation.texts('parameter').map(parseParameter));
    };
    const approved = await (file === undefined ? approveNumber() : approveFile(invocation, vault, file, group));
    invocation.out(group.linesOf(await reviewRequest(approved, group.catalogue)));
  },
});

export const vaultDecline = defineCommand({
  usage: 'kubectl symphony vault decline NAME NUMBER -n NAMESPACE --reason TEXT',
  about: 'Declines a request, or withdraws an approval. The Vault refuses that statement from the next Task on.',
  options: {
    reason: {
      value: 'TEXT',
      help: "one line for the submitter; the masters and the Task's other Vaults can read it too",
    },
    ...VAULT_OPTIONS,
  },
  arguments: 2,
  run: async (invocation) => {
    const [name, numberText] = invocation.positionals;
    const vault = vaultName(name);
    const number = parseRequestNumber(numberText);
    const declined = await decide(invocation, vault, {
      kind: 'decline',
      number,
      reason: invocation.required('reason'),
    });
    invocation.out(`Request ${declined.number} is declined.`);
    const requests = await listRequests(invocation, vault);
    const ended = requests.filter(({ state, decidedAt }) => state === 'declined' && decidedAt === declined.decidedAt);
    for (const entry of new Set(ended.flatMap((one) => one.entry?.name ?? [])))
      invocation.out(`The entry ${entry} of spec.approvals allows nothing now. Remove it, if your manifest has it.`);
    const others = stillAllowing(declined, requests);
    if (others.length > 0)
      invocation.err(
        `Warning: other approvals still allow this statement: ${others.join(', ')}. See vault requests --all.`,
      );
  },
});
