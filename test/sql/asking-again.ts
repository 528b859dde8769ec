/** Asks one statement several times, for the tests and the benchmark of "Asking again" in docs/design/intervals.md. */
import type { AskOptions } from '@scs/client';
import { ask } from '@scs/client/internal/sql/asking/ask.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { aSqlCatalogue } from '@scs/planner/internal/testing/catalogue.ts';
import { remembered } from '@scs/protocol/core';
import { productionPolicy, type LocalGroup } from '@scs/trial';
import { compared } from './coverage.ts';
import { groupOf } from './purchases.ts';
import { Submitter, type Records } from './spending.ts';

const SIZE_BAND = 2;
const postgres = await loadPostgres();
const reportOf = remembered((text: string) => planReport({ text, name: 'question' }, aSqlCatalogue(), postgres));

/** Three large Vaults under the policy `production`. */
export class Shop {
  readonly group: LocalGroup;
  readonly truthOf = remembered(async (text: string) => this.group.truth(reportOf(text), postgres));

  constructor(records: Records) {
    this.group = groupOf(aSqlCatalogue(), records, productionPolicy().privacy.minimumResultCardinality);
  }

  /** A submitter whose Vaults state their import counts. By default she has no earlier Tasks. */
  analyst(seed: string, submitter = new Submitter(productionPolicy(), SIZE_BAND)) {
    submitter.imports ??= 1;
    const vaults = this.group.runner({ seed, noise: 'normal' });
    const quote = (text: string, options: AskOptions = {}) => submitter.quote(reportOf(text), options, vaults);
    /** `afterQuote` runs before the first Task. `paid` is in percent of the budget. Throws ScsError. */
    const asks = async (text: string, options: AskOptions = {}, afterQuote?: () => void) => {
      const quoted = await quote(text, options);
      afterQuote?.();
      const before = submitter.spent;
      const answer = await ask(quoted.preparation, quoted.runner, postgres);
      const truths = await this.truthOf(text);
      const numbers = answer.statements.flatMap(({ result }, i) => compared(result, truths[i]!));
      return { answer, numbers, quoted, paid: (100 * (submitter.spent - before)) / quoted.quoteContext.epochRho };
    };
    return { submitter, quote, asks };
  }
}
