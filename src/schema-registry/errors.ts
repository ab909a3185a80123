import type { StoredSchema } from './store/state.ts';

/**
 * An error with the HTTP status, error code and message of Confluent's registry. Serializers depend on the error code.
 */
export class RegistryError extends Error {
  readonly status: number;
  readonly code: number;

  constructor(status: number, code: number, message: string) {
    super(message);
    this.name = 'RegistryError';
    this.status = status;
    this.code = code;
  }
}

/** The error code when the node does not know the leader of the schemas topic, or is not the leader itself. */
export const UNKNOWN_LEADER = 50004;

const notFound = (code: number, message: string): RegistryError => new RegistryError(404, code, message);
const invalid = (code: number, message: string): RegistryError => new RegistryError(422, code, message);

/**
 * The response for a path that does not exist. Serializers try newer routes and read this text when they are missing.
 */
export const unknownRoute = (): RegistryError => notFound(404, 'HTTP 404 Not Found');
export const wrongMethod = (): RegistryError => new RegistryError(405, 405, 'HTTP 405 Method Not Allowed');
export const badRequest = (message: string): RegistryError => new RegistryError(400, 400, message);
export const tooLarge = (message: string): RegistryError => new RegistryError(413, 413, message);

export const subjectNotFound = (subject: string): RegistryError => notFound(40401, `Subject '${subject}' not found.`);
export const versionNotFound = (version: number): RegistryError => notFound(40402, `Version ${version} not found.`);
export const schemaNotFound = (name?: number | string): RegistryError =>
  notFound(40403, name === undefined ? 'Schema not found' : `Schema ${name} not found`);
export const subjectDeleted = (subject: string): RegistryError =>
  notFound(40404, `Subject '${subject}' was soft deleted.Set permanent=true to delete permanently`);
export const subjectNotDeleted = (subject: string): RegistryError =>
  notFound(40405, `Subject '${subject}' was not deleted first before being permanently deleted`);
export const versionDeleted = (subject: string, version: number): RegistryError =>
  notFound(40406, `Subject '${subject}' Version ${version} was soft deleted.Set permanent=true to delete permanently`);
export const versionNotDeleted = (subject: string, version: number): RegistryError =>
  notFound(40407, `Subject '${subject}' Version ${version} was not deleted first before being permanently deleted`);
export const noSubjectConfig = (subject: string): RegistryError =>
  notFound(40408, `Subject '${subject}' does not have subject-level compatibility configured`);
export const noSubjectMode = (subject: string): RegistryError =>
  notFound(40409, `Subject '${subject}' does not have subject-level mode configured`);

export const incompatible = (subject: string, problems: readonly string[]): RegistryError => {
  const details = `details: [${problems.join(', ')}]`;
  const text = `Schema being registered is incompatible with an earlier schema for subject "${subject}", ${details}`;
  return new RegistryError(409, 409, text);
};

export const invalidSchema = (message: string): RegistryError => invalid(42201, message);
export const invalidVersion = (version: string): RegistryError => {
  const allowed = 'Allowed values are between [1, 2^31-1] and the string "latest"';
  return invalid(42202, `The specified version '${version}' is not a valid version id. ${allowed}`);
};
export const invalidLevel = (): RegistryError => {
  const levels = 'none, backward, forward, full, backward_transitive, forward_transitive, and full_transitive';
  return invalid(42203, `Invalid compatibility level. Valid values are ${levels}`);
};
export const invalidMode = (problem = 'Invalid mode'): RegistryError =>
  invalid(42204, `${problem}. Valid values are READWRITE, READONLY, READONLY_OVERRIDE, and IMPORT`);
export const notPermitted = (message: string): RegistryError => invalid(42205, message);
/** Rejects a field or a parameter of Confluent's interface that would have no effect here. */
export const notSupported = (name: string, hint: string): RegistryError =>
  notPermitted(`This registry does not support ${name}. ${hint}.`);
export const missingFeature = (name: string): RegistryError =>
  notFound(404, `HTTP 404 Not Found: this registry does not support ${name}`);
export const referenceExists = ({ subject, version }: StoredSchema): RegistryError => {
  const key = `{magic=1,keytype=SCHEMA,subject=${subject},version=${version}}`;
  return invalid(42206, `One or more references exist to the schema ${key}.`);
};
export const invalidSubject = (subject: string): RegistryError =>
  invalid(42208, `The specified subject '${subject}' is not a valid.`);
export const schemaTooLarge = (reason: string): RegistryError =>
  invalid(42209, `Register operation failed because schema is too large: ${reason}`);
export const invalidRuleSet = (message: string): RegistryError => invalid(42210, message);
export const contextNotEmpty = (context: string): RegistryError =>
  invalid(42211, `The specified context '${context}' is not empty.`);

export const storeError = (message: string): RegistryError => new RegistryError(500, 50001, message);
export const timedOut = (message: string): RegistryError => new RegistryError(500, 50002, message);
export const writeTimedOut = (): RegistryError =>
  timedOut('Write to the Kafka store timed out: an earlier write has not reached all replicas yet');

export const unknownLeader = (): RegistryError => new RegistryError(500, UNKNOWN_LEADER, 'Leader not known.');
