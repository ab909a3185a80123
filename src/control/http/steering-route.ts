import type { BrokerSteering } from '../../broker/steering.ts';
import type { ControlConsent } from '../../cluster/control-consent.ts';
import { HttpError, type Route, type RouteRequest } from '../../http/answer.ts';
import { STEERING_PATH } from '../remote.ts';
import { checkConsent } from './consent.ts';
import { answerOf } from './errors.ts';

/** The orders that neither destroy nor disturb. */
const HARMLESS: ReadonlySet<string> = new Set<keyof BrokerSteering>(['clientProblems']);

/** The route at which a broker takes the orders of other processes; `remote.ts` sends them. */
export function steeringRoute(steering: BrokerSteering, consent: () => ControlConsent): Route {
  const obey = async (request: RouteRequest, order: string): Promise<unknown> => {
    if (!Object.hasOwn(steering, order)) throw new HttpError(404, `this broker knows no order ${order.slice(0, 100)}`);
    if (!HARMLESS.has(order)) checkConsent(consent(), request, order);
    const { input } = await request.json();
    return { output: await Reflect.apply(steering[order as keyof BrokerSteering], steering, [input]) };
  };
  return {
    method: 'POST',
    path: `${STEERING_PATH}:order`,
    handle: (request) => answerOf(() => obey(request, request.params['order'] ?? '')),
  };
}
