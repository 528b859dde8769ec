/**
 * The flat form, in which plans are stored, sent and hashed (docs/design/plans.md, "Kinds of plan"). It has no `kind`,
 * and every plan has the fields of a query. Digests cover these bytes, and the frozen rules read and write them.
 */
import { isCanonicallyEqual } from '../../core/encoding/canonical.ts';

type Fields = Readonly<Record<string, unknown>>;

const ONE_COUNT = { count: 'subjects', group: { cells: [{ label: 'all' }] }, cellsPerSubject: 1 };
const WITHOUT_CONDITIONS = { ...ONE_COUNT, where: [] };

/** The constant fields that the flat form adds to a plan of each kind. */
const constants = {
  query: { count: 'subjects' },
  compute: ONE_COUNT,
  report: WITHOUT_CONDITIONS,
  join: WITHOUT_CONDITIONS,
  rows: WITHOUT_CONDITIONS,
} satisfies Record<string, Fields>;
type Kind = keyof typeof constants;

const kindOf = (flat: Fields): Kind => {
  if (!('sql' in flat)) return 'compute' in flat ? 'compute' : 'query';
  if ('join' in flat) return 'join';
  return 'compute' in flat ? 'rows' : 'report';
};

export const flattenPlan = ({ kind, ...fields }: { readonly kind: Kind }): Fields => ({
  ...constants[kind],
  ...fields,
});

/**
 * Inverts `flattenPlan`, and validates nothing. A field that the kind can't have stays in the plan, as do the
 * conditions of a report. If it were dropped, a Vault would take a forged plan for the one that it has resolved.
 */
export const unflattenPlan = (flat: Fields): { readonly kind: Kind } => {
  const kind = kindOf(flat);
  const added: Fields = constants[kind];
  const isAdded = ([name, value]: [string, unknown]): boolean =>
    Object.hasOwn(added, name) && isCanonicallyEqual(value, added[name]);
  return { ...Object.fromEntries(Object.entries(flat).filter((field) => !isAdded(field))), kind };
};
