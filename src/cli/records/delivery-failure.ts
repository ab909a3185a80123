/**
 * @param inDoubt the failed records that may be in the log all the same
 * @param countText returns a text such as `2 of 8 records were`
 */
export function deliveryFailureText(failed: number, inDoubt: number, countText: (count: number) => string): string {
  return [
    ...(failed > inDoubt ? [`${countText(failed - inDoubt)} not delivered`] : []),
    ...(inDoubt > 0 ? [`it is unknown whether ${countText(inDoubt)} delivered`] : []),
  ].join(', and ');
}
