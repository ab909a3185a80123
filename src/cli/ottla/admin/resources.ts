/** The parts that `ottla acls`, `users`, `configs` and `brokers` share. */

import {
  type ItemReport,
  type ItemResult,
  itemReport,
  resultWithPermissionHint,
} from '../../../admin/operations/outcome.ts';

/** The strings used to report the outcome of a change. */
export interface ChangeLabels {
  /** Completes "the user was ...", such as `deleted`. */
  readonly pastTense: string;
  /** The permission that the change needs. */
  readonly permission: string;
  /** The command that shows whether the change is made. */
  readonly showCommand: string;
}

/** @param item such as `user bob` */
export function createItemReport(labels: ChangeLabels, name: string, item: string, result: ItemResult): ItemReport {
  return itemReport(
    name,
    item,
    labels.pastTense,
    resultWithPermissionHint(result, labels.permission),
    () => labels.showCommand,
  );
}
