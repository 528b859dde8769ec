/**
 * Turns each aggregate across people into a measure: the sums that get noise, and a statistic of
 * those sums. For example, stddev(x) needs a count, the sum of x and the sum of its squares.
 *
 * A sum's `maxNorm` is the most that one person is known to add. A value with a declared range may
 * be centred, which subtracts the range's middle to lower that bound (private-sums.ts).
 * `report.matching` is set in a join across Vaults.
 */
import type { FuncCall, Node } from 'libpg-query';
import { msg, noteOf } from '@scs/protocol/core';
import { MAX_EDGES, MAX_LIST_LENGTH, type Contribution, type Expression } from '@scs/protocol/sql';
import type { Statistic } from '../formats/presentation.ts';
import { as, functionName, lastName } from '../postgres/syntax-tree.ts';
import type { Measure, PrivateSum } from '../model.ts';
import {
  aggregateInput,
  argumentCount,
  meanType,
  numberInput,
  sumType,
  type AggregateInput,
} from '../lower/per-person-aggregates.ts';
import { isDeclaredRange, type Factor } from '../algebra/declared-ranges.ts';
import { binnedCall, binnedEdges } from './binned.ts';
import { percentileGrid } from './percentile-grid.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { MAX_JOINED_PLACES, placesIn } from '../algebra/places.ts';
import { isPerPerson } from '../algebra/relation.ts';
import { translate, type Scope } from '../bind/scope.ts';
import { pointsOf, toExactConstant, type ValueSet } from '../algebra/value-set.ts';
import {
  and,
  call,
  constant,
  constantIn,
  decimalText,
  filterField,
  integer,
  isInterval,
  isNotNull,
  isNumber,
  not,
  TRUE,
  withOrigin,
  type Value,
} from '../algebra/value.ts';
import { inDays } from '../lower/timestamps.ts';
import { isShare, labelText, PrivateSums } from './private-sums.ts';
import { meetsFault } from '../known-faults.ts';

const SPREADS: Readonly<Record<string, Statistic>> = {
  stddev: { kind: 'deviation', sample: true },
  stddev_samp: { kind: 'deviation', sample: true },
  stddev_pop: { kind: 'deviation', sample: false },
  variance: { kind: 'variance', sample: true },
  var_samp: { kind: 'variance', sample: true },
  var_pop: { kind: 'variance', sample: false },
};
const OF_TWO: Readonly<Record<string, Statistic>> = {
  covar_samp: { kind: 'covariance', sample: true },
  covar_pop: { kind: 'covariance', sample: false },
  corr: { kind: 'correlation' },
  regr_slope: { kind: 'slope' },
  regr_intercept: { kind: 'intercept' },
};
/** Under protocol version 10 a Vault's integers saturate at 10^12, so a larger value keeps fewer places. */
const MAX_FINELY_ROUNDED = 1000;
const ROUNDED_PLACES = 4;
const OF_SAMPLES = ['sample_avg', 'sample_median'];
const ALTERNATIVES: readonly (readonly [RegExp, string])[] = [
  [
    /^(min|max)$/,
    "is one person's value. Write percentile_cont(0.99) WITHIN GROUP (ORDER BY x), or 0.01 for the low end; for days, count by month",
  ],
  [/^(bool_or|bool_and|every)$/, 'can depend on one person. Write count(*) FILTER (WHERE condition)'],
  [/^mode$/, 'has no noised form. GROUP BY the column, and add ORDER BY count(*) DESC LIMIT 1'],
  [/_agg$|^any_value$/, 'would show rows. GROUP BY the column in a subquery, and aggregate its result'],
];

/** A mean or a percentile lies among its values, and a sum has their sign. */
const possibleValues = (name: string, { low, high }: ValueSet): Pick<Measure, 'possible'> => {
  if (!(low <= high)) return {};
  if (name === 'sum') return { possible: { low: low < 0 ? -Infinity : 0, high: high > 0 ? Infinity : 0 } };
  if (!SPREADS[name]) return { possible: { low, high } };
  // A sample of the two ends has the largest variance.
  const variance = (high - low) ** 2 / (name.endsWith('_pop') ? 4 : 2);
  return { possible: { low: 0, high: SPREADS[name].kind === 'variance' ? variance : Math.sqrt(variance) } };
};

/** Throws Refusal unless the call has a noised form, and the arguments and rows that this needs. */
const checkCall = (functionCall: FuncCall, isOncePerGroup: boolean): void => {
  const name = functionName(functionCall);
  if (!['count', 'sum', 'avg', ...OF_SAMPLES].includes(name) && !SPREADS[name] && !OF_TWO[name]) {
    const why =
      ALTERNATIVES.find(([names]) => names.test(name))?.[1] ??
      'has no noised form. Use count, sum, avg, stddev, corr or percentile_cont';
    throw new Refusal('SqlMixesPeople', `Across people, ${name}() ${why}.`, functionCall);
  }
  if (argumentCount(functionCall) !== (OF_TWO[name] ? 2 : 1)) {
    const takes = OF_TWO[name] ? 'two arguments' : 'one argument';
    throw new Refusal('SqlInvalid', `${name}() takes ${takes}.`, functionCall);
  }
  if (OF_SAMPLES.includes(name) && !isOncePerGroup) {
    const message = msg`People are the units of a sample, so ${name}() takes one row of each in a group. Compute each person's value in a subquery with GROUP BY ${SUBJECT}.`;
    throw new Refusal('SqlUnsupported', message, functionCall);
  }
};

/** Collects the measures of one SELECT, which share equal sums. */
export class Measures {
  readonly measures: Measure[] = [];
  /** The calls that give an interval. Their measures count days. */
  readonly ofIntervals = new Set<FuncCall>();
  readonly #sums: PrivateSums;
  readonly #scope: Scope;
  readonly #cells: number;
  readonly #keys: readonly Expression[];

  /** `cells` is the number of groups. `keys` are the GROUP BY keys that every grouping set has. */
  constructor(scope: Scope, cells: number, keys: readonly Expression[]) {
    this.#scope = scope;
    this.#cells = cells;
    this.#keys = keys;
    this.#sums = new PrivateSums(scope);
    // The first sum counts people, for suppression.
    this.#sums.people(TRUE, `count(DISTINCT ${scope.context.report.matching?.identifier.name ?? 'subject'})`);
  }

  get sums(): readonly PrivateSum[] {
    return this.#sums.list;
  }

  /** Whether a person has one row at most for each value of these keys. */
  isOncePerGroup(keys: readonly Expression[]): boolean {
    const { relation, context } = this.#scope;
    return isPerPerson(relation, keys) || (context.report.matching !== undefined && this.#sums.isPerPerson);
  }

  /** Adds the call's measure and its sums, unless equal ones exist. Returns the measure's index. */
  add(functionCall: FuncCall): number {
    const measure = this.#measure(functionCall);
    if (measure.ranges && this.#scope.context.report.matching)
      for (const index of measure.sums.slice(1)) this.#sums.update(index, { limitedBy: measure.sums[0]! });
    // If each row lies in a declared range, a limit on rows bounds the other sums too.
    this.#sums.boundByRows(measure);
    // This records the call's place in the text, to which a later refusal of a sum points.
    for (const index of measure.sums) withOrigin(this.sums[index]!.of, functionCall.location);
    const known = this.measures.findIndex((other) => JSON.stringify(other) === JSON.stringify(measure));
    return known >= 0 ? known : this.measures.push(measure) - 1;
  }

  #measure(functionCall: FuncCall): Measure {
    const name = functionName(functionCall);
    if (name.startsWith('percentile_')) return this.#percentile(functionCall);
    checkCall(functionCall, this.isOncePerGroup(this.#keys));
    const argument = functionCall.args?.[0];
    if (name === 'sample_median') return this.#quantile(functionCall, argument, { fraction: 0.5, sample: true });
    if (OF_TWO[name]) return this.#ofTwo(functionCall, OF_TWO[name]);
    const input = aggregateInput(functionCall, argument, this.#scope);
    if (name === 'count') return this.#countMeasure(functionCall, input);

    const value = this.#number(input, functionCall);
    const text = labelText(argument, this.#scope);
    // A join across Vaults adds only whole numbers, so decimals are scaled up there. The split does that for centred ones.
    const isCentred = name !== 'sum' && this.#sums.rangesOf([value], input.filter).ranges;
    const isScaled = this.#scope.context.report.matching && !isCentred;
    const decimalPlaces = isScaled ? this.#decimalPlacesOf(value, name, text) : undefined;
    const possible = possibleValues(name, this.#sums.valuesWhere(value, input.filter));
    const measure = decimalPlaces
      ? this.#ofScaled(functionCall, value, input.filter, text, 10 ** decimalPlaces)
      : this.#ofOne(functionCall, value, input.filter, text);
    return { ...measure, ...possible };
  }

  #number(input: AggregateInput, functionCall: FuncCall): Value {
    const value = numberInput(input, functionCall);
    if (isInterval(value.type)) this.ofIntervals.add(functionCall);
    return inDays(value);
  }

  #countMeasure(functionCall: FuncCall, { value, isSubject, isPerSubject, filter }: AggregateInput): Measure {
    const argument = labelText(functionCall.args?.[0], this.#scope);
    const label = this.#sums.label(
      'count',
      functionCall.agg_distinct ? `DISTINCT ${argument}` : argument,
      functionCall,
    );
    const measure = (sum: number): Measure => ({
      statistic: { kind: 'count' },
      sums: [sum],
      type: 'bigint',
      // A count of people may share an earlier sum of 0 and 1, which has another unit.
      unit: this.sums[sum]!.of.fn === 'sum' ? 'people' : this.sums[sum]!.unit,
      whole: true,
    });
    if (!functionCall.agg_distinct) return measure(this.#sums.count(value, filter, label));
    if (isSubject) return measure(this.#sums.people(filter, label));
    if (value && isPerSubject) {
      if (!as('RowExpr', functionCall.args?.[0])) this.#warnOfSharedKey(value);
      const of = { fn: 'countDistinct', value: value.expression, ...filterField(filter) } as const;
      return measure(this.#sums.add(of, { label, unit: undefined, scale: 'count', maxNorm: Infinity }));
    }
    const ofValues = value && this.#distinctValues(value, filter, label, functionCall);
    if (ofValues) return ofValues;
    const message = msg`Across people, a distinct count takes ${SUBJECT}, a key, or up to ${MAX_LIST_LENGTH} values that the catalogue or WHERE lists, because rare values stay hidden. Write count(DISTINCT (${SUBJECT}, x)) to count each value once for each person, or GROUP BY x to see the common ones.`;
    throw new Refusal('SqlMixesPeople', message, functionCall);
  }

  /**
   * Warns that a shared key counts once for each person. A Vault rules out sharing only for a
   * table's own key, and for the link to its person.
   */
  #warnOfSharedKey({ source }: Value): void {
    const { tables, warnings, report } = this.#scope.context;
    if (source?.type !== 'key' && !source?.attribute.key) return;
    const person = report.matching?.identifier.name ?? 'subject';
    const { key, links = [] } = tables.find(({ name }) => name === source.attribute.domain) ?? {};
    const checked = [key, links.find(({ owner }) => owner)?.columns];
    if (checked.some((columns) => columns?.join() === source.name)) return;
    warnings.push(
      noteOf(
        'shared-key',
        `${source.name} is a key, so a value that people share counts once for each person. If you mean that, count(DISTINCT (${person}, ${source.name})) says so.`,
        { columns: [source.name] },
      ),
    );
  }

  /**
   * Counts distinct listed values. Each possible value gets a bin. Only its presence matters, so
   * the bound is 1.
   */
  #distinctValues({ expression, source }: Value, filter: Expression, label: string, at: FuncCall): Measure | undefined {
    const set = this.#sums.valuesWhere({ expression }, filter);
    const { type } = set;
    const values = pointsOf(set)?.map((point) => toExactConstant(type, point, at));
    if (!values?.length || type === 'key' || source?.groupable === false) return undefined;
    // A histogram has a limited number of edges, so a long list takes several.
    const parts = [...Map.groupBy(values, (_, i) => Math.floor(i / MAX_EDGES)).values()];
    const sums = parts.map((listed) => {
      const binNumbers = listed.map((_, i) => String(i + 1));
      // True goes to bin 1, and false to bin 0. Other types take their place in the list.
      const bin: Expression =
        type === 'boolean'
          ? call('case', expression, integer(1), not(expression), integer(0), constant('integer', null))
          : {
              op: 'lookup',
              value: expression,
              from: listed,
              to: binNumbers,
              type: 'integer',
              ...(type !== 'text' && { keys: type }),
            };
      const of = { fn: 'histogram', value: bin, edges: binNumbers, ...filterField(filter) } as const;
      return this.#sums.add(of, { label, unit: 'people', scale: 'count', maxNorm: 1 });
    });
    // A histogram has one bin more than edges: bin 0 lies below the first.
    const statistic = { kind: 'distinct', bins: parts.map(({ length }) => length + 1), most: values.length } as const;
    return { statistic, sums, type: 'bigint', unit: undefined, whole: true };
  }

  #percentile(functionCall: FuncCall): Measure {
    const order = as('SortBy', functionCall.agg_order?.[0]);
    const [argument] = functionCall.args ?? [];
    const given = argument && translate(argument, this.#scope);
    const fraction = given && isNumber(given.type) ? Number(constantIn(given.expression) ?? Number.NaN) : Number.NaN;
    if (!order || !functionCall.agg_within_group || !(fraction > 0 && fraction < 1))
      throw new Refusal(
        'SqlUnsupported',
        'Give a fraction above 0 and below 1, or ARRAY[0.25, 0.75], as in percentile_cont(0.5) WITHIN GROUP (ORDER BY x).',
        functionCall,
      );
    const operator = lastName(order.useOp);
    if (operator === '>') meetsFault('ignoredClauses');
    return this.#quantile(functionCall, order.node, {
      fraction: order.sortby_dir === 'SORTBY_DESC' || operator === '>' ? 1 - fraction : fraction,
    });
  }

  #quantile(functionCall: FuncCall, written: Node | undefined, which: { fraction: number; sample?: true }): Measure {
    const binned = binnedCall(written);
    const argument = binned?.args?.[0] ?? written;
    const input = aggregateInput(functionCall, argument, this.#scope);
    const value = this.#number(input, functionCall);
    const set = this.#sums.valuesWhere(value, input.filter);
    const edgesOf = (isFiner: boolean): number[] => {
      const grid = binned ? binnedEdges(binned, set, this.#scope, isFiner) : value.source?.grid;
      return percentileGrid(set, grid, this.#cells, isDeclaredRange(set, this.#scope.relation), isFiner);
    };
    const edges = edgesOf(true);
    const isMarked = edges.join() !== edgesOf(false).join();
    const of: Contribution = {
      fn: 'histogram',
      // Stored approvals hold `x + 0` where the bins get finer toward zero. Add no such mark.
      value: isMarked ? call('add', value.expression, integer(0)) : value.expression,
      edges: edges.slice(1, -1).map(decimalText),
      ...filterField(input.filter),
    };
    const label = this.#sums.label('histogram', labelText(argument, this.#scope), functionCall);
    const maxNorm = this.#sums.isPerPerson ? 1 : Infinity;
    const isDiscrete = functionName(functionCall) === 'percentile_disc';
    return {
      // With `damped`, the estimate discounts bins that hold little but noise.
      statistic: { kind: 'quantile', ...which, edges, whole: set.type === 'integer', damped: true },
      sums: [this.#sums.add(of, { label, unit: 'rows', scale: 'count', maxNorm })],
      type: isDiscrete ? value.type : 'float8',
      unit: value.unit,
      whole: isDiscrete && set.type === 'integer',
      ...possibleValues('percentile', set),
    };
  }

  /**
   * A statistic of two values, such as a correlation. The sums are those of 1, y, x, xy, and then
   * of xx and yy as far as the statistic needs them.
   */
  #ofTwo(functionCall: FuncCall, statistic: Statistic): Measure {
    const inputs = functionCall.args!.map((argument) => aggregateInput(functionCall, argument, this.#scope));
    const values = inputs.map((input) => numberInput(input, functionCall));
    const filter = and(
      ...inputs.map((input) => input.filter),
      ...values.map(({ expression }) => isNotNull(expression)),
    );
    const centring = this.#sums.rangesOf(values, filter);
    const [y, x] = values.map((value, i): Factor => ({
      value,
      text: labelText(functionCall.args![i], this.#scope),
      range: centring.ranges?.[i],
    })) as [Factor, Factor];
    const moment = (...factors: [Factor, Factor?]): number => this.#sums.moment(functionCall, filter, factors);
    const sums = [
      this.#sums.count(undefined, filter, this.#sums.label('count', `${y.text}, ${x.text}`, functionCall)),
      moment(y),
      moment(x),
      moment(y, x),
    ];
    if (statistic.kind !== 'covariance') sums.push(moment(x, x));
    if (statistic.kind === 'correlation') sums.push(moment(y, y));
    return { statistic, sums, type: 'float8', unit: undefined, whole: false, ...centring };
  }

  /** The sums are those of 1, x and xx. Zero and one are their own squares, and need no third. */
  #sampleMean(functionCall: FuncCall, value: Value, filter: Expression, text: string): Measure {
    const set = this.#sums.valuesWhere(value, filter);
    const centring = isShare(set) ? {} : this.#sums.rangesOf([value], filter);
    const factor = { value, text, range: centring.ranges?.[0] };
    const sums = [
      this.#sums.people(
        and(filter, set.nullable ? isNotNull(value.expression) : TRUE),
        this.#sums.label('count', text, functionCall),
      ),
      this.#sums.moment(functionCall, filter, [factor]),
    ];
    if (!isShare(set)) {
      const squares = this.#sums.moment(functionCall, filter, [factor, factor]);
      this.#sums.update(squares, { squaresOf: sums[1]! });
      sums.push(squares);
    }
    return { statistic: { kind: 'sampleMean' }, sums, type: 'numeric', unit: value.unit, whole: false, ...centring };
  }

  /**
   * Like `#ofOne`, for a decimal in a join across Vaults, which adds only whole numbers. With the
   * divisor 100, 9.25 is added up as 925, and the client divides the result again.
   */
  #ofScaled(functionCall: FuncCall, value: Value, filter: Expression, text: string, divisor: number): Measure {
    const expression = call('round', call('multiply', value.expression, integer(divisor)));
    const measure = this.#ofOne(functionCall, { expression, type: value.type }, filter, `${text} * ${divisor}`);
    const { kind } = measure.statistic;
    // Scaling alone would make nearly every range wide.
    if (!this.#sums.hasWideRange(value, filter))
      for (const index of measure.sums) this.#sums.update(index, { hasWideRange: false });
    // The user reads a plain sum's bound, and gives its accuracy, in the value's own unit.
    if (kind === 'sum') this.#sums.update(measure.sums[0]!, { divisor });
    if (kind === 'variance') return { ...measure, divisor: divisor ** 2, whole: false };
    return { ...measure, divisor, unit: value.unit, whole: false };
  }

  /** Undefined if the value has more places than a join can scale, and is not rounded. */
  #decimalPlacesOf({ expression, source }: Value, name: string, text: string): number | undefined {
    const { relation, context } = this.#scope;
    const places = source?.places ?? placesIn(expression, relation);
    if (source?.places !== undefined || places <= MAX_JOINED_PLACES) return places;
    // The squares of a rounded value would saturate, so only sums and means take one, such as a quotient.
    if (name !== 'sum' && name !== 'avg') return undefined;
    const { low, high } = this.#sums.valuesWhere({ expression }, TRUE);
    if (Math.max(-low, high) <= MAX_FINELY_ROUNDED) return MAX_JOINED_PLACES;
    const advice = `Across Vaults, each ${text} is rounded to ${ROUNDED_PLACES} decimal places. If it is that small, divide after ${name}().`;
    context.warnings.push(noteOf('join-limit', advice));
    return ROUNDED_PLACES;
  }

  /** A sum, a mean or a spread of one value. */
  #ofOne(functionCall: FuncCall, value: Value, filter: Expression, text: string): Measure {
    const name = functionName(functionCall);
    if (name === 'sample_avg') return this.#sampleMean(functionCall, value, filter, text);
    const { type, unit } = value;
    const isPlain = name === 'sum' || (name === 'avg' && isShare(this.#sums.valuesWhere(value, filter)));
    const centring = isPlain ? {} : this.#sums.rangesOf([value], filter);
    const factor = { value, text, range: centring.ranges?.[0] };
    const total = this.#sums.moment(functionCall, filter, [factor]);
    if (name === 'sum')
      return {
        statistic: { kind: 'sum' },
        sums: [total],
        type: sumType(type),
        unit,
        whole: ['integer', 'count'].includes(this.sums[total]!.scale),
      };
    const sums = [this.#sums.count(value, filter, this.#sums.label('count', text, functionCall)), total];
    const statistic = SPREADS[name] ?? { kind: 'mean' };
    if (statistic.kind !== 'mean') sums.push(this.#sums.moment(functionCall, filter, [factor, factor]));
    return {
      statistic,
      sums,
      type: meanType(type),
      unit: statistic.kind === 'variance' ? undefined : unit,
      whole: false,
      ...centring,
    };
  }
}
