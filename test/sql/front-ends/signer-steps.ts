/** Takes a manifest through the signer's planning, without its reconciler. */
import { NOW } from '@scs/cli/testing/cli.ts';
import { costOf } from '@scs/operator/internal/signer/applied-task.ts';
import { openGroup, send } from '@scs/operator/internal/signer/masters/group.ts';
import { nextStep } from '@scs/operator/internal/signer/masters/next-step.ts';
import { questionId } from '@scs/client/submit';
import type { Step } from '@scs/operator/internal/signer/records.ts';
import { realClock } from '@scs/runtime';
import { aManifest, type SettlingGroup } from './settling-group.ts';

export const signerIn = ({ files }: Pick<SettlingGroup, 'files'>) =>
  openGroup(
    {
      keysFolder: files.keys,
      genesisFile: files.genesis,
      groupKubeconfig: files.kubeconfig,
      groupNamespace: 'roastery',
      systemNamespace: 'scs',
    },
    { ...realClock, now: () => NOW.getTime() },
    new AbortController().signal,
  );

/** Signs every step, and sends all but the answering one. */
export const signerSteps = async (group: Pick<SettlingGroup, 'files'>, spec: object): Promise<Step[]> => {
  const applied = aManifest(spec);
  const { name, namespace } = applied.metadata;
  const id = questionId(namespace, name, applied.spec);
  const signer = await signerIn(group);
  const steps: Step[] = [];
  for (;;) {
    const step = await nextStep(signer, applied, {
      version: 1,
      generation: 1,
      id,
      name,
      namespace,
      ...costOf(applied),
      steps,
    });
    steps.push(step);
    if (step.answers) return steps;
    await send(signer, step, step.unsent!);
  }
};
