import { podRange } from './components.ts';
import { tryRun } from '../scripts/host/run.ts';
import { findIn, pathFolders } from '../scripts/host/programs.ts';

/**
 * Docker and ufw drop forwarded and incoming traffic by default. Rules with this comment allow pod
 * traffic, and are removed with the cluster.
 */
const comment = ['-m', 'comment', '--comment', 'scs-cluster'];

const rules: readonly (readonly string[])[] = [
  ['FORWARD', '-s', podRange, ...comment, '-j', 'ACCEPT'],
  ['FORWARD', '-d', podRange, ...comment, '-j', 'ACCEPT'],
  ['INPUT', '-s', podRange, ...comment, '-j', 'ACCEPT'],
];

const iptables = (): string | undefined => findIn(pathFolders(), 'iptables');

/** Whether `iptables -S <chain>` shows a chain that drops what no rule accepts. */
export const dropsByDefault = (rulesShown: string): boolean => /^-P \S+ DROP$/m.test(rulesShown);

/** Lets traffic of pods pass where a chain's policy is to drop; changes nothing elsewhere. */
export const openFirewall = async (): Promise<void> => {
  const command = iptables();
  if (command === undefined) return;
  for (const [chain = '', ...rule] of rules) {
    if (dropsByDefault((await tryRun(command, ['-S', chain])).stdout)) await tryRun(command, ['-I', chain, ...rule]);
  }
};

/** Removes our rules, all copies of each. */
export const closeFirewall = async (): Promise<void> => {
  const command = iptables();
  if (command === undefined) return;
  const shown = (await tryRun(command, ['-S'])).stdout;
  if (!shown.includes('scs-cluster')) return;
  for (const rule of rules) while ((await tryRun(command, ['-D', ...rule])).code === 0);
};
