/** Foretells whether the owners' approvals cover a study's open steps and its total. */
import { standingOf } from '@scs/protocol/rules';
import { ScsError } from '../errors.ts';
import { inOneLine, type OwnRule } from '../permissions/own-rules.ts';
import { inPercent, unitsOf } from './budget.ts';
import { errorAt, percentText } from './file.ts';
import type { StudyQuote } from './quote.ts';
import { microRhoOf } from './runs.ts';

const howToApprove = (vault: string): string => {
  const [namespace, name] = vault.split('/');
  return `Send the file to its owners, who run: kubectl symphony vault approve ${name} -n ${namespace} -f FILE --for SUBMITTER. An approval shows here within half a minute.`;
};

/** Says why one Vault would refuse: a withdrawn approval, an unapproved step, or the total. */
const obstacleIn = (quote: StudyQuote, { vault, statements }: OwnRule, now: number): ScsError | undefined => {
  const { file } = quote.study;
  const { name, usage } = file.spec;
  const singleApprovals = statements.filter(({ study }) => !study);
  const studyApprovals = statements.filter(({ study }) => study?.name === name);
  const asked = quote.steps.flatMap(({ step, orders }) =>
    orders
      .filter(({ context, obstacle }) => !obstacle && context.vaults.some((one) => one.vault === vault))
      .map((order) => {
        const partners = (order.context.terms.joined ?? []).map((one) => one.vault).filter((one) => one !== vault);
        const forms = [step.question, step.revisedQuestion ?? []].flat();
        return { order, questions: forms.map((form) => ({ ...form, usage, partners })) };
      }),
  );
  const lackingAmong = (patterns: OwnRule['statements']) =>
    asked
      .filter(({ questions }) => questions.every((one) => standingOf(one, patterns, now).state !== 'approved'))
      .map(({ order }) => order);
  // An order that is approved as a single statement needs no approval of the study.
  const countedInTotal = lackingAmong(singleApprovals);
  if (countedInTotal.length === 0) return undefined;
  const { state, reason = '', study } = studyApprovals[0] ?? {};
  if (state === 'declined')
    return errorAt(
      file,
      ['name'],
      new ScsError('ApprovalDeclined', `${vault} has withdrawn its approval: ${inOneLine(reason)}`),
    );
  const lacking = lackingAmong([...singleApprovals, ...studyApprovals]).map(({ note }) => note.step);
  if (!study || lacking.length > 0) {
    const what = study ? `${lacking.join(', ')} in this form` : 'this study';
    const refusal = new ScsError('StatementNotApproved', `${vault} has not approved ${what}. ${howToApprove(vault)}`);
    return errorAt(file, study ? ['steps', lacking[0]!] : ['name'], refusal);
  }
  const needed = microRhoOf([...quote.runs.filter(({ site = vault }) => site === vault), ...countedInTotal]);
  if (needed <= Number(study.microRho)) return undefined;
  const asPercent = (microRho: number): string => percentText(inPercent(microRho, unitsOf(quote.context)));
  const message = `${vault} has approved a total of ${asPercent(Number(study.microRho))}, and the study needs ${asPercent(needed)}. ${howToApprove(vault)}`;
  return errorAt(file, ['budget'], new ScsError('StudyExhausted', message));
};

/** Goes by the notes that the Vaults have sealed to the submitter. */
export const approvalObstacles = (quote: StudyQuote, rules: readonly OwnRule[], now: Date): ScsError[] =>
  rules
    .filter(({ rule }) => rule.statements === 'approved')
    .flatMap((rule) => obstacleIn(quote, rule, now.getTime()) ?? []);
