import { flag, long, type OptionDeclarations, text } from '../../framework/tool-options/jopt.ts';

/** The options shared by kafka-consumer-perf-test and kafka-share-consumer-perf-test. */
export const PERF_TEST_OPTIONS = {
  'command-config': text('config file', 'Config properties file.'),
  'print-metrics': flag('Print out the metrics.'),
  'show-detailed-stats': flag(
    'If set, stats are reported for each reporting interval as configured by reporting-interval.',
  ),
  timeout: long('milliseconds', 'The maximum allowed time in milliseconds between returned records.', {
    takes: 'optional argument',
    defaults: ['10000'],
  }),
  messages: long(
    'count',
    '(DEPRECATED) The number of records to consume. This option will be removed in a future version. Use --num-records instead.',
  ),
  'num-records': long('count', 'REQUIRED: The number of records to consume.'),
  'reporting-interval': long('interval_ms', 'Interval in milliseconds at which to print progress info.', {
    defaults: ['5000'],
  }),
  'date-format': text(
    'date format',
    'The date format to use for formatting the time field. See java.text.SimpleDateFormat for options.',
    { defaults: ['yyyy-MM-dd HH:mm:ss:SSS'] },
  ),
  'hide-header': flag('If set, skips printing the header for the stats.'),
} satisfies OptionDeclarations;
