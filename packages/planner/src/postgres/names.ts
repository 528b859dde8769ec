/** Writes a column's or a table's name as SQL needs it. The package loads on first use. */
export const nameQuoter = async (): Promise<(name: string) => string> => {
  const { QuoteUtils } = await import('pgsql-deparser');
  return (name) => QuoteUtils.quoteDottedName(name.split('.'));
};
