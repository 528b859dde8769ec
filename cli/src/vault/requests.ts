/**
 * Reads and decides a Vault's requests for approval, with the user's own rights
 * (docs/design/governance.md, "Rules and approved statements").
 */
import { isCovered, patternsOf, StatementRequest, type Decision } from '@scs/protocol/rules';
import type { Invocation } from '../shell/command.ts';
import { execInVault } from './exec.ts';
import { concatInputs } from './input.ts';
import { eachLine } from './verb.ts';

const requestsFrom = async (
  invocation: Invocation,
  vault: string,
  args: readonly string[],
  body?: Uint8Array,
): Promise<StatementRequest[]> => {
  const lines: string[] = [];
  const input = body && concatInputs([{ args: [], open: () => [body] }]);
  await execInVault(invocation, { vault, args, input, read: eachLine((line) => lines.push(line)) });
  return lines.map((line) => StatementRequest.parse(JSON.parse(line)));
};

/** Returns all requests, the oldest first. Like all functions here, it throws ScsError. */
export const listRequests = (invocation: Invocation, vault: string): Promise<StatementRequest[]> =>
  requestsFrom(invocation, vault, ['requests']);

/** Returns the request as it is afterwards. Declining also withdraws an approval. */
export const decide = async (invocation: Invocation, vault: string, decision: Decision): Promise<StatementRequest> => {
  const body = Buffer.from(JSON.stringify(decision));
  const [decided] = await requestsFrom(invocation, vault, ['decide', `--bytes=${body.length}`], body);
  return StatementRequest.parse(decided);
};

/**
 * Returns the numbers of the approvals that still allow a declined request. Requests are compared
 * by their patterns: a statement has one pattern, and a study has one for each step.
 */
export const stillAllowing = (declined: StatementRequest, requests: readonly StatementRequest[]): number[] => {
  const approvals = requests
    .filter(({ state, submitter }) => state === 'approved' && submitter === declined.submitter)
    .flatMap(patternsOf);
  const allowing = patternsOf(declined).flatMap((statement) => {
    // If no approval covers the statement alone but they do together, all of them are named.
    const alone = approvals.filter((approval) => isCovered(statement, [approval]));
    return alone.length === 0 && isCovered(statement, approvals) ? approvals : alone;
  });
  return [...new Set(allowing.map(({ number }) => number))];
};

/** Declines a request, and returns the sentences that tell the owner what has ended and what has not. */
export const decline = async (
  invocation: Invocation,
  vault: string,
  decision: Extract<Decision, { kind: 'decline' }>,
): Promise<{ readonly lines: string[]; readonly warnings: string[] }> => {
  const declined = await decide(invocation, vault, decision);
  const requests = await listRequests(invocation, vault);
  const ended = requests.filter(({ state, decidedAt }) => state === 'declined' && decidedAt === declined.decidedAt);
  const others = ended.filter(({ entry, number }) => !entry && number !== declined.number);
  const entries = [...new Set(ended.flatMap(({ entry }) => entry?.name ?? []))];
  const allowing = stillAllowing(declined, requests).join(', ');
  return {
    lines: [
      `Request ${declined.number} is declined.`,
      ...others.map(({ number }) => `Request ${number} allowed it too, and is declined with it.`),
      ...entries.map(
        (name) => `The entry ${name} of spec.approvals allows nothing now. Remove it, if your manifest has it.`,
      ),
    ],
    warnings: allowing
      ? [`Warning: other approvals still allow this statement: ${allowing}. See vault requests --all.`]
      : [],
  };
};
