/**
 * Stores a Vault's own attributes in the record `own/<namespace>/<name>` (rules S1, S3, S6, S7).
 * The enterprise declares them in the Vault's offer. They take effect in the next epoch, so that
 * resolution depends only on the epoch of admission. A definition never changes or disappears, and
 * its state only moves forward.
 */
import { attributeStates } from '../../catalogue/catalogue.ts';
import type { VaultOffer } from '../../log/commands.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import { equalBytes } from '../../core/encoding/bytes.ts';
import {
  deriveOwnAttribute,
  type OwnAttributeRecord,
  type OwnAttributesRecord,
} from '../../catalogue/own-attributes.ts';
import type { OwnAttribute } from '../../catalogue/own-attribute-spec.ts';

/** The limit includes retired attributes, which are kept so that no name is reused. */
const MAX_OWN_ATTRIBUTES_EVER = 64;
const MAX_BYTES = 64 * 1024;

/** Returns the state's position in the order in which an attribute passes through its states. */
const stepOf = (state: OwnAttribute['state']): number => attributeStates.indexOf(state);
/** A record's `life` lists its states, each with the epoch in which it takes effect. */
const lastState = ({ life }: OwnAttributeRecord): OwnAttribute['state'] => life.at(-1)!.state;

/** Encodes the fields that may never change, which are all but successor and description. */
const meaning = ({
  successor: _successor,
  description: _description,
  ...rest
}: OwnAttributeRecord['definition']): Uint8Array => encodeCanonical(rest);

const withState = (record: OwnAttributeRecord, state: OwnAttribute['state'], epoch: number): OwnAttributeRecord =>
  lastState(record) === state ? record : { ...record, life: [...record.life, { state, epoch }] };
/**
 * Returns the attributes as they stand before `epoch`, in which the new offer takes effect. This
 * drops the declarations that are still pending, so the new offer can change them.
 */
const inEffect = (known: OwnAttributesRecord | undefined, epoch: number): readonly OwnAttributeRecord[] =>
  (known?.attributes ?? []).flatMap((record) => {
    const life = record.life.filter((entry) => entry.epoch < epoch);
    return life.length === 0 ? [] : [{ ...record, life }];
  });

/** Returns an attribute's record after a declaration, or a string that says why it is refused. */
const withDeclaration = (
  known: OwnAttributeRecord | undefined,
  declared: OwnAttribute,
  epoch: number,
): OwnAttributeRecord | string => {
  const { state, ...definition } = declared;
  if (!known) return { definition, life: [{ state, epoch }] };
  if (!equalBytes(meaning(known.definition), meaning(definition)))
    return `attribute ${declared.name} keeps its meaning for good: give the new one another name`;
  const before = lastState(known);
  if (stepOf(state) < stepOf(before))
    return `attribute ${declared.name} is ${before}, and no life goes back to ${state}: give it another name`;
  return withState({ definition, life: known.life }, state, epoch);
};
/** Retires an attribute that the manifest omits. Its name stays taken. */
const leftOut = (known: OwnAttributeRecord, epoch: number): OwnAttributeRecord =>
  stepOf(lastState(known)) < stepOf('retired') ? withState(known, 'retired', epoch) : known;

const declarationProblem = ({ vault, domains, attributes = [] }: VaultOffer): string | undefined => {
  const names = attributes.map(({ name }) => name);
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined) return `attribute ${twice} is there twice`;
  for (const { state, ...definition } of attributes) {
    const { name, domain, successor } = definition;
    if (!domains.some((offered) => offered.name === domain))
      return `attribute ${name} is of domain ${domain}, which is not offered`;
    if (successor !== undefined && (successor === name || !names.includes(successor)))
      return `attribute ${name} is succeeded by ${successor}, which there is not`;
    if (state === 'superseded' && successor === undefined) return `attribute ${name} is superseded by none`;
    const derived = deriveOwnAttribute(vault, definition, state);
    if (typeof derived === 'string') return derived;
  }
  return undefined;
};

/**
 * Returns the record after an offer that takes effect in `epoch`. There is none until the Vault
 * declares an attribute. A text says why the offer is invalid.
 */
export const updateOwnAttributes = (
  known: OwnAttributesRecord | undefined,
  offer: VaultOffer,
  epoch: number,
): OwnAttributesRecord | string | undefined => {
  const declared = offer.attributes ?? [];
  if (!known && declared.length === 0) return undefined;
  const problem = declarationProblem(offer);
  if (problem !== undefined) return problem;
  const before = new Map(inEffect(known, epoch).map((record) => [record.definition.name, record]));
  const attributes: OwnAttributeRecord[] = [];
  for (const attribute of declared) {
    const next = withDeclaration(before.get(attribute.name), attribute, epoch);
    if (typeof next === 'string') return next;
    attributes.push(next);
    before.delete(attribute.name);
  }
  for (const record of before.values()) attributes.push(leftOut(record, epoch));
  if (attributes.length > MAX_OWN_ATTRIBUTES_EVER)
    return `a Vault has at most ${MAX_OWN_ATTRIBUTES_EVER} attributes of its own, retired ones among them`;
  const record = { attributes: attributes.toSorted((a, b) => (a.definition.name < b.definition.name ? -1 : 1)) };
  return encodeCanonical(record).length <= MAX_BYTES
    ? record
    : `the Vault's own attributes take more than ${MAX_BYTES} bytes`;
};
