/** The response to GET /_/topics/retention. It lacks the topics whose configs cannot be read. */
export type TopicRetentions = readonly (readonly [topic: string, retention: string])[];

/** The response to GET /_/topics/TOPIC/positions. */
export interface TopicPositions {
  readonly partitions: readonly {
    readonly partition: number;
    readonly hasLeader: boolean;
    readonly startOffset: number;
    readonly endOffset: number;
  }[];
  readonly groups: readonly {
    readonly groupId: string;
    readonly isRebalancing: boolean;
    /** By partition number. In a share group, a partition can have several members. */
    readonly positions: readonly {
      readonly offset: number | null;
      readonly lag: number | null;
      /** Set when `lag` may include offsets without a record, because they were not read. */
      readonly isLagEstimate?: true | undefined;
      readonly members: readonly string[];
    }[];
  }[];
}
