/** Sorts the options of a long help under headings. A name has the same heading everywhere. */

const HEADINGS: Readonly<Record<string, readonly string[]>> = {
  'Budget and precision': ['within', 'questions', 'budget', 'epsilon', 'bound', 'minimum', 'usage', 'fresh'],
  'Checks that spend nothing': ['explain', 'expect', 'check', 'dry-run'],
  'A trial on this machine': ['data', 'policy', 'runs'],
  'Reading files': ['subject', 'identifier', 'mapping', 'format', 'encoding', 'sheet', 'time-zone'],
  'Vaults and price': ['vaults', 'quorum', 'max-fee'],
  Output: ['output', 'notes', 'out'],
  Chain: ['wallet-secret', 'chain-url', 'contract'],
  'Group and cluster': ['genesis', 'system-namespace', 'namespace', 'context', 'kubeconfig'],
};

/** A help with at most so many options needs no headings. */
const MAX_UNGROUPED = 12;

interface Group<Entry> {
  readonly heading?: string;
  readonly members: readonly Entry[];
}

/** The command's own options come first, with any that would stand alone under a heading. */
export const groupedOptions = <Entry extends readonly [string, unknown]>(options: readonly Entry[]): Group<Entry>[] => {
  if (options.length <= MAX_UNGROUPED) return [{ members: options }];
  const groups = Object.entries(HEADINGS)
    .map(([heading, names]) => ({ heading, members: options.filter(([name]) => names.includes(name)) }))
    .filter(({ members }) => members.length > 1);
  const ungrouped = options.filter((entry) => !groups.some(({ members }) => members.includes(entry)));
  return [{ heading: 'Options', members: ungrouped }, ...groups];
};
