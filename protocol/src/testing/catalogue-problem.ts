import { catalogueFaults } from '../catalogue/catalogue-problem.ts';
import type { Catalogue } from '../catalogue/catalogue.ts';

/** Returns the first problem as a sentence, or undefined if the catalogue is valid. */
export const catalogueProblem = (catalogue: Catalogue): string | undefined =>
  catalogueFaults(catalogue).next().value?.message;
