/**
 * Parses the expression of a computed column with DuckDB's parser. The schema below is an
 * allow-list: a tree with any other node, such as a subquery or a window, is refused.
 */
import * as z from 'zod';
import type { Mapping } from '@scs/protocol/resources';
import { foldColumnName } from '../../column-names.ts';
import { ImportError } from '../../import-error.ts';
import type { Sql } from '../database/sql.ts';

export type ComputedColumn = NonNullable<Mapping['computed']>[number];
/** An operator is a call of its lower-case name, such as compare_equal or case. */
export type Expression =
  | { readonly node: 'column'; readonly name: string }
  | { readonly node: 'constant'; readonly type: string; readonly text: string | undefined }
  | { readonly node: 'cast'; readonly type: string; readonly isLenient: boolean; readonly of: Expression }
  | { readonly node: 'call'; readonly name: string; readonly args: readonly Expression[] };

export const invalidExpression = ({ column }: ComputedColumn, why: string): ImportError =>
  new ImportError('MappingInvalid', `computed column ${column}: ${why}`);

const call = (name: string, args: readonly Expression[]): Expression => ({
  node: 'call',
  name: name.toLowerCase(),
  args,
});

const digits = z.string().regex(/^\d+$/);
const Type = z.object({
  id: z.enum(
    'NULL BOOLEAN SMALLINT INTEGER BIGINT DECIMAL FLOAT DOUBLE VARCHAR DATE TIME TIMESTAMP INTERVAL'.split(' '),
  ),
  type_info: z.object({ width: digits, scale: digits }).nullable(),
});
const typeName = ({ id, type_info: size }: z.infer<typeof Type>): string =>
  size ? `${id}(${size.width},${size.scale})` : id;

const withPoint = (unscaled: string, scale: number): string => `${unscaled.slice(0, -scale)}.${unscaled.slice(-scale)}`;
/** DuckDB gives a decimal as its digits and a scale. The digits 5 with scale 2 become "0.05". */
const Constant = z.object({ type: Type, value: z.string().optional() }).transform(({ type, value }): Expression => {
  const scale = Number(type.type_info?.scale ?? 0);
  const text =
    scale > 0 ? value?.replace(/\d+/, (unscaled) => withPoint(unscaled.padStart(scale + 1, '0'), scale)) : value;
  return { node: 'constant', type: typeName(type), text };
});

const nodeOf = <S extends z.ZodRawShape>(name: string, shape: S) => z.object({ class: z.literal(name) }).extend(shape);
const none = z.tuple([]);
const Tree: z.ZodType<Expression> = z.lazy(() =>
  z.discriminatedUnion('class', [
    nodeOf('CONSTANT', { value: Constant }).transform(({ value }) => value),
    nodeOf('COLUMN_REF', { column_names: z.array(z.string()) }).transform((node): Expression => ({
      node: 'column',
      name: node.column_names.join('.'),
    })),
    nodeOf('CAST', { child: Tree, cast_type: Type, try_cast: z.boolean() }).transform((node): Expression => ({
      node: 'cast',
      type: typeName(node.cast_type),
      isLenient: node.try_cast,
      of: node.child,
    })),
    nodeOf('COMPARISON', { type: z.string(), left: Tree, right: Tree }).transform((node) =>
      call(node.type, [node.left, node.right]),
    ),
    nodeOf('BETWEEN', { input: Tree, lower: Tree, upper: Tree }).transform((node) =>
      call('between', [node.input, node.lower, node.upper]),
    ),
    nodeOf('CASE', { case_checks: z.array(z.object({ when_expr: Tree, then_expr: Tree })), else_expr: Tree }).transform(
      (node) => call('case', [...node.case_checks.flatMap((one) => [one.when_expr, one.then_expr]), node.else_expr]),
    ),
    z
      .object({ class: z.enum(['OPERATOR', 'CONJUNCTION']), type: z.string(), children: z.array(Tree) })
      .transform((node) => call(node.type, node.children)),
    nodeOf('FUNCTION', {
      function_name: z.string(),
      schema: z.enum(['', 'main']),
      children: z.array(Tree),
      filter: z.null(),
      distinct: z.literal(false),
      order_bys: z.object({ orders: none }),
    }).transform((node) => call(node.function_name, node.children)),
  ]),
);
const Select = z.object({
  select_list: z.tuple([Tree]),
  from_table: z.object({ type: z.literal('EMPTY') }),
  modifiers: none,
  group_expressions: none,
  where_clause: z.null(),
  having: z.null(),
  qualify: z.null(),
  sample: z.null(),
});
const Parsed = z.object({ statements: z.tuple([z.object({ node: Select })]) });
const Failure = z.object({ error_message: z.string() });

/** A double would lose the last digits of a long constant. */
const numbersAsText = (_: string, value: unknown, context?: { readonly source?: string }): unknown =>
  typeof value === 'number' ? context?.source : value;

/** The deepest nesting of DuckDB's JSON tree. Each nested function call adds two levels. */
const MAX_DEPTH = 120;
const isDeeper = (tree: unknown, levels: number): boolean =>
  typeof tree === 'object' &&
  tree !== null &&
  (levels === 0 || Object.values(tree).some((part) => isDeeper(part, levels - 1)));

const ONLY_OWN_ROW =
  "write one expression over the row's own columns, without subqueries, windows, aggregates or parameters";
const ONLY_PLAIN_TYPES = 'cast only to text, integer, bigint, numeric, double, boolean, date, time or timestamp';

/**
 * Parses an expression into a tree. The text is only parsed, and never runs. Throws ImportError
 * MappingInvalid.
 */
export const parseExpression = async (sql: Sql, computed: ComputedColumn): Promise<Expression> => {
  const [json] = await sql.texts('SELECT json_serialize_sql($text::VARCHAR)', { text: `SELECT ${computed.sql}` });
  const tree: unknown = JSON.parse(json!, numbersAsText);
  if (isDeeper(tree, MAX_DEPTH)) throw invalidExpression(computed, 'it is nested too deeply');
  const { data, error } = Parsed.safeParse(tree);
  if (data) return data.statements[0].node.select_list[0];
  const advice = error.issues.some(({ path }) => path.includes('cast_type')) ? ONLY_PLAIN_TYPES : ONLY_OWN_ROW;
  throw invalidExpression(computed, Failure.safeParse(tree).data?.error_message ?? advice);
};

export const columnsRead = (expression: Expression): string[] => {
  if (expression.node === 'column') return [expression.name];
  if (expression.node === 'cast') return columnsRead(expression.of);
  return expression.node === 'call' ? [...new Set(expression.args.flatMap(columnsRead))] : [];
};

/** Returns the names of all columns that the expressions read. Throws as `parseExpression`. */
export const inputsOfComputed = async (sql: Sql, computed: readonly ComputedColumn[] = []): Promise<string[]> => {
  const names: string[] = [];
  for (const one of computed) names.push(...columnsRead(await parseExpression(sql, one)));
  return names;
};

/** Expressions that differ only in spaces, comments and the case of names have the same form. */
export const normalForm = (expression: Expression): string =>
  JSON.stringify(expression, (key, value: unknown) => (key === 'name' ? foldColumnName(String(value)) : value));
