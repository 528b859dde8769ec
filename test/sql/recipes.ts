/** The statements of a page of recipes. */
import { readFileSync } from 'node:fs';

export const recipes = (page = 'sql-recipes.md'): { title: string; sql: string }[] =>
  [
    ...readFileSync(new URL(`../../docs/guides/${page}`, import.meta.url), 'utf8').matchAll(
      /^## (.+)\n[^]*?```sql\n([^]+?)```/gm,
    ),
  ].map(([, title, sql]) => ({
    title: title!,
    sql: sql!,
  }));
