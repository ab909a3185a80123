import { closestNames } from '../../../common/base/text/closest.ts';
import { JavaException } from '../../java/errors.ts';
import { findLegacyOption } from '../legacy-options/translate.ts';

type JoptClass =
  | 'UnrecognizedOptionException'
  | 'OptionMissingRequiredArgumentException'
  | 'OptionArgumentConversionException'
  | 'MultipleArgumentsForOptionException'
  | 'MissingRequiredOptionsException'
  | 'UnavailableOptionException';

/** An error for an invalid command line. Class and text are those of jopt-simple, which Kafka's tools use. */
export class JoptError extends JavaException {
  /** The message shown at a terminal. */
  readonly reason: string | undefined;

  constructor(className: JoptClass, message: string, reason?: string) {
    super(`joptsimple.${className}`, message);
    this.reason = reason;
    this.name = 'JoptError';
  }
}

/**
 * @param names all options of the tool
 * @param fullName the whole argument, when the parser only reports its first letter
 */
export function unrecognizedOption(name: string, names: readonly string[], fullName = name): JoptError {
  const flagOf = (option: string) => (option.length === 1 ? `-${option}` : `--${option}`);
  const successors = names.filter((known) => known === findLegacyOption(fullName)?.replacement);
  const similar = (successors.length > 0 ? successors : closestNames(fullName, names)).slice(0, 3).map(flagOf);
  const suggestion = similar.length === 0 ? '' : ` Did you mean ${similar.join(' or ')}?`;
  const reason = `there is no option ${flagOf(fullName)}.${suggestion}`;
  return new JoptError('UnrecognizedOptionException', `${name} is not a recognized option`, reason);
}
