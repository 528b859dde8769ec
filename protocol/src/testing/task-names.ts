let made = 0;

/** A task's name decides its uid, and so its noise. */
export const nextTaskName = (): string => `task-${++made}`;

/** Runs before each test file, so that its tasks don't depend on the files that ran before it. */
export const restartTaskNames = (): void => {
  made = 0;
};
