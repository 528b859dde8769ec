/** Finds the result of a Task that a user names. The Task may be signed, unsigned or restored. */
import { ignoring, ScsError } from '../errors.ts';
import { connect } from '../kube/client.ts';
import { withTexts, type Settings } from '../settings.ts';
import { UnsignedTaskError, type UnsignedTask } from '../kube/unsigned-task.ts';
import { readProof, type TaskProof } from './proof.ts';
import { readRestoredProof } from './restored-proof.ts';

const proofOfSigned = async (settings: Settings, name: string): Promise<TaskProof> => {
  const kube = connect(settings);
  try {
    return await readProof(kube, name, settings.signal);
  } catch (cause) {
    const isMissing = cause instanceof ScsError && (cause.code === 'NotFound' || cause.code === 'NoResult');
    const restored = isMissing && (await readRestoredProof(kube, name));
    if (!restored) throw cause;
    settings.err(
      `This is a restored copy of the result of task/${name}. It shows the state at the time of the backup.`,
    );
    return restored;
  }
};

/**
 * Returns the proof of the signed Task that answered an unsigned one, if it can be read. Until
 * there is an answer, the status may name a Task that only finds bounds.
 */
const proofOfUnsigned = async (settings: Settings, { task, state, signer, fee }: UnsignedTask) => {
  if (state !== 'answered' || signer?.task === undefined) return undefined;
  const inSignerNamespace =
    signer.namespace === undefined ? settings : withTexts(settings, { namespace: signer.namespace });
  // The masters may be in another cluster.
  const proof = await proofOfSigned(inSignerNamespace, signer.task).catch(ignoring('NotFound', 'Forbidden'));
  if (!proof) return undefined;
  settings.err(`The signer has answered ${task} with task/${signer.task}.`);
  if (fee?.charged !== undefined && fee.charged !== proof.task.status?.fee?.charged)
    settings.err(`The whole question cost ${fee.charged} SYM, with the Tasks that prepared it.`);
  return proof;
};

/** Throws ScsError. */
export const findProof = (settings: Settings, name: string): Promise<TaskProof> =>
  proofOfSigned(settings, name).catch(async (cause: unknown) => {
    const proof = cause instanceof UnsignedTaskError && (await proofOfUnsigned(settings, cause.unsigned));
    if (!proof) throw cause;
    return proof;
  });
