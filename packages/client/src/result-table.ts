/** Turns the opened result of a SQL Task into a table that can be printed. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from './errors.ts';
import type { OpenedProof } from './result/open-proof.ts';
import type { TaskProof } from './result/proof.ts';
import { releaseOf } from './sql/asking/cluster-runner.ts';
import { uncheckedWarning, withPlanForText } from './sql/foreign-answer.ts';
import type { PrintableAnswer } from './sql/output/printable-answer.ts';
import { answerOfProof, foundBoundsOnly, presentationOfTask } from './sql/task-answer.ts';
import type { CatalogueSource } from './sql/wrong-answers.ts';

export const noTableError = (task: string, content: string): ScsError =>
  new ScsError('NoResult', `task/${task} holds ${content}. kubectl symphony result shows it.`);

const requireCatalogue = async (task: string, findCatalogue: CatalogueSource): Promise<Catalogue> => {
  const catalogue = await findCatalogue();
  if (catalogue) return catalogue;
  throw new ScsError('ResultMalformed', `The catalogue of task/${task} is not in this genesis or its proof.`);
};

/** `keys` is the submitter's key folder. Throws ScsError, also if the result is no table. */
export const sqlResultTable = async (
  proof: TaskProof,
  opened: OpenedProof,
  keys: string,
  findCatalogue: CatalogueSource,
): Promise<PrintableAnswer> => {
  const { task } = proof;
  const { name } = task.metadata;
  const release = releaseOf(task, opened);
  if (foundBoundsOnly(release)) throw noTableError(name, 'only the bounds or keys for another Task');
  const presentation = await presentationOfTask(task, () => requireCatalogue(name, findCatalogue));
  const answer = await answerOfProof(proof, presentation, release, keys);
  // If another key signed the Task, its SQL text may not match the plan that ran.
  const warning = await uncheckedWarning(task, keys, findCatalogue);
  return warning === undefined ? answer : withPlanForText(answer, task, warning);
};
