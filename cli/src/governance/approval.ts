/**
 * Approval files (rule G5). Each master signs the file with its durable key and passes it on, and
 * the last one submits it.
 */
import * as z from 'zod';
import { publicKeyOf, signStatement, verifyStatement } from '@scs/protocol/core';
import { genesisDigest, type Genesis } from '@scs/protocol/governance';
import { Command } from '@scs/protocol/log';
import { ScsError } from '@scs/client/core';

/** Commands that carry approvals. */
export const approvableTypes = [
  'budget.replenish',
  'catalogue.change',
  'version.activate',
  'master.replace',
  'replacement.withdraw',
] as const;
const ApprovalFile = z.strictObject({
  type: z.enum(approvableTypes),
  statement: z.unknown(),
  approvals: z
    .array(z.strictObject({ master: z.int().min(0).max(2), signature: z.string().regex(/^[0-9a-f]{128}$/) }))
    .max(3)
    .default([]),
});
export type ApprovalFile = z.infer<typeof ApprovalFile>;
type Approved = Extract<Command, { type: (typeof approvableTypes)[number] }>;

/** Placeholder approvals, so that the statement can be validated before anybody signs. */
const PLACEHOLDER_APPROVALS = [0, 1].map((master) => ({ master, signature: '0'.repeat(128) }));

/**
 * Parses `terms.generation` in a statement that replaces a master or withdraws a replacement. JSON
 * has no bigint, so the file writes the number as the canonical encoding does, such as "#1".
 */
const withGeneration = (content: ApprovalFile): ApprovalFile => {
  if (content.type !== 'master.replace' && content.type !== 'replacement.withdraw') return content;
  const withTextGeneration = z
    .object({ terms: z.looseObject({ generation: z.string().regex(/^#(?:0|[1-9]\d{0,17})$/) }) })
    .loose();
  const { success, data } = withTextGeneration.safeParse(content.statement);
  if (!success) return content;
  const generation = BigInt(data.terms.generation.slice(1));
  return { ...content, statement: { ...data, terms: { ...data.terms, generation } } };
};
export const printApproval = (file: ApprovalFile): string =>
  JSON.stringify(file, (_key, value: unknown) => (typeof value === 'bigint' ? `#${value}` : value), 2);

/** Parses the file, and checks that masters accept its kind of statement. Throws ScsError. */
export const readApproval = (content: unknown, file: string): ApprovalFile => {
  const invalid = (error: z.ZodError): ScsError =>
    new ScsError('ApprovalInvalid', `${file} is nothing that masters approve:\n${z.prettifyError(error)}`);
  const parsed = ApprovalFile.safeParse(content);
  if (!parsed.success) throw invalid(parsed.error);
  const approval = withGeneration(parsed.data);
  const { error } = Command.safeParse({ ...approval, approvals: PLACEHOLDER_APPROVALS });
  if (error) throw invalid(error);
  return approval;
};

/** Throws ScsError if an approval in the file doesn't verify. */
export const checkApprovals = ({ type, statement, approvals }: ApprovalFile, genesis: Genesis): void => {
  const digest = genesisDigest(genesis);
  const wrong = approvals.find(
    ({ master, signature }) => !verifyStatement(genesis.masters[master]!.publicKey, type, digest, statement, signature),
  );
  if (wrong)
    throw new ScsError(
      'ApprovalInvalid',
      `The approval of master ${wrong.master} does not fit this statement and genesis. Ask for it again.`,
    );
};

/**
 * Adds this master's approval, unless it is present. Throws ScsError if the key is not a master's.
 */
export const withApproval = (file: ApprovalFile, genesis: Genesis, seed: string): ApprovalFile => {
  checkApprovals(file, genesis);
  const master = genesis.masters.findIndex(({ publicKey }) => publicKey === publicKeyOf(seed));
  if (master < 0) throw new ScsError('WrongKey', 'That key is none of the masters of this genesis.');
  if (file.approvals.some((approval) => approval.master === master)) return file;
  const signature = signStatement(seed, file.type, genesisDigest(genesis), file.statement);
  return { ...file, approvals: [...file.approvals, { master, signature }].toSorted((a, b) => a.master - b.master) };
};

/** Returns the approved command. Throws ScsError if the file lacks approvals. */
export const commandOf = (file: ApprovalFile, genesis: Genesis): Approved => {
  checkApprovals(file, genesis);
  if (file.approvals.length < 2)
    throw new ScsError(
      'ApprovalsMissing',
      'Two different masters must approve. Have another one run kubectl symphony masters approve on this file.',
    );
  return Command.parse(file) as Approved;
};

/**
 * Returns the command that `decide` submits. An enterprise's appointment of its own agent (`group
 * appoint-agent`) needs no approval. Throws ScsError.
 */
export const commandToDecide = (content: unknown, file: string, genesis: Genesis): Command => {
  const { success, data } = Command.safeParse(content);
  return success && data.type === 'agent.appoint' ? data : commandOf(readApproval(content, file), genesis);
};
