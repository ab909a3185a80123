import { getOrInsert } from '../../../common/base/get-or-insert.ts';
import { ComparisonBudget } from '../budget.ts';
import {
  type AvroField,
  type AvroType,
  type EnumType,
  fullNameOf,
  isNamed,
  type NamedType,
  type RecordType,
  type UnionType,
} from './types.ts';

export type IncompatibilityType =
  | 'NAME_MISMATCH'
  | 'FIXED_SIZE_MISMATCH'
  | 'MISSING_ENUM_SYMBOLS'
  | 'READER_FIELD_MISSING_DEFAULT_VALUE'
  | 'TYPE_MISMATCH'
  | 'MISSING_UNION_BRANCH';

/** A reason why a reader cannot read what a writer writes, as Apache Avro's SchemaCompatibility reports it. */
export interface Incompatibility {
  readonly type: IncompatibilityType;
  /** A JSON pointer into the reader, and into the writer below its unions. */
  readonly path: string;
  readonly message: string;
}

/** A type that is used in many places reports its problems in each of them, so there can be very many. */
const MAX_PROBLEMS = 1_000;
const MAX_DEPTH = 1_000;

/** The types that a reader of numbers, strings or bytes can read besides its own. */
const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

export function isPromotion(reader: AvroType, writer: AvroType): boolean {
  return PROMOTIONS[reader.kind]?.includes(writer.kind) === true;
}

/** Compares with the rules of Apache Avro 1.12. Throws Error when the schemas are too complex. */
export function findIncompatibilities(reader: AvroType, writer: AvroType): readonly Incompatibility[] {
  return new CompatibilityChecker().compare(reader, writer, '');
}

class CompatibilityChecker {
  /**
   * Memoized results by reader and writer. A pair in progress counts as compatible, so that recursive types terminate.
   */
  readonly #results = new Map<AvroType, Map<AvroType, readonly Incompatibility[]>>();
  #depth = 0;
  readonly #budget = new ComparisonBudget();
  /** The branches of each union of the reader by their names and aliases. Branches without a name are under the empty one. */
  readonly #branches = new Map<UnionType, Map<string, AvroType[]>>();

  compare(reader: AvroType, writer: AvroType, path: string): readonly Incompatibility[] {
    const results = this.#results.get(reader) ?? new Map<AvroType, readonly Incompatibility[]>();
    this.#results.set(reader, results);
    const cached = results.get(writer);
    this.#budget.spend(1 + (cached?.length ?? sizeOf(reader) + sizeOf(writer)));
    if (cached !== undefined) return cached;
    ComparisonBudget.checkDepth(this.#depth, MAX_DEPTH);
    results.set(writer, []);
    this.#depth++;
    const problems = this.#problems(reader, writer, path).slice(0, MAX_PROBLEMS);
    this.#depth--;
    results.set(writer, problems);
    return problems;
  }

  #problems(reader: AvroType, writer: AvroType, path: string): readonly Incompatibility[] {
    if (writer.kind === 'union') return this.#readUnion(reader, writer, path);
    if (reader.kind === 'union') {
      const isCompatible = (branch: AvroType): boolean => this.compare(branch, writer, '').length === 0;
      const byName = this.#branchesOf(reader);
      // A named type must match by name, so a large union need not be scanned. The full name is the likeliest match.
      const names = isNamed(writer) ? [writer.fullName, writer.name.name] : [''];
      return names.some((name) => byName.get(name)?.some(isCompatible)) ? [] : [missingBranch(writer, path)];
    }
    if (reader.kind === 'array' && writer.kind === 'array')
      return this.compare(reader.items, writer.items, `${path}/items`);
    if (reader.kind === 'map' && writer.kind === 'map')
      return this.compare(reader.values, writer.values, `${path}/values`);
    if (reader.kind === 'fixed' && writer.kind === 'fixed') {
      const sizes = `expected: ${writer.size}, found: ${reader.size}`;
      const isSameSize = reader.size === writer.size;
      return [
        ...nameProblems(reader, writer, path),
        ...(isSameSize ? [] : [problem('FIXED_SIZE_MISMATCH', `${path}/size`, sizes)]),
      ];
    }
    if (reader.kind === 'enum' && writer.kind === 'enum') {
      return [...nameProblems(reader, writer, path), ...symbolProblems(reader, writer, path)];
    }
    if (reader.kind === 'record' && writer.kind === 'record') {
      return [...nameProblems(reader, writer, path), ...this.#fieldProblems(reader, writer, path)];
    }
    if (reader.kind === writer.kind || isPromotion(reader, writer)) return [];
    return [typeMismatch(reader, writer, path)];
  }

  #branchesOf(union: UnionType): ReadonlyMap<string, readonly AvroType[]> {
    return getOrInsert(this.#branches, union, () => {
      const byName = new Map<string, AvroType[]>();
      for (const branch of union.branches) {
        const names = isNamed(branch) ? [branch.fullName, branch.name.name, ...branch.aliases.map(fullNameOf)] : [''];
        this.#budget.spend(names.length);
        for (const name of names) getOrInsert(byName, name, () => []).push(branch);
      }
      return byName;
    });
  }

  #readUnion(reader: AvroType, writer: UnionType, path: string): readonly Incompatibility[] {
    const problems: Incompatibility[] = [];
    writer.branches.forEach((branch, index) => {
      if (problems.length > MAX_PROBLEMS) return;
      const branchPath = `${path}/${index}`;
      if (reader.kind !== 'union') problems.push(...this.compare(reader, branch, branchPath));
      else if (this.compare(reader, branch, '').length > 0) problems.push(missingBranch(branch, branchPath));
    });
    return problems;
  }

  #fieldProblems(reader: RecordType, writer: RecordType, path: string): readonly Incompatibility[] {
    const writerFields = new Map(writer.fields.map((field) => [field.name, field]));
    const problems: Incompatibility[] = [];
    reader.fields.forEach((field, index) => {
      if (problems.length > MAX_PROBLEMS) return;
      const fieldPath = `${path}/fields/${index}`;
      this.#budget.spend(field.aliases.length);
      const writerField = findWriterField(field, writerFields);
      if (writerField !== undefined) {
        problems.push(...this.compare(field.type, writerField.type, `${fieldPath}/type`));
      } else if (field.default === undefined) {
        // Avro compares an enum that has a default of its own with the whole record of the writer, which never fits.
        const isEnumWithDefault = field.type.kind === 'enum' && field.type.default !== undefined;
        problems.push(
          isEnumWithDefault
            ? typeMismatch(field.type, writer, `${fieldPath}/type`)
            : problem('READER_FIELD_MISSING_DEFAULT_VALUE', fieldPath, field.name),
        );
      }
    });
    return problems;
  }
}

/** The number of parts that a comparison looks at in a type itself. */
function sizeOf(type: AvroType): number {
  if (!isNamed(type)) return 0;
  return (
    type.aliases.length + (type.kind === 'record' ? type.fields.length : type.kind === 'enum' ? type.symbols.length : 0)
  );
}

/** Throws Error when the name and the aliases of a field mean different fields of the writer. */
export function findWriterField(field: AvroField, writerFields: ReadonlyMap<string, AvroField>): AvroField | undefined {
  const [found, ...others] = [field.name, ...field.aliases].flatMap((name) => writerFields.get(name) ?? []);
  if (others.length > 0)
    throw new Error(`Reader record field ${field.name} matches multiple fields in writer record schema`);
  return found;
}

function nameProblems(reader: NamedType, writer: NamedType, path: string): readonly Incompatibility[] {
  const isSame =
    reader.name.name === writer.name.name || reader.aliases.some((alias) => fullNameOf(alias) === writer.fullName);
  return isSame ? [] : [problem('NAME_MISMATCH', `${path}/name`, `expected: ${writer.fullName}`)];
}

function symbolProblems(reader: EnumType, writer: EnumType, path: string): readonly Incompatibility[] {
  const readerSymbols = new Set(reader.symbols);
  const missing = writer.symbols.filter((symbol) => !readerSymbols.has(symbol)).sort();
  if (missing.length === 0 || reader.default !== undefined) return [];
  return [problem('MISSING_ENUM_SYMBOLS', `${path}/symbols`, `[${missing.join(', ')}]`)];
}

function missingBranch(writer: AvroType, path: string): Incompatibility {
  return problem('MISSING_UNION_BRANCH', path, `reader union lacking writer type: ${writer.kind.toUpperCase()}`);
}

function typeMismatch(reader: AvroType, writer: AvroType, path: string): Incompatibility {
  const [readerKind, writerKind] = [reader.kind.toUpperCase(), writer.kind.toUpperCase()];
  return problem('TYPE_MISMATCH', path, `reader type: ${readerKind} not compatible with writer type: ${writerKind}`);
}

function problem(type: IncompatibilityType, path: string, message: string): Incompatibility {
  return { type, path: path || '/', message };
}
