import * as z from 'zod';

export const Words = z
  .strictObject({
    attributes: z.array(
      z.strictObject({ name: z.string(), type: z.string(), label: z.string(), unit: z.string().optional() }),
    ),
    limit: z.array(z.string()).describe('What a person can lose in a year, and can have lost so far.'),
    odds: z.string().describe('How well a partner can guess whether a named person is here.'),
    policy: z.array(z.strictObject({ heading: z.string(), sentences: z.array(z.string()) })),
  })
  .meta({ description: 'What people call the columns of records, and the policy in force in sentences.' });
