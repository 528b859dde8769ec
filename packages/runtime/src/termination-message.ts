import { writeFileSync } from 'node:fs';

/** Writes the Kubernetes termination message, which the agent shows in a condition (rule T6). */
export const writeTerminationMessage = (
  message: string,
  file = process.env['SCS_TERMINATION_LOG'] ?? '/dev/termination-log',
): void => {
  try {
    writeFileSync(file, message.slice(0, 1000), { flag: 'r+' });
  } catch {
    // The file does not exist outside Kubernetes. The log has the message too.
  }
};
