/**
 * The names that broker operations and their fields have over HTTP, where these differ from the names in the code. The
 * other process may run another release, so wire names never change. Only the fields listed here are converted.
 */
import type { BrokerOperations } from '../../server/broker/operations.ts';

export type BrokerOperationName = keyof BrokerOperations;

/** For each field: its wire name, the names inside its value, or both. An array is described by its elements. */
type FieldNames<T> = T extends readonly (infer Element)[]
  ? FieldNames<Element>
  : { readonly [Field in keyof T]?: string | FieldNames<T[Field]> | [string, FieldNames<T[Field]>] };

type WireNames = {
  readonly [Name in BrokerOperationName]?: {
    readonly name?: string;
    readonly input?: FieldNames<Parameters<BrokerOperations[Name]>[0]>;
    readonly output?: FieldNames<Awaited<ReturnType<BrokerOperations[Name]>>>;
  };
};

const MEMBER_SESSION = { lastHeartbeatMs: 'heardMs' };

const WIRE_NAMES: WireNames = {
  diagnostics: {
    name: 'account',
    input: { endOffsetTopics: 'growingTopics', includeRejections: 'wantsRefusals' },
    output: {
      groups: { sessions: ['lives', MEMBER_SESSION], commits: { commitHistory: 'moves', isHistoryTruncated: 'isCut' } },
      fetchHistories: 'readings',
      deliveries: { testStartOffset: 'floorOffset' },
      endOffsetHistories: ['ends', { samples: 'marks' }],
      shareRanges: ['shareRuns', { isAutoReset: 'isChosen' }],
      recentlyAssigned: ['newcomers', MEMBER_SESSION],
      blockedClients: 'hindered',
      rejections: 'refusals',
    },
  },
  health: { name: 'condition', output: { fullDataDir: 'fullFolder', isOnlyBroker: 'isAlone' } },
  resetTestState: { name: 'forget' },
  markMembersStale: { name: 'letMembersYield', input: { areEvicted: 'areExpelled' } },
  findSuspectMembers: { name: 'doubtMembers', input: { probeWindowMs: 'armMs' }, output: { pollStatus: 'sign' } },
  markMembersPolled: { name: 'trustMembers' },
  expireMember: { input: { selector: 'choice' } },
  requests: { output: { truncatedApis: 'cutApis' } },
  viewState: {
    output: { groups: { polledIds: 'trustedIds' }, hasConsumers: 'hasReaders' },
  },
};

/** Returns the function that renames the fields of a value, or of each of its elements. */
function renamerOf(names: unknown, isToWire: boolean): (value: unknown) => unknown {
  if (!names) return (value) => value;
  const renames = new Map(
    Object.entries(names).map(([name, entry]) => {
      const [wireName, inner] = typeof entry === 'string' ? [entry] : Array.isArray(entry) ? entry : [name, entry];
      return [isToWire ? name : wireName, { to: isToWire ? wireName : name, convert: renamerOf(inner, isToWire) }];
    }),
  );
  const renameFields = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value;
    if (Array.isArray(value)) return value.map(renameFields);
    return Object.fromEntries(
      Object.entries(value).map((entry) => {
        const rename = renames.get(entry[0]);
        return rename === undefined ? entry : [rename.to, rename.convert(entry[1])];
      }),
    );
  };
  return renameFields;
}

export function wireNameOf(operation: BrokerOperationName): string {
  return WIRE_NAMES[operation]?.name ?? operation;
}

export function toWire(operation: BrokerOperationName, part: 'input' | 'output', value: unknown): unknown {
  return renamerOf(WIRE_NAMES[operation]?.[part], true)(value);
}

export function fromWire(operation: BrokerOperationName, part: 'input' | 'output', value: unknown): unknown {
  return renamerOf(WIRE_NAMES[operation]?.[part], false)(value);
}
