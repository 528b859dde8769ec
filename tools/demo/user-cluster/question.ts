/** Says what the demo will do in the user's cluster, and asks before it does. */
import { ask } from '../../scripts/host/progress.ts';
import { say } from '../narration.ts';
import { NAMESPACES } from '../system.ts';
import { NEEDED, roomText } from './checks.ts';
import { repositoryIn } from './registry.ts';
import { totalOf, type Survey } from './survey.ts';
import { removalCommand, type Target } from './target.ts';

export const announce = ({ context, registry }: Target, found: Survey, hasEarlierDemo: boolean): void => {
  const storageClass = found.storageClasses.find(({ isDefault }) => isDefault)?.name;
  const images = registry
    ? [
        `push its images to ${repositoryIn(registry)}, and check with trial pods that the nodes can pull them`,
        'copy your login for that registry into Secrets in its namespaces, only if the nodes need it',
      ]
    : ['load its images onto the nodes, with kind'];
  const changes = [
    ...(hasEarlierDemo ? ['remove the earlier demo, with everything in its namespaces'] : []),
    ...images,
    `make the namespaces ${NAMESPACES.join(', ')}, some of them only for the tour`,
    `run pods that request up to ${roomText(NEEDED)}, with volumes of the class ${storageClass}`,
    "add SCS's resource definitions, cluster roles and admission policies",
  ];
  say(`The cluster ${context} is at ${found.server}, and runs Kubernetes ${found.version}.`);
  say(`Its nodes have ${roomText(totalOf(found.nodes))} free, and you have the rights. The demo will:`);
  say(`${changes.map((change) => `- ${change}`).join(';\n')}.`);
  say(`It changes no node. To remove it all, run:\n  ${removalCommand(context)}`);
};

/** Throws unless the user agrees. */
export const confirm = async ({ context, registry, isConfirmed }: Target): Promise<void> => {
  // Scripts rely on `make demo CONTEXT=kind-NAME` going on by itself.
  if (isConfirmed || registry === undefined) return;
  if (!process.stdin.isTTY)
    throw new Error('Nothing was changed, because there is no terminal to ask on. Add YES=1 to go on.');
  const answer = await ask(`Install the demo in ${context}? [y/N] `);
  if (!/^y(es)?$/i.test(answer.trim())) throw new Error('Nothing was changed.');
};
