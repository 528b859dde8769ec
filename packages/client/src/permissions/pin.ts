/** Records with which tables an owner's planner has read the texts of an approval. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { cataloguePin, type CataloguePin } from '@scs/protocol/rules';
import { findAll, type Postgres } from '@scs/planner/postgres';

export interface PlannedText {
  readonly sql: string;
  readonly sqlPlan: string;
}

/** A name without its schema counts for each table that it could mean. */
export const pinOf = (texts: readonly PlannedText[], catalogue: Catalogue, postgres: Postgres): CataloguePin => {
  const written = texts
    .flatMap(({ sql }) => findAll('RangeVar', postgres.parse(sql)))
    .map(({ schemaname = 'public', relname }) =>
      schemaname === 'public' ? `.${relname}` : `.${schemaname}.${relname}`,
    );
  const named = catalogue.domains
    .map(({ name }) => name)
    .filter((name) => written.some((end) => `.${name}`.endsWith(end)));
  const sqlPlans = texts.map(({ sqlPlan }) => sqlPlan);
  return cataloguePin(catalogue, sqlPlans, named);
};
