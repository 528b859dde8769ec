/** The parts of a mapping that a user gives. They replace what would be guessed. */
import type { Mapping } from '@scs/protocol/resources';
import { escapeForYaml } from '@scs/runtime/escapes';

export type MappingPreset = Partial<Mapping>;
export type MappedAttribute = Mapping['attributes'][number];
/** The settings that a mapping needs for one column. They are empty for the usual spelling. */
export type Spelling = Partial<Omit<MappedAttribute, 'attribute' | 'column'>>;

const LISTS = ['accept', 'clampOutside', 'dropOutside'] as const;

/** The later settings win. Conditions, lists of names and the entries of different attributes add up. */
export const mergedSettings = (earlier: MappingPreset, later: MappingPreset): MappingPreset => {
  const attributes = [earlier, later].flatMap((settings) => settings.attributes ?? []);
  const computed = [earlier, later].flatMap((settings) => settings.computed ?? []);
  return {
    ...earlier,
    ...later,
    ...(earlier.csv && { csv: { ...earlier.csv, ...later.csv } }),
    ...Object.fromEntries(
      LISTS.flatMap((list) => (earlier[list] ? [[list, [...earlier[list], ...(later[list] ?? [])]]] : [])),
    ),
    ...(earlier.where && { where: [...earlier.where, ...(later.where ?? [])] }),
    ...(earlier.computed && { computed: [...new Map(computed.map((one) => [one.column, one])).values()] }),
    ...(earlier.attributes && { attributes: [...new Map(attributes.map((one) => [one.attribute, one])).values()] }),
  };
};

/** Writes a setting for one column, as `--mapping` takes it. */
export const settingText = (attribute: string, column: string, spelling: Spelling): string =>
  `attributes: ${toYamlFlow([{ attribute, column, ...spelling }])}`;

export const toYamlFlow = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(toYamlFlow).join(', ')}]`;
  if (typeof value === 'object' && value !== null)
    return `{ ${Object.entries(value)
      .map(([key, item]) => `${key}: ${toYamlFlow(item)}`)
      .join(', ')} }`;
  const needsNoQuotes =
    typeof value === 'string' && /^[a-z][\w.-]*$/i.test(value) && !/^(y|n|yes|no|on|off|true|false|null)$/i.test(value);
  return needsNoQuotes ? value : escapeForYaml(JSON.stringify(value));
};
