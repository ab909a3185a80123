/** Reads the JSON fields of each command from the type of its declaration, so that the reference cannot differ from the code. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { loadTypeScript, type TypeScript } from './typescript.ts';

export interface JsonField {
  /** Such as `[].partitions[].leader`. */
  readonly path: string;
  readonly type: string;
  readonly isOptional: boolean;
}

/** Deeper fields are listed as `object`. */
const MAX_DEPTH = 3;
/** A field with more values, such as an error code, is listed as `string`. */
const MAX_LISTED_VALUES = 20;

export class JsonFields {
  readonly #ts: typeof TypeScript;
  readonly #directory: string;
  readonly #program: TypeScript.Program;
  readonly #checker: TypeScript.TypeChecker;

  constructor(root: string) {
    this.#ts = loadTypeScript(root);
    this.#directory = join(root, 'src/cli/ottla');
    const files = readdirSync(this.#directory, { recursive: true, encoding: 'utf8' }).filter((path) =>
      path.endsWith('command.ts'),
    );
    const { config } = this.#ts.readConfigFile(join(root, 'tsconfig.json'), this.#ts.sys.readFile);
    const { options } = this.#ts.convertCompilerOptionsFromJson(config.compilerOptions, root);
    this.#program = this.#ts.createProgram(
      files.map((path) => join(this.#directory, path)),
      options,
    );
    this.#checker = this.#program.getTypeChecker();
  }

  /** The files of a command's subcommands, in the order of its declaration. */
  subcommandFiles(command: string): string[] {
    const [, list = ''] =
      /subcommands: \[([^\]]*)\]/.exec(readFileSync(join(this.#directory, command, 'command.ts'), 'utf8')) ?? [];
    return Array.from(list.matchAll(/import\('(.*?)'\)/g), ([, path = '']) => path);
  }

  /** Undefined for a declaration whose result has no JSON. */
  of(command: string, file: string, exportName: string): JsonField[] | undefined {
    const source = this.#program.getSourceFile(join(this.#directory, command, file));
    const module = source && this.#checker.getSymbolAtLocation(source);
    const symbol = module && this.#checker.tryGetMemberInModuleExports(exportName, module);
    const json =
      symbol && this.#checker.getTypeArguments(this.#checker.getTypeOfSymbol(symbol) as TypeScript.TypeReference)[1];
    if (json === undefined) throw new Error(`${command}/${file} has no declaration named ${exportName}`);
    return this.#variants([json]).length === 0 ? undefined : this.#fields([json], '', 0);
  }

  #variants(types: readonly TypeScript.Type[]): TypeScript.Type[] {
    const { Undefined, Never } = this.#ts.TypeFlags;
    return types
      .flatMap((type) => (type.isUnion() ? type.types : type))
      .filter(({ flags }) => !(flags & (Undefined | Never)));
  }

  #itemOf(type: TypeScript.Type): TypeScript.Type | undefined {
    return this.#isObject(type) && this.#checker.isArrayLikeType(type) ? type.getNumberIndexType() : undefined;
  }

  #isObject({ flags }: TypeScript.Type): boolean {
    return (flags & (this.#ts.TypeFlags.Object | this.#ts.TypeFlags.Intersection)) !== 0;
  }

  #typeText(types: readonly TypeScript.Type[], isItem = false): string {
    const variants = this.#variants(types);
    const names = variants.map((type) => {
      const item = this.#itemOf(type);
      if (item !== undefined) return isItem ? 'array' : `array of ${this.#typeText([item], true)}`;
      if (type.isStringLiteral() && variants.length <= MAX_LISTED_VALUES) return JSON.stringify(type.value);
      return this.#isObject(type) ? 'object' : this.#checker.typeToString(this.#checker.getBaseTypeOfLiteralType(type));
    });
    // The compiler orders the members of a union by where it has first seen them.
    return [...new Set(names)]
      .sort((a, b) => Number(a === 'null') - Number(b === 'null') || (a < b ? -1 : 1))
      .join(', ');
  }

  #fields(types: readonly TypeScript.Type[], path: string, depth: number): JsonField[] {
    const variants = this.#variants(types).filter((type) => this.#isObject(type));
    const items = variants.flatMap((type) => this.#itemOf(type) ?? []);
    const objects = variants.filter((type) => this.#itemOf(type) === undefined);
    const names = new Set(objects.flatMap((type) => type.getProperties().map(({ name }) => name)));
    const fields = (depth < MAX_DEPTH ? [...names].sort() : []).flatMap((name) => {
      const members = objects.flatMap((type) => type.getProperty(name) ?? []);
      const memberTypes = members.map((member) => this.#checker.getTypeOfSymbol(member));
      const mayBeAbsent = memberTypes.some((type) =>
        (type.isUnion() ? type.types : [type]).some(({ flags }) => flags & this.#ts.TypeFlags.Undefined),
      );
      const field = {
        path: `${path}.${name}`,
        type: this.#typeText(memberTypes),
        isOptional: mayBeAbsent || members.length < objects.length,
      };
      return field.type === '' ? [] : [field, ...this.#fields(memberTypes, field.path, depth + 1)];
    });
    return [
      ...fields,
      ...(items.length === 0 || path.endsWith('[]') ? [] : this.#fields(items, `${path || '.'}[]`, depth)),
    ];
  }
}
