/**
 * Decides which instance a command means, and why. ottla's commands, the lifecycle commands and Kafka's tools all get
 * their answer here. The functions are pure; `running-clusters.ts` and `down-clusters.ts` collect their facts.
 */

/** How an instance has port 9092, the strongest claim first. */
const PORT_CLAIMS = [
  'listens',
  /** Its broker on that port is down. */
  'keeps',
  /** Another cluster of its compose project has the port. */
  'project',
  'none',
] as const;

/** An instance that a command can act on. */
export interface Candidate {
  readonly portClaim: (typeof PORT_CLAIMS)[number];
  /** Since when it is up. A restart does not change this. */
  readonly sinceMs: number;
  /** The start of its oldest ready broker, by which 0.7.0 orders instances; undefined while none is ready. */
  readonly startedAtMs: number | undefined;
}

/** An instance whose brokers are all down. The user may take it for the current one. */
export interface DownInstance {
  /** True when it has ended without being stopped. */
  readonly hasDied: boolean;
  readonly hasDefaultPort: boolean;
  /** If it has died, the time of its last start, and else that of its stop. */
  readonly atMs: number;
}

/** Why the user may mean `rival`. `order` means that 0.7.0 would choose it. */
export type Doubt<C, D> =
  { readonly kind: 'died' | 'stopped'; readonly rival: D } | { readonly kind: 'order'; readonly rival: C };

export interface ExplicitChoice {
  readonly reason: 'named' | 'selected';
  readonly name: string;
}

export interface DefaultChoice<C, D = never> {
  readonly reason: 'only' | 'port' | 'newest';
  readonly instance: C;
  /** The other candidates, the likeliest first. */
  readonly others: readonly C[];
  readonly doubt: Doubt<C, D> | undefined;
}

export interface Facts<C, D> {
  readonly named?: string | undefined;
  /** The name in OTTLA_PROFILE, or else that of `ottla profile use`. */
  readonly selected?: string | undefined;
  readonly candidates: readonly C[];
  /** Only a command that deletes or stops something needs these. */
  readonly down?: readonly D[];
}

type Rank = Pick<Candidate, 'portClaim' | 'sinceMs'>;

/** Negative when `a` comes first. */
function compareRanks(a: Rank, b: Rank): number {
  return PORT_CLAIMS.indexOf(a.portClaim) - PORT_CLAIMS.indexOf(b.portClaim) || b.sinceMs - a.sinceMs;
}

/** 0.7.0 knows only the brokers that are ready, so an instance loses its port and its age with them. */
function rankIn070({ portClaim, startedAtMs = Number.MIN_SAFE_INTEGER }: Candidate): Rank {
  return { portClaim: portClaim === 'listens' ? 'listens' : 'none', sinceMs: startedAtMs };
}

function doubtAbout<C extends Candidate, D extends DownInstance>(
  chosen: C,
  others: readonly C[],
  down: readonly D[],
): Doubt<C, D> | undefined {
  const rankOf = ({ hasDefaultPort, atMs }: D): Rank => ({
    portClaim: hasDefaultPort ? 'keeps' : 'none',
    sinceMs: atMs,
  });
  const ranked = down.toSorted((a, b) => compareRanks(rankOf(a), rankOf(b)));
  const dead = ranked.find((each) => each.hasDied && compareRanks(rankOf(each), chosen) < 0);
  if (dead !== undefined) return { kind: 'died', rival: dead };
  const [firstIn070 = chosen] = [chosen, ...others].sort((a, b) => compareRanks(rankIn070(a), rankIn070(b)));
  if (firstIn070 !== chosen) return { kind: 'order', rival: firstIn070 };
  // Whoever starts an instance after stopping the owner of the port has moved on to it.
  const owner = ranked.find((each) => each.hasDefaultPort && each.atMs > (chosen.startedAtMs ?? chosen.sinceMs));
  return owner && chosen.portClaim === 'none' ? { kind: 'stopped', rival: owner } : undefined;
}

/**
 * The named instance, else the selected one, else the only candidate, else the owner of port 9092, else the newest.
 * Candidates of equal rank keep their order.
 */
export function currentInstance<C extends Candidate, D extends DownInstance = never>(
  facts: Pick<Facts<C, D>, 'candidates' | 'down'>,
): DefaultChoice<C, D> | undefined;
export function currentInstance<C extends Candidate, D extends DownInstance = never>(
  facts: Facts<C, D> & { readonly named: string | undefined },
): ExplicitChoice | DefaultChoice<C, D> | undefined;
export function currentInstance<C extends Candidate, D extends DownInstance>({
  named,
  selected,
  candidates,
  down = [],
}: Facts<C, D>): ExplicitChoice | DefaultChoice<C, D> | undefined {
  if (named !== undefined) return { reason: 'named', name: named };
  if (selected !== undefined) return { reason: 'selected', name: selected };
  const [instance, ...others] = candidates.toSorted(compareRanks);
  if (instance === undefined) return undefined;
  const reason = others.length === 0 ? 'only' : instance.portClaim === 'none' ? 'newest' : 'port';
  return { reason, instance, others, doubt: doubtAbout(instance, others, down) };
}

/**
 * What a command does with an instance that the user has neither named nor selected.
 * @param effect `delete` for a command that deletes topics, records, groups or the like, and `stop` for one that stops nodes
 * @param canAsk false in a script
 */
export function actionFor(
  { reason, doubt }: DefaultChoice<unknown, unknown>,
  effect: 'delete' | 'stop',
  canAsk: boolean,
): 'use' | 'ask' | 'refuse' {
  if (canAsk) {
    const isDoubtful = effect === 'delete' ? doubt !== undefined : doubt?.kind === 'died';
    return reason !== 'only' || isDoubtful ? 'ask' : 'use';
  }
  // Scripts keep the target that every release has given them.
  const isRefused = effect === 'stop' ? reason !== 'only' : doubt !== undefined && doubt.kind !== 'stopped';
  return isRefused ? 'refuse' : 'use';
}
