/** The Apache Kafka release that these tools follow; `--version` prints it. */
export const KAFKA_VERSION = '4.4.0';
/** The commit of that release; some tools print it too. */
export const KAFKA_COMMIT = '1156b2752aaa28ea';
