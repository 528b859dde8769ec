/** The statements of the manual's page of recipes. */
import { readFileSync } from 'node:fs';

interface Recipe {
  readonly title: string;
  readonly sql: string;
}

export const allRecipes = (): Recipe[] => {
  const page = readFileSync(new URL('../../docs/guides/sql-recipes.md', import.meta.url), 'utf8');
  return [...page.matchAll(/^## (.+)\n[^]*?```sql\n([^]+?)```/gm)].map(([, title = '', sql = '']) => ({ title, sql }));
};

/** The numbered recipes, which fit into one report and have baselines in the benchmarks. */
export const recipes = (): Recipe[] => allRecipes().filter(({ title }) => /^\d/.test(title));
