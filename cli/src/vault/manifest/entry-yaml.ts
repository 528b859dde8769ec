/** Prints an entry of `spec.approvals`, indented for its place in a manifest. */
import { stringify } from 'yaml';
import type { ApprovalEntry } from '@scs/protocol/resources';

/**
 * A review would not show these characters. kubectl also ends a line at some of them, so a
 * submitter's text could leave its block and add fields to the manifest.
 */
const UNSEEN = /(?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\uFFFE\uFFFF]/gu;

const escaped = (character: string): string => `\\U${character.codePointAt(0)!.toString(16).padStart(8, '0')}`;

const fieldYaml = (key: string, value: unknown): string => {
  const plain = stringify({ [key]: value }, { compat: 'yaml-1.1', blockQuote: 'literal', lineWidth: 0 });
  return plain.match(UNSEEN) ? `${key}: ${JSON.stringify(value).replaceAll(UNSEEN, escaped)}\n` : plain;
};

export const entryYaml = ({ name, ...rest }: ApprovalEntry): string => {
  const fields = Object.entries(rest).flatMap(([key, value]) => (value === undefined ? [] : fieldYaml(key, value)));
  const indented = fields.join('').replaceAll(/^(?=.)/gm, '      ');
  return `    - ${fieldYaml('name', name)}${indented}`.trimEnd();
};
