/**
 * Judges whether a known fault touched a stored answer. Its text is planned again, and the faults that it meets are
 * held against the planner that made the Task. The plan is not compared, because a fault may lie in the executor.
 */
import {
  collectingFaults,
  KNOWN_FAULTS,
  parseStatements,
  planAudience,
  planFit,
  planReport,
  Refusal,
  SqlError,
  type KnownFault,
} from '@scs/planner';
import { loadPostgres, type Postgres } from '@scs/planner/postgres';
import type { Catalogue } from '@scs/protocol/catalogue';
import { ifSettable, mention, msg, noteOf, type Message, type Note } from '@scs/protocol/core';
import type { Task, TaskSpec } from '@scs/protocol/resources';
import { ignoring } from '../errors.ts';
import { openProof, type OpenedProof } from '../result/open-proof.ts';
import type { TaskProof } from '../result/proof.ts';
import { plannerOfFixes } from '../task/annotation.ts';

type SignedTask = Pick<Task, 'metadata' | 'spec'>;
/** Gives the catalogue that resolved a Task. It is called only for a Task of a planner that had a fault. */
export type CatalogueSource = () => Promise<Catalogue | undefined>;

const isRefusal = (error: unknown): boolean => error instanceof SqlError || error instanceof Refusal;

/** A text that is refused today may have been answered wrongly. */
const faultsMetBy = (plan: () => unknown): Set<KnownFault> => {
  const met = new Set<KnownFault>();
  try {
    collectingFaults(met, plan);
  } catch (error) {
    if (!isRefusal(error)) throw error;
  }
  return met;
};

/** Each statement is planned alone, so that the refusal of one hides no fault of a later one. */
const faultsByStatement = ({ sql = '', audience, fit }: TaskSpec, catalogue: Catalogue, postgres: Postgres) => {
  const plan = (text: string): unknown => {
    const source = { text, name: 'spec.sql' };
    if (audience) return planAudience(source, audience, catalogue, postgres);
    return fit ? planFit(source, fit, catalogue, postgres) : planReport(source, catalogue, postgres);
  };
  let texts = [sql];
  if (!audience && !fit) faultsMetBy(() => (texts = parseStatements(sql, postgres).map(({ text }) => text)));
  return texts.map((text) => faultsMetBy(() => plan(text)));
};

const wrongNote = (
  { metadata, spec }: SignedTask,
  faults: readonly KnownFault[],
  statement: number | undefined,
): Note => {
  const kind = (spec.audience && 'audience') ?? (spec.fit && 'fit') ?? 'answer';
  const part = statement === undefined ? `the ${kind}` : `the answer to statement ${statement}`;
  const causes = faults.map((fault) => KNOWN_FAULTS[fault].wrong).join(' ');
  return noteOf(
    'wrong-answer',
    `Don't use ${part} of task/${metadata.name}: a known fault of an earlier release can make such results wrong. ${causes} Ask it again, which pays for a new ${kind}.`,
  );
};

const unchecked = (why: Message): Note[] => [
  noteOf('faults-unchecked', msg`This answer of an earlier release was not checked for known faults, because ${why}.`),
];

/** Has a critical note for each statement of the Task that a known fault touched. */
export const faultNotesOf = async (task: SignedTask, findCatalogue: CatalogueSource): Promise<Note[]> => {
  const planner = plannerOfFixes(task);
  const wasPresent = ({ lastPlanner }: { lastPlanner: number }): boolean => planner <= lastPlanner;
  if (task.spec.sql === undefined || !Object.values(KNOWN_FAULTS).some(wasPresent)) return [];
  const catalogue = await findCatalogue().catch(ignoring());
  if (!catalogue)
    return unchecked(
      msg`that needs the group's genesis${ifSettable(msg`. Give it with ${mention('genesis', 'FILE')}`)}`,
    );
  const postgres = await loadPostgres();
  try {
    const statements = faultsByStatement(task.spec, catalogue, postgres);
    return statements.flatMap((met, i) => {
      const faults = [...met].filter((fault) => wasPresent(KNOWN_FAULTS[fault]));
      return faults.length > 0 ? wrongNote(task, faults, statements.length > 1 ? i + 1 : undefined) : [];
    });
  } catch {
    // A bug of today's planner must not lock anybody out of a paid result.
    return unchecked('the planner fails on its text');
  }
};

export const saysWrong = ({ code }: { readonly code: string }): boolean => code === 'wrong-answer';

/** Whether a known fault touched any part of the Task, so that nothing of it may be used again. */
export const isWrong = async (task: SignedTask, catalogue: Catalogue): Promise<boolean> =>
  (await faultNotesOf(task, () => Promise.resolve(catalogue))).some(saysWrong);

/** A fit's parent has the annotation, and its last round has the certified spec. */
export const faultNotesOfProof = ({ task, training }: TaskProof, findCatalogue: CatalogueSource): Promise<Note[]> =>
  faultNotesOf({ metadata: (training?.parent ?? task).metadata, spec: task.spec }, findCatalogue);

/** Opens a result that is to be shown, and that an earlier release may have asked. Throws ScsError. */
export const openJudged = async (
  proof: TaskProof,
  keys: string,
  findCatalogue: CatalogueSource,
): Promise<OpenedProof> => ({
  ...(await openProof(proof, keys)),
  faultNotes: await faultNotesOfProof(proof, findCatalogue),
});
