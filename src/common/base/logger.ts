/** Receives the broker's log. */
export interface Logger {
  /** Logs the activity of individual clients, and error responses. Undefined when nobody reads such messages. */
  readonly debug?: ((message: string) => void) | undefined;
  info(message: string): void;
  warn(message: string): void;
  error(message: string, cause?: unknown): void;
}

/** A logger that writes nothing. */
export const silentLogger: Logger = { info: () => {}, warn: () => {}, error: () => {} };
