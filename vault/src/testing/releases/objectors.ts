/**
 * For tests: a grant of `--grant` does not hold while the person objects to another usage (rule C4).
 * The releases that wrote the fixtures still counted such a person, so their answers have her.
 */
import type { Usage } from '@scs/protocol/governance';
import type { VaultSummary } from '@scs/protocol/rules';
import type { SubjectConsents } from '../../store/subjects/subject-view.ts';
import type { VaultStore } from '../../store/vault-store.ts';

/** Each entry is a grant of `--grant` that does not hold. `month` is when the owner stated it. */
export type Objectors = readonly { readonly subject: string; readonly usage: Usage; readonly month: string }[];

export interface Shown {
  readonly subjects: Readonly<Record<string, SubjectConsents>>;
  readonly summary: VaultSummary;
}

/** Takes these grants out of each person's present state and the owners' counts. Her history keeps them. */
export const withoutObjectors = (shown: Shown, objectors: Objectors): Shown => {
  const subjects = { ...shown.subjects };
  let counts = shown.summary.consents;
  for (const { subject, usage, month } of objectors) {
    const view = subjects[subject]!;
    const objected = { usage, granted: false, reason: 'objected' } as const;
    subjects[subject] = { ...view, consents: view.consents.map((row) => (row.usage === usage ? objected : row)) };
    counts = counts.map((row) =>
      row.usage === usage && row.month === month ? { ...row, granted: row.granted - 1 } : row,
    );
  }
  return { ...shown, subjects, summary: { ...shown.summary, consents: counts } };
};

/** Each person grants the usage herself, so a Task reads the same people as in the release. */
export const letObjectorsGrant = async (store: VaultStore, objectors: Objectors): Promise<void> => {
  for (const { subject, usage } of objectors)
    await store.consent({ subject, usage, state: 'granted', time: Date.now() });
};
