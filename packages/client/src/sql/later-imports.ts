/** Tells the reader of a stored answer whether its Vaults have imported records since. */
import { distinctNotes, noteOf, type Note } from '@scs/protocol/core';
import { tryCluster } from '../genesis/optional-cluster.ts';
import type { KubeAccess } from '../kube/client.ts';
import type { Settings } from '../settings.ts';
import { importedWarning, laterImports } from './asking/stored/validity.ts';
import type { PrintableAnswer } from './output/printable-answer.ts';
import { importCountsOf, type ImportCount } from '../result/facts.ts';
import { IMPORTS_UNKNOWN } from '../result/notes.ts';
import type { TaskProof } from '../result/proof.ts';
import { recordsOfRounds } from '../result/rounds.ts';

type Answer = Pick<PrintableAnswer, 'warnings' | 'tasks'>;

const outdatedNote = (task: string, imported: readonly string[], isReused = false): Note =>
  noteOf('outdated-result', importedWarning(task, imported, isReused), { sites: imported });

export const withLaterImports = <A extends Answer>(answer: A, later: readonly ImportCount[]): A => {
  const judged = answer.tasks.map((task) => ({ task, ...laterImports(task, later) }));
  const outdated = judged
    .filter(({ imported }) => imported.length > 0)
    .map(({ task, imported }) => outdatedNote(task.task, imported, task.stored));
  const tasks = judged.map(({ task, imported, unknown }) =>
    imported.length === 0 && unknown.length > 0 ? { ...task, mayBeOutdated: true } : task,
  );
  return { ...answer, tasks, warnings: [...answer.warnings, ...distinctNotes(outdated, answer.warnings)] };
};

/** The present counts of the Vaults that serve these domains. Throws ScsError. */
export const readImportCounts = async (
  kube: Pick<KubeAccess, 'vaultSlots'>,
  domains: readonly string[],
): Promise<ImportCount[]> => {
  const slots = await Promise.all([...new Set(domains)].map((domain) => kube.vaultSlots(domain)));
  return slots.flat().filter(({ imports }) => imports !== undefined);
};

/** An answer is shown even if the Domains can't be read. It then says that later imports are unknown. */
const presentCounts = async (settings: Settings, domains: readonly string[]): Promise<ImportCount[]> =>
  (await tryCluster(settings, (kube) => readImportCounts(kube, domains))) ?? [];

export const withPresentImports = async <A extends Answer>(answer: A, settings: Settings): Promise<A> => {
  const domains = answer.tasks.flatMap((task) => task.domains);
  return withLaterImports(answer, await presentCounts(settings, domains));
};

/** The note for a model of `spec.train`, which has a card in place of an answer. */
export const modelImportNotes = async (proof: TaskProof, settings: Settings): Promise<Note[]> => {
  const [first] = recordsOfRounds(proof);
  if (!first?.plan) return [IMPORTS_UNKNOWN];
  const counts = await presentCounts(settings, [first.plan.domain]);
  const { imported, unknown } = laterImports({ importCounts: importCountsOf(first) }, counts);
  if (imported.length > 0) return [outdatedNote((proof.training?.parent ?? proof.task).metadata.name, imported)];
  return unknown.length > 0 ? [IMPORTS_UNKNOWN] : [];
};
