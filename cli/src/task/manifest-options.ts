/** The options that `resolve`, `sign` and `submit` share, so that they agree. */
import * as z from 'zod';
import { OwnAttribute, ownOfManifest, type CatalogueWithOwn } from '@scs/protocol/catalogue';
import { parseYamlWithSchema, readText, UsageError } from '@scs/client/core';
import { accuracyOf, boundsOption } from '@scs/client/sql';
import type { PlanOptions } from '@scs/client/submit';
import { CATALOGUE_OPTION, rulesWithOverride } from '../genesis/catalogue-file.ts';
import type { Invocation, Options } from '../shell/command.ts';
import { progressPrinter } from '../sql/options.ts';

export const RESOLUTION_OPTIONS = {
  ...CATALOGUE_OPTION,
  'vault-manifest': { value: 'FILE', help: 'manifest of the Vault whose own attributes the query names' },
  vaults: { value: 'BANDS', help: 'public size band of each Vault that would be asked, such as 1,1,2' },
} satisfies Options;

const VaultManifest = z.object({
  kind: z.literal('Vault'),
  metadata: z.object({ namespace: z.string().max(63), name: z.string().max(253) }),
  spec: z.object({ attributes: z.array(OwnAttribute).max(32).default([]) }),
});
const sizeBandsOf = (invocation: Invocation<'vaults'>): readonly number[] | undefined => {
  const text = invocation.text('vaults');
  if (text === undefined) return undefined;
  if (!/^\d{1,2}(,\d{1,2}){0,999}$/.test(text))
    throw new UsageError('--vaults takes size bands, one a Vault, such as 1,1,2.');
  return text.split(',').map(Number);
};

/** Adds a Vault's own attributes from its manifest, whether or not they are in force yet (S3). */
const withOwnAttributes = async (
  invocation: Invocation<'vault-manifest'>,
  catalogue: CatalogueWithOwn,
): Promise<CatalogueWithOwn> => {
  const file = invocation.text('vault-manifest');
  if (file === undefined) return catalogue;
  const { metadata, spec } = parseYamlWithSchema(
    VaultManifest,
    await readText(file, 'a Vault manifest'),
    file,
    'VaultManifestInvalid',
  );
  const vault = `${metadata.namespace}/${metadata.name}`;
  return { ...catalogue, own: { ...catalogue.own, [vault]: ownOfManifest(spec.attributes) } };
};

/** Throws UsageError. */
export const planOptions = (
  invocation: Invocation<'vaults' | 'catalogue' | 'vault-manifest' | 'today' | 'within' | 'questions' | 'bound'>,
  onNotes?: PlanOptions['onNotes'],
): PlanOptions => ({
  onNotes,
  sizeBands: sizeBandsOf(invocation),
  rules: async (genesis) => {
    const rules = await rulesWithOverride(invocation, genesis);
    return { ...rules, catalogue: await withOwnAttributes(invocation, rules.catalogue) };
  },
  onProgress: progressPrinter(invocation),
  today: invocation.text('today'),
  // These are parsed on use, because a manifest without SQL ignores them.
  get within() {
    return accuracyOf(invocation).within;
  },
  get questions() {
    return accuracyOf(invocation).questions;
  },
  get bounds() {
    return boundsOption(invocation);
  },
});
