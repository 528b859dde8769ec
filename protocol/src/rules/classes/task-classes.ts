/**
 * The table of task classes (rule T1). A new class gets a file in this folder and a row here.
 * Masters, Vaults and the plugin all validate, resolve and price tasks through this table.
 *
 * A section is a top-level field of a Task's spec that belongs to one class, such as `spec.query`.
 */
import type { Catalogue } from '../../catalogue/catalogue.ts';
import { ownIn, type OwnAttributesOf } from '../../catalogue/own-attributes.ts';
import type { Policy, TaskClass } from '../../governance/policy.ts';
import { trainingOf } from '../../plan/compute-plan.ts';
import type { TaskSpec } from '../../resources/task.ts';
import type { PricedPlan } from '../admission/fees.ts';
import { refused, type Resolved } from '../resolution/outcome.ts';
import { semanticsOf, type Resolution } from '../resolution/semantics.ts';
import { computeClass } from './compute.ts';
import { queryClass } from './query.ts';
import type { TaskClassRules, TaskDescription } from './task-class.ts';
import { trainClass } from './train.ts';

const classes = {
  // Nobody submits a Task of this class. Vaults report it in batches (`execution/parse-batch.ts`).
  parse: undefined,
  query: queryClass,
  compute: computeClass,
  train: trainClass,
} as const satisfies Record<TaskClass, TaskClassRules | undefined>;

export const rulesOfClass = (name: TaskClass): TaskClassRules | undefined => classes[name];

/** A plan does not store its class, but its program determines it. */
export const rulesOfPlan = ({ compute }: PricedPlan): TaskClassRules => {
  if (!compute) return classes.query;
  return compute.round || trainingOf(compute) ? classes.train : classes.compute;
};

export const isServed = (name: TaskClass): boolean => classes[name] !== undefined;

/** Returns the name of the spec's section that takes its people from `spec.sql`, if it has one. */
export const rowsSectionOf = (spec: TaskSpec): keyof TaskSpec | undefined =>
  Object.values(classes)
    .flatMap((rules) => rules?.rowsSection ?? [])
    .find((section) => spec[section] !== undefined);

/** Checks that the spec has a section of its own class and none of another. */
export const sectionProblem = (spec: TaskSpec): string | undefined => {
  const overRows = rowsSectionOf(spec);
  // A section that takes its people from SQL borrows these fields from the class `query`.
  const borrowed: readonly (keyof TaskSpec)[] = overRows && spec.class !== 'query' ? ['sql', 'sqlPlan'] : [];
  for (const [name, rules] of Object.entries(classes)) {
    if (!rules) continue;
    // A class with a `rowsSection` has alternative sections, such as `train` and `fit`.
    const [given, second] = rules.sections.filter(
      (section) => spec[section] !== undefined && !borrowed.includes(section),
    );
    if (name === spec.class && given === undefined) return `class ${name} needs spec.${name}`;
    if (name !== spec.class && given !== undefined) return `spec.${given} is for tasks of class ${name}`;
    if (rules.rowsSection && second) return `a task has spec.${given} or spec.${second}, not both`;
  }
  return borrowed.some((section) => spec[section] === undefined)
    ? `spec.${overRows} needs spec.sql and spec.sqlPlan; kubectl symphony submit and sign fill in the plan`
    : undefined;
};

export const describeTask = (spec: TaskSpec): TaskDescription =>
  rulesOfClass(spec.class)?.describe(spec) ?? { kind: spec.class, where: [] };

/**
 * Builds the plan of a spec that has passed `specProblem` (rule S6). `epoch` is the epoch of
 * admission, and `own` returns the Vaults' own attributes.
 */
export const resolveTerms = (
  spec: TaskSpec,
  catalogue: Catalogue,
  policy: Policy,
  epoch: number,
  own: OwnAttributesOf = ownIn(catalogue),
): Resolved<Resolution> => {
  const rules = rulesOfClass(spec.class);
  if (!rules) return refused({ code: 'ClassNotSupported', class: spec.class });
  const problem = sectionProblem(spec);
  if (problem !== undefined) return refused({ code: 'SpecInvalid', problem });
  return rules.resolve(spec, semanticsOf(catalogue, epoch, own), policy);
};
