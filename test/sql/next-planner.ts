/**
 * Loaded by `--import`, this makes two edits in the source, as a better plan would: it adds a planner's row, and a
 * change that asks `plansWith`. Under that planner, each sum but a grouping's first gets a filter that always holds.
 */
import { registerHooks } from 'node:module';

const ALWAYS = { op: 'lt', args: ['1', '2'].map((value) => ({ op: 'constant', type: 'integer', value })) };

const EDITS = [
  {
    file: '/planner/src/version.ts',
    after: /const ROWS = \[(?=\s+\{\s*number: (\d+))/,
    added: "{ number: $1 + 1, changes: ['madeUp'] },",
  },
  {
    file: '/planner/src/split/private-sums.ts',
    after: /add\(of: Contribution, .*\{/,
    imports: "import { plansWith as plansWithMadeUp } from '../version.ts';",
    added: `if (plansWithMadeUp(this.#scope.context, 'madeUp') && this.list.length > 0)
      of = { ...of, filter: { op: 'and', args: [of.filter ?? ${JSON.stringify(ALWAYS)}, ${JSON.stringify(ALWAYS)}] } };`,
  },
];

registerHooks({
  load: (url, context, nextLoad) => {
    const loaded = nextLoad(url, context);
    const edit = EDITS.find(({ file }) => new URL(url).pathname.endsWith(file));
    if (!edit) return loaded;
    const source = typeof loaded.source === 'string' ? loaded.source : new TextDecoder().decode(loaded.source);
    if (!edit.after.test(source)) throw new Error(`${url} lacks ${edit.after}.`);
    return { ...loaded, source: (edit.imports ?? '') + source.replace(edit.after, `$& ${edit.added}`) };
  },
});
