/** The list of rejected forms in docs/reference/differences.md. */
import { REJECTED_FORMS } from '../../src/local/compose/script/bash/rejected-forms.ts';
import { table } from './markdown.ts';

export const SCRIPT_REGIONS = {
  'rejected-forms': () =>
    table(
      ['rejected form', 'what to do instead'],
      Object.values(REJECTED_FORMS).map((row) => [...row]),
    ),
};
