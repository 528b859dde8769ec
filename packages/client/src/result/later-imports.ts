/** Tells the reader of a stored answer whether its Vaults have imported records since. */
import { distinctNotes, noteOf } from '@scs/protocol/core';
import { tryCluster } from '../genesis/optional-cluster.ts';
import type { KubeAccess } from '../kube/client.ts';
import type { Settings } from '../settings.ts';
import { importedWarning, laterImports } from '../sql/asking/stored/validity.ts';
import type { PrintableAnswer } from '../sql/output/printable-answer.ts';
import type { ImportCount } from './facts.ts';

type Answer = Pick<PrintableAnswer, 'warnings' | 'tasks'>;

export const withLaterImports = <A extends Answer>(answer: A, later: readonly ImportCount[]): A => {
  const judged = answer.tasks.map((task) => ({ task, ...laterImports(task, later) }));
  const outdated = judged
    .filter(({ imported }) => imported.length > 0)
    .map(({ task, imported }) => noteOf('outdated-result', importedWarning(task.task, imported), { sites: imported }));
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
export const withPresentImports = async <A extends Answer>(answer: A, settings: Settings): Promise<A> => {
  const domains = answer.tasks.flatMap((task) => task.domains);
  return withLaterImports(answer, (await tryCluster(settings, (kube) => readImportCounts(kube, domains))) ?? []);
};
