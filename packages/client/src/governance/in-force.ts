/**
 * Reads the catalogue and policy in force from the cluster, and checks their certificates (rules
 * S6, G1).
 */
import * as z from 'zod';
import {
  CanonicalAttribute,
  Domain,
  fullName,
  ownName,
  QueryAttribute,
  semanticVersion,
  type CatalogueWithOwn,
} from '@scs/protocol/catalogue';
import {
  decodeCanonical,
  encodeCanonical,
  fromHex,
  hex,
  ifSettable,
  joinMessages,
  mention,
  msg,
  perTool,
  type Message,
} from '@scs/protocol/core';
import { decodeRecord } from '@scs/protocol/log';
import { GROUP, Proof, VERSION } from '@scs/protocol/resources';
import type { Genesis } from '@scs/protocol/governance';
import { requestClusterObject } from '../kube/client.ts';
import type { Settings } from '../settings.ts';
import { ScsError } from '../errors.ts';
import { isOutage } from '../kube/outage.ts';
import { isOffline, hasClusterOption, hasGenesisOption, withShortTimeout } from '../genesis/optional-cluster.ts';
import { certifiedPolicy, checkCertified } from './policy.ts';
import { messageIn } from '../sql/output/tools.ts';

const Listed = z.object({
  items: z.array(
    z.object({
      spec: z.object({ name: z.string() }).partial().optional(),
      status: z.object({ proof: Proof, semanticVersion: z.string(), state: z.string() }).partial().optional(),
    }),
  ),
});
type ListedObject = z.infer<typeof Listed>['items'][number];

/** One kind of the catalogue's definitions, such as its domains. */
interface Layer<T> {
  readonly schema: z.ZodType<T>;
  /** The definitions in the genesis. */
  readonly original: readonly T[];
  /** The proofs of the definitions that differ from the genesis. They are not checked yet. */
  readonly proofs: readonly z.infer<typeof Proof>[];
  /** The catalogue's version, as each object in the cluster states it. */
  readonly versions: readonly string[];
  readonly items: readonly ListedObject[];
}

/** An object's spec abridges its definition. The whole definition is the value of its proof. */
const readLayer = async <T extends { readonly name: string }>(
  settings: Settings,
  plural: string,
  prefix: string,
  schema: z.ZodType<T>,
  original: readonly T[],
): Promise<Layer<T>> => {
  const kind = { group: GROUP, version: VERSION, plural };
  const { items } = await requestClusterObject(settings, `the ${plural}`, Listed, (api) =>
    api.listClusterCustomObject(kind),
  );
  const unchanged = new Set(original.map((object) => hex(encodeCanonical(object))));
  const proofs = items
    .flatMap(({ status }) => status?.proof ?? [])
    .filter(({ key, value }) => key.startsWith(prefix) && !unchanged.has(value));
  return { schema, original, proofs, items, versions: items.flatMap(({ status }) => status?.semanticVersion ?? []) };
};

/** A changed definition replaces the original one of the same name. */
const definitionsOf = <T extends { readonly name: string }>({ schema, original, proofs }: Layer<T>): T[] => {
  const changed = proofs.map(({ key, value }) => {
    const { data } = schema.safeParse(decodeCanonical(fromHex(value)));
    if (!data) throw new ScsError('AnswerMalformed', `This plugin can't read ${key} of the catalogue. Upgrade it.`);
    return data;
  });
  const byName = new Map([...original, ...changed].map((definition) => [fullName(definition), definition]));
  return [...byName.values()];
};

const OWN = 'own/';

/**
 * The Vaults' own attributes, from the leaves that their objects carry. A leaf may hold states of later epochs, so the
 * objects say which is in force. The masters check that again.
 */
const ownAttributesIn = (items: readonly ListedObject[]) => {
  const shown = items.flatMap(({ spec, status }) =>
    status?.proof?.key.startsWith(OWN) ? [{ name: spec?.name, state: status.state, proof: status.proof }] : [],
  );
  const proofs = [...new Map(shown.map(({ proof }) => [proof.key, proof])).values()];
  const recordOf = ({ key, value }: (typeof proofs)[number]) => {
    const vault = key.slice(OWN.length);
    const attributes = decodeRecord('own', value).attributes.flatMap(({ definition, life }) => {
      const now = shown.find(({ name }) => name === ownName(vault, definition.name))?.state;
      const state = life.find((one) => one.state === now)?.state;
      return state ? [{ definition, life: [{ state, epoch: 0 }] }] : [];
    });
    return [vault, { attributes }] as const;
  };
  return { proofs, read: () => Object.fromEntries(proofs.map(recordOf)) };
};

const warn = ({ err, tool = 'command' }: Settings, message: Message): void =>
  err(`Warning: ${messageIn(tool, message)}`);

const PARTIAL_CATALOGUE = joinMessages([
  'the cluster shows only part of the catalogue in force. Either it is just changing, or a definition is larger than 32 KiB.',
  perTool({ command: msg` If that lasts, give ${mention('catalogue', 'FILE')}.` }, ''),
]);

/** Returns the catalogue of the genesis with all certified changes, and the Vaults' own attributes. Throws ScsError. */
export const certifiedCatalogue = async (settings: Settings, genesis: Genesis): Promise<CatalogueWithOwn> => {
  const { catalogue: first } = genesis;
  const layers = await Promise.all([
    readLayer(settings, 'domains', 'domain/', Domain, first.domains),
    readLayer(settings, 'canonicalattributes', 'canonical/', CanonicalAttribute, first.canonicalAttributes),
    readLayer(settings, 'queryattributes', 'attribute/', QueryAttribute, first.queryAttributes),
  ]);
  const [domains, canonical, query] = layers;
  const own = ownAttributesIn(query.items);
  await checkCertified(settings, genesis, [...layers.flatMap((layer) => layer.proofs), ...own.proofs], 'the catalogue');
  const catalogue = {
    domains: definitionsOf(domains),
    canonicalAttributes: definitionsOf(canonical),
    queryAttributes: definitionsOf(query),
    ...(own.proofs.length > 0 && { own: own.read() }),
  };
  const version = semanticVersion(catalogue);
  if (layers.some(({ versions }) => versions.some((shown) => shown !== version))) warn(settings, PARTIAL_CATALOGUE);
  return catalogue;
};

export interface RulesInForce extends Pick<Genesis, 'catalogue' | 'policy'> {
  /** False if no cluster answered, so that these are the rules of the genesis. */
  readonly isCurrent: boolean;
  /** A cluster has answered. `isCurrent` does not tell that, because a file may stand in for its catalogue. */
  readonly hasCluster?: boolean;
  /** Why the catalogue is that of the genesis, if a later try may succeed. */
  readonly outage?: ScsError | undefined;
}
/** These codes mean that there is no cluster to ask, which needs no warning. */
const NO_GROUP: ReadonlySet<string> = new Set(['NotInstalled', 'KubeconfigMissing']);

/** For `catch`: returns a ScsError as a value, unless the user has interrupted. */
const asProblem =
  ({ signal }: Settings) =>
  (cause: unknown): ScsError => {
    if (cause instanceof ScsError && !signal.aborted) return cause;
    throw cause;
  };

const TOO_SLOW = 'The API server did not answer in time.';

const outageIn = (problem: ScsError): ScsError | undefined => {
  if (problem.code === 'Interrupted') return new ScsError('ClusterUnreachable', TOO_SLOW);
  return isOutage(problem) ? problem : undefined;
};

/** Warns that the genesis stands in for the rules that could not be read, and says why. */
const warnOfFallback = (settings: Settings, unread: 'policy' | 'catalogue' | 'both', problem: ScsError): void => {
  if (NO_GROUP.has(problem.code)) return;
  const part = unread === 'catalogue' ? 'catalogue' : 'policy';
  const also = unread === 'both' ? ' The catalogue is that of the genesis too.' : '';
  const why = problem.code === 'Interrupted' ? TOO_SLOW : problem.wording;
  warn(settings, msg`this goes by the ${part} of the genesis.${also} ${why}`);
};

const readRules = async (
  settings: Settings,
  genesis: Genesis,
  readCatalogue: typeof certifiedCatalogue,
): Promise<RulesInForce> => {
  const genesisRules = { catalogue: genesis.catalogue, policy: genesis.policy, isCurrent: false };
  if (isOffline(settings)) return genesisRules;
  // A cluster that the user did not name may be slow or unreachable.
  const requestSettings =
    hasGenesisOption(settings) && !hasClusterOption(settings) ? withShortTimeout(settings) : settings;
  const [record, catalogue] = await Promise.all([
    certifiedPolicy(requestSettings, genesis).catch(asProblem(settings)),
    readCatalogue(requestSettings, genesis).catch(asProblem(settings)),
  ]);
  const noPolicy = record instanceof ScsError;
  const noCatalogue = catalogue instanceof ScsError;
  if (noPolicy) warnOfFallback(settings, noCatalogue ? 'both' : 'policy', record);
  else if (noCatalogue) warnOfFallback(settings, 'catalogue', catalogue);
  return {
    catalogue: noCatalogue ? genesisRules.catalogue : catalogue,
    policy: noPolicy ? genesisRules.policy : record.policy,
    isCurrent: !noCatalogue,
    hasCluster: !noCatalogue,
    outage: noCatalogue ? outageIn(catalogue) : undefined,
  };
};

/** Returns the rules in force, or those of the genesis if no cluster shows them. */
export const rulesInForce = (settings: Settings, genesis: Genesis): Promise<RulesInForce> =>
  readRules(settings, genesis, certifiedCatalogue);

/** The same for the policy alone. */
export const policyInForce = async (settings: Settings, genesis: Genesis): Promise<Genesis['policy']> =>
  (await readRules(settings, genesis, () => Promise.resolve(genesis.catalogue))).policy;

const UNKNOWN_NAME = /^(Unknown(Attribute|Domain)|(Attribute|Domain)Unknown)$/;
/**
 * Runs `work`, and adds a hint if it fails on a name that may be newer than the genesis. During an
 * outage, SQL fails with the outage's code, so that a script tries again.
 */
export const withCatalogueHint = <T>(
  { isCurrent, outage }: Pick<RulesInForce, 'isCurrent' | 'outage'>,
  work: () => T,
): T => {
  try {
    return work();
  } catch (cause) {
    if (isCurrent || !(cause instanceof ScsError)) throw cause;
    if (outage && cause.code === 'SqlUnknownName')
      throw new ScsError(
        outage.code,
        msg`${outage.wording} The statement has a name that the genesis lacks, and a vote may have added it since.`,
      );
    if (!UNKNOWN_NAME.test(cause.code)) throw cause;
    throw new ScsError(
      cause.code,
      msg`${cause.wording} This is the catalogue of the genesis.${ifSettable(msg` For the one in force, name the cluster with ${mention('context')}.`)}`,
    );
  }
};
