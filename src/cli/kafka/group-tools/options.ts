import { ADMIN_CONFIG, flag, long, text } from '../../framework/tool-options/jopt.ts';

/** The options that say what `--reset-offsets` does with its plan. */
export const MODE_OPTIONS = {
  'dry-run': flag(
    'Output offset reset information without executing the operation. Supported operation: reset-offsets.',
  ),
  execute: flag('Execute the offset reset operation. Supported operation: reset-offsets.'),
  export: flag(
    'Generate offset reset information in CSV format for export to a file. Supported operation: reset-offsets.',
  ),
};

/** The options that say which offsets `--reset-offsets` sets. */
export const SCENARIO_OPTIONS = {
  'to-offset': long('offset', 'Reset offsets to a specific offset.'),
  'from-file': text('path to CSV file', 'Reset offsets to values defined in CSV file.'),
  'to-datetime': text('datetime', "Reset offsets to offset from datetime. Format: 'YYYY-MM-DDThh:mm:ss.sss'"),
  'by-duration': text('duration', "Reset offsets by duration from current timestamp. Format: 'PnDTnHnMnS'"),
  'to-earliest': flag('Reset offsets to earliest offset.'),
  'to-latest': flag('Reset offsets to latest offset.'),
  'to-current': flag('Reset offsets to current offset.'),
  'shift-by': long(
    'number-of-offsets',
    "Reset offsets shifting current offset by 'n', where 'n' can be positive or negative.",
  ),
};

/** The options of the admin client in kafka-share-groups and kafka-streams-groups. */
export const ADMIN_OPTIONS = {
  timeout: long(
    'timeout (ms)',
    'The timeout that can be set for some use cases. For example, it can be used when describing the group to specify the maximum amount of time in milliseconds to wait before the group stabilizes.',
    { defaults: ['30000'] },
  ),
  'command-config': ADMIN_CONFIG,
};
