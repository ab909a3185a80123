/** The features of Protobuf's editions that decide how a value is written. proto2 and proto3 are two sets of defaults for them. */

import type { LinkedFile } from './linker.ts';
import type { ProtoFile, ProtoOption } from './model.ts';

type Feature = 'field_presence' | 'repeated_field_encoding' | 'message_encoding' | 'enum_type';

/** The options of a declaration and of those around it, the innermost first. */
export type Features = readonly (readonly ProtoOption[])[];

function defaults(features: Partial<Record<Feature, string>>): ProtoOption[] {
  return Object.entries(features).map(([feature, word]) => ({
    name: ['features', feature].map((name) => ({ name, isExtension: false })),
    value: { kind: 'word', word },
  }));
}

const PROTO2 = defaults({ enum_type: 'CLOSED' });
const PROTO3 = defaults({ field_presence: 'IMPLICIT', repeated_field_encoding: 'PACKED' });
const EDITIONS = defaults({ repeated_field_encoding: 'PACKED' });

/** The features within a scope of a file: the full name of a message, or the package. */
export function featuresIn(linked: LinkedFile, file: ProtoFile, scope: string): Features {
  if (file.edition === undefined) return [file.syntax === 'proto3' ? PROTO3 : PROTO2];
  const features: (readonly ProtoOption[])[] = [];
  for (let name = scope; name.length > file.package.length; name = name.slice(0, Math.max(0, name.lastIndexOf('.')))) {
    features.push(linked.findType(`.${name}`, '')?.message?.options ?? []);
  }
  return [...features, file.options, EDITIONS];
}

/** The value of `features.NAME = VALUE` or `features = { NAME: VALUE }`. */
export function featureOf(features: Features, feature: Feature): string | undefined {
  for (const options of features) {
    for (const { name, value } of options) {
      const [first, second] = name;
      if (first?.name !== 'features' || first.isExtension) continue;
      const entries = second ? [{ name: second, value }] : value.kind === 'message' ? value.entries : [];
      const found = entries.find((entry) => entry.name.name === feature && !entry.name.isExtension)?.value;
      if (found?.kind === 'word') return found.word;
    }
  }
  return undefined;
}
