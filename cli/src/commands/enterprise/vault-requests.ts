/**
 * `vault requests` lists the statements that wait for an owner's approval, and `vault decline` refuses one
 * (docs/design/governance.md, "Rules and approved statements"). vault-approve.ts has the command that approves them.
 */
import { stateAt } from '@scs/protocol/rules';
import { UsageError } from '@scs/client/core';
import { reviewRequest, type ReviewedRequest } from '@scs/client/sql';
import { defineCommand, outputOption, type Invocation } from '../../shell/command.ts';
import { formatOf, GENESIS_OPTIONS, VAULT_OPTIONS } from '../../shell/options.ts';
import { addressOf } from '../../vault/log/read-log.ts';
import { decline, listRequests } from '../../vault/requests.ts';
import { reviewStudy } from '../../vault/study-review.ts';
import { vaultName } from '../../vault/verb.ts';
import { findRequest, parseRequestNumber, readGroup, readSqlOrStudy, studyPage } from './request-review.ts';

const showStudy = async (invocation: Invocation<'for'>, vault: string, file: string, format: string): Promise<void> => {
  const group = await readGroup(invocation, vault);
  const submitter = addressOf(invocation.required('for'), group.members);
  const source = { text: await readSqlOrStudy(invocation, file), name: file };
  const review = await reviewStudy(invocation, source, { ...group, vault, submitter });
  invocation.out(
    format === 'json' ? JSON.stringify(Object.fromEntries(review.facts), null, 2) : studyPage(review, vault, group),
  );
  invocation.err(`This has approved nothing. vault approve does, with the same options and --digest ${review.digest}`);
};

/** Leaves out the raw plans and `sql`, which is only the text that the submitter claims. */
const requestJson = (
  { sql: _claimed, sqlPlan: _asked, planned: _planned, ...request }: ReviewedRequest,
  now: number,
): object => ({
  ...request,
  state: stateAt(request, now),
});

/** Shows the request of this number with its plan, or else the list. */
const showRequests = async (
  invocation: Invocation<never, 'all'>,
  vault: string,
  numberText: string | undefined,
  format: string,
): Promise<void> => {
  const [requests, group] = await Promise.all([listRequests(invocation, vault), readGroup(invocation, vault)]);
  const now = invocation.now().getTime();
  const isSingle = numberText !== undefined;
  const chosen = isSingle
    ? [findRequest(requests, parseRequestNumber(numberText))]
    : requests.filter((request) => invocation.flag('all') || stateAt(request, now) === 'waiting');
  const reviewed: ReviewedRequest[] = [];
  for (const request of chosen) reviewed.push(await reviewRequest(request, group.catalogue));

  if (format === 'json') {
    const objects = reviewed.map((request) => requestJson(request, now));
    return invocation.out(JSON.stringify(objects, null, 2));
  }
  if (reviewed.length === 0) return invocation.err(`No request waits in Vault ${vault}.`);
  invocation.out(reviewed.map((request) => group.requestText(request, isSingle)).join('\n\n'));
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
    return showRequests(invocation, vault, numberText, format);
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
    const reason = invocation.required('reason');
    const { lines, warnings } = await decline(invocation, vault, { kind: 'decline', number, reason });
    for (const line of lines) invocation.out(line);
    for (const warning of warnings) invocation.err(warning);
  },
});
