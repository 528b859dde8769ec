/** A table with free text, and groups of Vaults that hold given rows of it. */
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { withTableFile } from '@scs/client/tables';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { LocalGroup, type LocalVault } from '@scs/trial';

export const DIAGNOSIS = 'study.diagnosis';
export const MEMBER = 'study.member';

export const catalogue = withTableFile(
  `table: ${DIAGNOSIS}
columns:
  code: text
  cause: text
  ward: [east, west]
  seen: date
  cost: integer
  email: { identifier: email, joins: [${MEMBER}] }
---
table: ${MEMBER}
columns:
  plan: [basic, full]
  email: { identifier: email }
`,
  'tables.yaml',
  'CatalogueInvalid',
);

export type Row = { readonly subject: string } & Readonly<Record<string, string | number | null | undefined>>;

export const snapshotOf = (rows: readonly Row[], table = DIAGNOSIS): Promise<TestSnapshot> =>
  snapshotOfRows(
    catalogue,
    rows.map(({ subject, ...columns }) => ({
      subject,
      [catalogue.canonicalAttributes.find(({ type }) => type === 'identifier')!.name]: subject,
      ...Object.fromEntries(Object.entries(columns).map(([name, value]) => [`${table}.${name}`, value])),
    })),
  );

/** Three Vaults add their noise, and the first has all diagnoses. A cell needs 30 people. */
export const groupOf = (snapshot: NonNullable<LocalVault['snapshot']>, others: readonly LocalVault[] = []) =>
  new LocalGroup({
    catalogue,
    policy: { ...aPolicy(), privacy: { ...aPolicy().privacy, minimumResultCardinality: 10 } },
    vaults: [
      { vault: 'alder/main', domain: DIAGNOSIS, snapshot },
      ...(others.length > 0 ? others : ['birch/main', 'cedar/main'].map((vault) => ({ vault, domain: DIAGNOSIS }))),
    ],
  });
