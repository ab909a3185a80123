import { KafkaError } from '../base/kafka-error.ts';

/** An entry of ProduceResponse.recordErrors. */
export interface RecordError {
  /** Index of the record in its batch, from 0. */
  readonly batchIndex: number;
  readonly message: string;
}

/** Thrown when a batch is rejected because of individual records (Kafka's RecordValidationException). */
export class RecordValidationError extends KafkaError {
  readonly recordErrors: readonly RecordError[];

  constructor(errorName: string, message: string, recordErrors: readonly RecordError[]) {
    super(errorName, message);
    this.name = 'RecordValidationError';
    this.recordErrors = recordErrors;
  }
}
