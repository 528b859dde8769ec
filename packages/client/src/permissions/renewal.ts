/** An upgrade can give an approved text another plan. Its owners then renew the approval. */
import { PLANNER_VERSION } from '@scs/planner';
import type { Postgres } from '@scs/planner/postgres';
import type { Catalogue } from '@scs/protocol/catalogue';
import { isCovered, partsOf, type Decision, type Question, type StatementRequest } from '@scs/protocol/rules';
import type { OwnRule } from './own-rules.ts';
import { plannedForApproval } from './whole-plan.ts';

/** Undefined if the approval allows today's plan of its text, without the help of its parameters. Throws SqlError. */
export const renewalOf = (
  approval: StatementRequest,
  catalogue: Catalogue,
  postgres: Postgres,
): Decision | undefined => {
  const { number, sql: text = '' } = approval;
  const planned = plannedForApproval({ text, name: `Request ${number}` }, approval, catalogue, postgres);
  if (!planned) return undefined;
  const { sqlPlan, planner, catalogue: pin } = planned;
  const exact = { ...approval, parameters: [] };
  if (isCovered({ ...exact, sqlPlan }, [{ ...exact, parts: partsOf(exact) }])) return undefined;
  return { kind: 'renew', number, sqlPlan, planner, catalogue: pin };
};

const OUTDATED = 'The owners have approved another plan of this text.';

const COMMENTS = /--.*|\/\*[^]*?\*\//g;
const CONSTANTS = /'[^']*'|\d+/g;
/** A Vault's note ends a long text with these. */
const CUT_OFF = /\.\.\.$/;

/** The match only chooses advice, so it needs no parser. A cut text would not pass one. */
const isTextOf = (sql: string, { title = '', parameters }: OwnRule['statements'][number]): boolean => {
  const bare = (text: string): string => {
    const code = text.replace(COMMENTS, '');
    return (parameters.length > 0 ? code.replace(CONSTANTS, '') : code).replace(/[\s;]/g, '').toLowerCase();
  };
  const [asked, approved] = [bare(sql), bare(title.replace(CUT_OFF, ''))];
  if (approved === '') return false;
  if (CUT_OFF.test(title) && asked.startsWith(approved)) return true;
  return asked === approved || title.split(';').some((statement) => bare(statement) === asked);
};

/** Advice for a question that no approval covers. Undefined unless an earlier release has approved its text. */
export const renewalAdvice = (
  { vault, statements }: OwnRule,
  { sql, usage }: Pick<Question, 'usage'> & { readonly sql: string },
): string | undefined => {
  const isOutdated = statements.some(
    (one) =>
      one.state === 'approved' && one.usage === usage && (one.planner ?? 0) < PLANNER_VERSION && isTextOf(sql, one),
  );
  const [namespace, name] = vault.split('/');
  return isOutdated
    ? `${OUTDATED} To renew the approval, they run: kubectl symphony vault approve ${name} -n ${namespace} --renew`
    : undefined;
};

/** The advice of `renewalAdvice` at the end of a note's text, if it has any. */
export const renewalIn = (text: string): string | undefined =>
  text.includes(OUTDATED) ? text.slice(text.indexOf(OUTDATED)) : undefined;
