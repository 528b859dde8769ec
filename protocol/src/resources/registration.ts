/**
 * A Registration carries a signed statement to the masters from an actor that has no certificate
 * (N4).
 */
import * as z from 'zod';
import { Amendment, Departure, Registration } from '../governance/membership.ts';
import { Condition } from './common.ts';
import { Hex } from '../core/schemas.ts';
import type { Definition } from './definition.ts';
import { readiness, readyMessage } from './definitions/parts.ts';

export const RegistrationSpec = z.object({
  register: Registration.exactOptional().describe('The actor that registers, or applies as an enterprise.'),
  amend: Amendment.exactOptional().describe("An actor's new list of Kubernetes users."),
  leave: Departure.exactOptional().describe('The enterprise that leaves.'),
  signature: Hex(64).describe("The actor's signature over the statement and the digest of the genesis."),
});
export type RegistrationSpec = z.infer<typeof RegistrationSpec>;

export const RegistrationStatus = z.object({
  observedGeneration: z.int().min(0).optional().describe('Generation of the spec that it is about.'),
  state: z
    .enum(['Decided', 'Waiting', 'Refused'])
    .optional()
    .describe('The masters’ decision. The Actor shows what follows.'),
  reason: z.string().max(64).optional().describe('Why it waits or was refused, as a stable code.'),
  message: z.string().max(2048).optional().describe('The same in a sentence.'),
  conditions: z
    .array(Condition)
    .max(8)
    .optional()
    .describe('Ready, and while that is false either Reconciling or Stalled. Decided equals Ready.'),
});
export type RegistrationStatus = z.infer<typeof RegistrationStatus>;

/** Each master looks for the object by this name before it votes. */
export const registrationName = ({ register, amend, signature }: RegistrationSpec): string =>
  `${register?.name ?? (amend ? 'amend' : 'leave')}-${signature.slice(0, 12)}`;

export const registrationDefinition: Definition = {
  kind: 'Registration',
  plural: 'registrations',
  shortNames: ['reg'],
  namespaced: false,
  description:
    'The statement that an actor signs to register, apply, amend its users or leave (N3, N4). kubectl symphony group register, join, amend and leave write it.',
  spec: RegistrationSpec,
  status: RegistrationStatus,
  // The plugin takes any status for the masters' decision.
  initialStatus: 'none',
  columns: [
    { name: 'Role', jsonPath: '.spec.register.role', description: 'What the actor is.' },
    ...readiness,
    { name: 'Age', jsonPath: '.metadata.creationTimestamp', type: 'date', description: 'Time since creation.' },
    readyMessage,
  ],
  selectable: ['.status.state'],
  validations: {
    spec: [
      {
        rule: '[has(self.register), has(self.amend), has(self.leave)].exists_one(given, given)',
        message: 'give one of spec.register, spec.amend and spec.leave',
      },
    ],
  },
};
