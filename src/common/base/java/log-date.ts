function twoDigits(value: number): string {
  return String(value).padStart(2, '0');
}

/** Formats a time like Log4j in Kafka's logs: local time, `2024-10-25 03:33:01,123`. */
export function logDate(nowMs: number): string {
  const date = new Date(nowMs);
  const day = `${date.getFullYear()}-${twoDigits(date.getMonth() + 1)}-${twoDigits(date.getDate())}`;
  const time = `${twoDigits(date.getHours())}:${twoDigits(date.getMinutes())}:${twoDigits(date.getSeconds())}`;
  return `${day} ${time},${String(date.getMilliseconds()).padStart(3, '0')}`;
}
