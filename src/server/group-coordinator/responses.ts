import { errorInfo } from '../../common/protocol/error-codes.ts';
import type { JoinGroupResponseInput } from '../../common/protocol/messages/11-join-group.ts';

export function errorResponse(errorCode: number): { errorCode: number } {
  return { errorCode };
}

export function errorResponseWithMessage(errorCode: number, errorMessage: string | null) {
  return { errorCode, errorMessage };
}

/** Replaces an empty protocol name by null, as JoinGroup needs it from version 7 on. */
export function withNullableProtocolName(response: JoinGroupResponseInput): JoinGroupResponseInput {
  return { ...response, protocolName: response.protocolName || null };
}

/** An error code with its own message, or else with Kafka's default text. */
export function errorFields(errorCode: number, message: string | null = null) {
  return errorResponseWithMessage(errorCode, message ?? errorInfo(errorCode).message);
}
