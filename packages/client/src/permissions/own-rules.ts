/**
 * Opens the rules that Vaults have for this submitter, and puts them in words
 * (docs/design/governance.md, "Rules and approved statements").
 */
import { budgetName, type Policy } from '@scs/protocol/governance';
import { DEFAULT_WAIT_DAYS, MAX_SEALED_RULE_LENGTH, type SealedRule } from '@scs/protocol/resources';
import { allowsTable, hasEnded, type Parameter, type RuleNote } from '@scs/protocol/rules';
import { openRuleNote } from '@scs/proto';
import { readPublicFile, readSeed } from '../keys/key-folder.ts';
import { inOneLine } from '../one-line.ts';

export interface OwnRule extends RuleNote {
  readonly vault: string;
  /** Set if the note is so long that it may lack its oldest statements. */
  readonly mayBeCut?: boolean;
}

export interface RuledVault {
  readonly vault: string;
  readonly rules?: readonly SealedRule[] | undefined;
}

/** A Vault drops a fifth of a note's statements until it fits. */
const NEARLY_FULL = (2 / 3) * MAX_SEALED_RULE_LENGTH;

/**
 * Decrypts the rules that are sealed to this submitter. `keys` is the submitter's folder. It is
 * read only if some Vault has rules. Throws ScsError.
 */
export const ownRulesIn = async (vaults: readonly RuledVault[], keys: string | undefined): Promise<OwnRule[]> => {
  const offered = vaults.flatMap(({ vault, rules = [] }) => rules.map((rule) => ({ vault, ...rule })));
  if (keys === undefined || offered.length === 0) return [];
  const { address } = await readPublicFile(keys);
  const own = offered.filter(({ actor }) => actor === address);
  const opened = await Promise.all(
    own.map(async ({ vault, sealed }) => {
      const note = await openRuleNote(await readSeed(keys, 'actor.key'), vault, sealed);
      return note ? [{ ...note, vault, ...(sealed.length > NEARLY_FULL && { mayBeCut: true }) }] : [];
    }),
  );
  return opened.flat();
};

export const parameterText = ({ column, values, from, to }: Parameter): string => {
  if (values) return `${column}=${values.join(',')}`;
  return from === undefined && to === undefined ? column : `${column}=${from ?? ''}..${to ?? ''}`;
};

const statementLines = ({ rule, statements }: OwnRule): string[] => {
  if (rule.statements !== 'approved') return [];
  const { waitDays = DEFAULT_WAIT_DAYS } = rule;
  const waiting = statements.filter(({ state }) => state === 'waiting').length;
  return [
    `Only approved statements. A new one ${waitDays > 0 ? 'waits for the owners, at no cost' : 'is refused'}.`,
    ...(waiting > 0 ? [`Waiting for approval: ${waiting}.`] : []),
    ...statements.flatMap(({ title, parameters }) => {
      const withParameters =
        parameters.length > 0 ? `, with the parameters ${parameters.map(parameterText).join(' and ')}` : '';
      return title === undefined ? [] : [`Approved${withParameters}: ${title}`];
    }),
  ];
};

/** A rule can only lower the share that the policy gives to each submitter. */
const budgetLine = (percent: number, policy: Policy | undefined): string => {
  const share = (policy?.privacy.actorShareBasisPoints ?? 10_000) / 100;
  const ofVault = Math.min(percent, share);
  return `At most ${Number(((100 * ofVault) / share).toPrecision(3))}% of ${budgetName(policy)}, which is ${ofVault}% of the Vault's.`;
};

/** Says what the rule allows in one table. */
export const ruleLines = (own: OwnRule, table: string, now: Date, policy: Policy | undefined): string[] => {
  const { rule } = own;
  if (hasEnded(rule, now.getTime())) return [inOneLine(`It ended on ${rule.until}.`)];
  if (!allowsTable(rule, table)) return ['It does not allow this table.'];
  const columns = rule.tables?.find(({ name }) => name === table)?.columns;
  return [
    columns ? `Only the columns ${['subject', ...columns].join(', ')}.` : 'All columns.',
    ...(rule.usages ? [`Only for ${rule.usages.join(', ')}.`] : []),
    ...(rule.budgetPercent === undefined ? [] : [budgetLine(rule.budgetPercent, policy)]),
    ...(rule.until === undefined ? [] : [`Until ${rule.until}.`]),
    ...statementLines(own),
  ].map(inOneLine);
};
