/** The test API call that writes a seed: a test fixture of topics, schemas, records and group offsets. */
import * as v from 'valibot';
import { jsonMembers } from '../../../common/base/text/json-members.ts';
import { defineCall } from '../call.ts';
import { integerField, nameField, objectOf, WARNINGS } from '../fields.ts';
import { seedBodySchema } from './body-schema.ts';
import { SEED } from './fields.ts';
import { seed } from './seed.ts';
import { withUploads } from './store/uploads.ts';

const text = v.string('a string');

const source = objectOf({
  text: v.pipe(text, v.description('The content of a seed file, in YAML or JSON.')),
  name: v.optional(nameField('The name of that file, for errors.')),
  path: v.optional(
    nameField('A later seed with the same path replaces this one in reseeds. The broker never opens it.'),
  ),
  files: v.optional(v.pipe(v.record(v.string(), text, 'an object'), v.description('The contents of the named files.'))),
  uploads: v.optional(
    v.pipe(
      v.record(v.string(), text, 'an object'),
      v.description(
        'For each large file of records, the id of its upload: PUT /seed/uploads/ID?position=BYTES adds its body to the file.',
      ),
    ),
  ),
});

export const SEED_CALLS = {
  seed: defineCall({
    summary: 'Loads a seed from the request body, and keeps it for reseeds. The broker reads no file from its disk.',
    method: 'POST',
    path: '/seed',
    isDisruptive: false,
    fields: { ...SEED.entries, source: v.optional(v.pipe(source, v.description('Replaces the other fields.'))) },
    output: v.object({
      topics: integerField('The number of topics in the seed.'),
      schemas: integerField('The number of schemas in the seed.'),
      records: integerField('The number of written records.'),
      groups: integerField('The number of groups in the seed.'),
      warnings: WARNINGS,
    }),
    bodySchema: seedBodySchema,
    // The seed parser validates the raw body, as it does a file.
    parseRawFields(body) {
      const names = Array.from(jsonMembers(body), (member) => member.name);
      if (names.length === 1 && names[0] === 'source') return {};
      return { topics: undefined, schemas: undefined, groups: undefined, source: { text: body } };
    },
    run(session, { source, ...parts }) {
      if (source === undefined) return seed(session, { text: JSON.stringify(parts) });
      const { uploads = {}, ...texts } = source;
      return withUploads(session.target, uploads, (recordFiles) => seed(session, { ...texts, recordFiles }));
    },
  }),
};
