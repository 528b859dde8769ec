/** Turns the changelog's rows that apply to an installation into findings. Each release replaces this folder's rows. */
import type { V1Pod } from '@kubernetes/client-node';
import type { HealthStatus } from '@scs/console/api';

/** Each key is a row's anchor in the changelog. Its function says why the row applies, or gives false. */
export type Rows<Facts> = Readonly<Record<string, (facts: Facts) => string | false>>;

const FIRST_WITHOUT_STEPS = 11;

/** `version` is the chart's, such as 0.10.0. */
export const awaitsUpgrade = (version = ''): boolean => Number(/^0\.(\d+)\./.exec(version)?.[1]) < FIRST_WITHOUT_STEPS;

export const withRow = (message: string, anchor: string): string => `${message} See CHANGELOG.md#${anchor}`;

/** They are notes, because the installation is healthy under its present release. */
export const findingsOf = <Facts>(rows: Rows<Facts>, facts: Facts, name = 'upgrade'): HealthStatus[] =>
  Object.entries(rows).flatMap(([anchor, says]): HealthStatus[] => {
    const message = says(facts);
    return message === false ? [] : [{ name, mood: 'waiting', message: withRow(message, anchor) }];
  });

/** Puts the names after `message`, or gives false if there is none. */
export const naming = (message: string, names: readonly (string | undefined)[]): string | false =>
  names.length > 0 && `${message}: ${[...new Set(names)].join(', ')}.`;

export const podsOf = (pods: readonly V1Pod[], program: string): V1Pod[] =>
  pods.filter(({ metadata }) => metadata?.labels?.['app.kubernetes.io/name'] === program);

/** Has an entry for each of the program's pods that sets the variable. Helm's values are in a Secret, but show here. */
export const variableOf = (pods: readonly V1Pod[], program: string, variable: string): string[] =>
  podsOf(pods, program).flatMap(
    ({ spec }) => spec?.containers[0]?.env?.find(({ name }) => name === variable)?.value ?? [],
  );
