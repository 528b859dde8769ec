/** Names the namespaces in which several submitters read each other's Tasks. */
import { ignoring } from '@scs/client/core';
import type { HealthStatus } from '@scs/console/api';
import { namespaceReaders } from '../joining/task-namespaces.ts';
import type { Invocation } from '../shell/command.ts';
import { withRow } from './upgrade/rows.ts';

/** This is no failure, because an administrator may have given the role on purpose, as for a challenge. */
export const sharedNamespaceFindings = async (invocation: Invocation): Promise<HealthStatus[]> => {
  const readers = await namespaceReaders(invocation).catch(ignoring('Forbidden', 'NotFound'));
  return [...(readers ?? [])]
    .filter(([, names]) => names.length > 1)
    .map(([namespace, names]) => ({
      name: `namespace/${namespace}`,
      mood: 'waiting',
      message: withRow(
        `${names.join(' and ')} can all read the statements in it. Give each a namespace of its own.`,
        'shared-namespaces',
      ),
    }));
};
