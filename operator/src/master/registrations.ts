/**
 * Reconciles Registration objects (rules N3, N4). Every master submits each one and writes the
 * outcome. No master trusts an existing status, so a faulty master cannot keep anybody out.
 */
import { addressOf } from '@scs/protocol/core';
import { Command, type State } from '@scs/protocol/log';
import { registrationName, type RegistrationSpec, type RegistrationStatus } from '@scs/protocol/resources';
import { REGISTRATION_RATE } from '@scs/protocol/rules';
import { isAuthorityOf } from '@scs/proto';
import type { Cluster } from '../kube/client.ts';
import { startInformer } from '../kube/informer.ts';
import { scpKind } from '../kube/kinds.ts';
import type { KubeObject } from '../kube/objects.ts';
import { createWorkQueue, type Requeue } from '../kube/work-queue.ts';
import type { AnchoredLog } from './log/anchored-log.ts';
import type { MasterOptions } from './startup/master-options.ts';
import { writeStatus } from './projection/write-object.ts';
import type { WitnessObjection } from './witness.ts';

type RegisterCommand = Extract<Command, { type: 'actor.register' }>;
type RegistrationObject = KubeObject & { readonly spec: RegistrationSpec; readonly status?: RegistrationStatus };
type MasterNamespaces = Pick<MasterOptions, 'namespace' | 'namespaces'>;

const invalid = (message: string): WitnessObjection => ({ code: 'RegistrationInvalid', message });

/** Checks the parts of an application that the rules cannot see. */
const checkApplication = (
  { publicKey, enterprise }: RegisterCommand['statement'],
  { namespace, namespaces }: MasterNamespaces,
): WitnessObjection => {
  if (!enterprise) return undefined;
  if ([namespace, ...namespaces].includes(enterprise.namespace))
    return invalid(`the masters have rights in namespace ${enterprise.namespace}: choose one that is yours alone`);
  return isAuthorityOf(enterprise.tlsAuthority, addressOf(publicKey))
    ? undefined
    : invalid('tlsAuthority is not the certificate that kubectl symphony keygen made of this key');
};

/**
 * Requires a Registration object. Masters cannot create these, so one master cannot fill the group
 * with actors, and RBAC decides who may use an actor's key to amend it. Throws ApiError.
 */
export const witnessRegistration = async (
  { type, statement, signature }: RegisterCommand | Extract<Command, { type: 'actor.amend' }>,
  o: MasterNamespaces & { readonly cluster: Pick<Cluster, 'get'> },
): Promise<WitnessObjection> => {
  const spec = type === 'actor.amend' ? { amend: statement, signature } : { register: statement, signature };
  const name = registrationName(spec);
  const object = await o.cluster.get<RegistrationObject>(
    { kind: scpKind('Registration'), name },
    { timeoutMs: 2_000, attempts: 2 },
  );
  // The API server has checked only the presenter that stands in the object.
  return object?.spec.signature === signature && object.spec.amend?.presenter === spec.amend?.presenter
    ? spec.register && checkApplication(spec.register, o)
    : invalid(`there is no Registration ${name}`);
};

const CATCHING_UP_MS = 1_000;
/** The retry delay for each temporary refusal. */
const RETRY_MS: Readonly<Record<string, number>> = {
  TooManyRegistrations: REGISTRATION_RATE.everyMs / 4,
  Busy: 2_000,
  Unavailable: 2_000,
  TimedOut: 2_000,
};

/** Returns whether the actor's last statement is this one (`decided`) or a later one. */
const statementStatus = (
  state: State,
  { register, amend, leave, signature }: RegistrationSpec,
): 'decided' | 'outdated' | undefined => {
  const actor = register ? addressOf(register.publicKey) : (amend?.actor ?? leave!.enterprise);
  const last = state.get('actor', actor)?.signed;
  if (last?.signature === signature) return 'decided';
  return last && last.number > (register ?? amend ?? leave!).number ? 'outdated' : undefined;
};

type Options = Pick<MasterOptions, 'cluster' | 'clock' | 'logger'> &
  MasterNamespaces & { readonly log: Pick<AnchoredLog, 'propose' | 'state' | 'isCurrent'> };

const submitRegistration = async ({ metadata, spec }: RegistrationObject, o: Options): Promise<WitnessObjection> => {
  const { register, amend, leave, signature } = spec;
  const command = Command.safeParse({
    type: register ? 'actor.register' : amend ? 'actor.amend' : 'enterprise.leave',
    statement: register ?? amend ?? leave,
    signature,
  });
  if (!command.success)
    return invalid(command.error.issues.map(({ path, message }) => `${path.join('.')}: ${message}`)[0]!);
  if (metadata.name !== registrationName(spec)) return invalid(`metadata.name must be ${registrationName(spec)}`);
  const objection = register && checkApplication(register, o);
  if (objection) return objection;
  const decision = await o.log.propose(command.data);
  return decision.ok || decision.code === 'AlreadyDecided' ? undefined : decision;
};

const reconcile = async (object: RegistrationObject, o: Options): Promise<Requeue> => {
  if (!o.log.isCurrent()) return { requeueAfterMs: CATCHING_UP_MS };
  const progress = statementStatus(o.log.state(), object.spec);
  if (progress === 'outdated' && object.status) return {};
  const objection = progress === 'decided' ? undefined : await submitRegistration(object, o);
  const requeueAfterMs = objection && RETRY_MS[objection.code];
  // Do not report this master's own failure, because the other two may have decided it.
  if (requeueAfterMs && objection.code !== 'TooManyRegistrations') return { requeueAfterMs };
  const state = !objection ? 'Decided' : requeueAfterMs ? 'Waiting' : 'Refused';
  const why = { reason: objection?.code ?? 'Decided', message: objection?.message ?? 'the masters have decided it' };
  if (object.status?.state !== state || object.status.message !== why.message) {
    const condition = {
      type: 'Decided',
      status: objection ? 'False' : 'True',
      ...why,
      lastTransitionTime: new Date(o.clock.now()).toISOString(),
    };
    const status = { observedGeneration: object.metadata.generation ?? 1, state, ...why, conditions: [condition] };
    await writeStatus(o.cluster, 'Registration', object, status);
  }
  return requeueAfterMs ? { requeueAfterMs } : {};
};

/** Masters that disagree about a status write it no more often than this. */
const REPAIR_MS = 5_000;

/** Runs until the signal aborts. */
export const reconcileRegistrations = async (o: Options, signal: AbortSignal): Promise<void> => {
  const { cluster, clock, logger } = o;
  const queue = createWorkQueue<string>({
    concurrency: 2,
    clock,
    logger,
    reconcile: async (name): Promise<Requeue> => {
      const object = objects.get(undefined, name);
      return object ? reconcile(object, o) : {};
    },
  });
  const objects = startInformer<RegistrationObject>({
    cluster,
    clock,
    logger,
    kind: scpKind('Registration'),
    onChange: ({ object }) => void queue.addAfter(object.metadata.name, object.status ? REPAIR_MS : 0),
  });
  await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  await Promise.all([objects.stop(), queue.stop(0)]);
};
