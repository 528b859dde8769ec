/** The problem of a regression whose rounds ended too early, under either method. */
import { noteOf, type Note } from '@scs/protocol/core';

const FAULT = 'The coefficients still moved in the last round. A feature may separate the labels completely';

export const NOT_CONVERGED: Note = {
  ...noteOf('not-converged', `${FAULT}: remove it, or else give more --rounds.`),
  inStudy: `${FAULT}: remove it, or else raise the field rounds.`,
};
