/** What a running command knows about its target cluster. The code in `targeting` fills it in. */

import type { GroupObserver } from '../../admin/inspect/status/observer.ts';
import type { ClusterGuard } from '../../client/connections/cluster-guard.ts';
import type { Message } from '../../common/base/text/hint.ts';
import type { Tunnel } from '../../common/network/tunnels.ts';
import type { SettingsLayer } from '../../common/security/client-settings/layers.ts';

export interface TargetOptions {
  readonly bootstrapServer?: string | undefined;
  readonly profile?: string | undefined;
  /** A file of client settings. */
  readonly commandConfig?: string | undefined;
  readonly commandProperty?: Readonly<Record<string, string>> | undefined;
  /** The tunnels of `--connect-to`, with commas between them. */
  readonly connectTo?: string | undefined;
  /** The option of a Kafka tool that has given each of these properties. */
  readonly propertyOptions?: ReadonlyMap<string, string> | undefined;
}

/** A cluster that `--profile` can select: a saved connection profile, or a local instance. */
export interface NamedCluster {
  readonly name: string;
  /** Such as `the profile staging`. */
  readonly description: string;
  readonly bootstrapServers: string;
  /** Known for a local instance. */
  readonly clusterId?: string | undefined;
  readonly layer: SettingsLayer | undefined;
  readonly isReadOnly: boolean;
  /** Returns the URL of its schema registry. Throws TargetError for a variable without a value. */
  readonly registryUrl?: (() => string) | undefined;
}

/** A profile that is read-only, or may be. */
export interface ReadOnlyProfile {
  readonly name: string;
  /** Undefined when it cannot be read from the file. */
  readonly bootstrapServers: string | undefined;
  /** The cluster ID last seen at that address. */
  readonly clusterId: string | undefined;
  /** Why the file is invalid, with a hint. */
  readonly problem: string | undefined;
}

/** The sources of a target's address, in order of precedence. 'the usual address' is the default, localhost:9092. */
export type TargetOrigin =
  | '--bootstrap-server'
  | '-X'
  | '--profile'
  | '--command-config'
  | 'OTTLA_URL'
  | 'OTTLA_COMMAND_CONFIG'
  | 'OTTLA_BOOTSTRAP_SERVERS'
  | 'OTTLA_PROFILE'
  | 'ottla profile use'
  | 'one of several local brokers'
  | 'the only local broker'
  | 'the usual address';

export interface TargetAddress {
  readonly bootstrapServers: string;
  readonly origin: TargetOrigin;
  /** The origin for display, such as `from OTTLA_BOOTSTRAP_SERVERS`. */
  readonly source: string;
  readonly profile?: NamedCluster;
  /** The name of the auto-discovered local instance. */
  readonly instanceName?: string | undefined;
  /** The cluster of that instance. */
  readonly clusterId?: string | undefined;
  /** The value of OTTLA_URL, when the address is from there. */
  readonly url?: URL;
}

/** The cluster that a command connects to, with its client settings. */
export interface Target extends TargetAddress {
  /** False when the address was auto-discovered on this machine, or is the default. */
  readonly isExplicit: boolean;
  /** The client properties from each source (profile, file, command line), as written. Later layers take precedence. */
  readonly layers: readonly SettingsLayer[];
  /** The tunnels of `--connect-to` and of the layers. */
  readonly tunnels: readonly Tunnel[];
  /** The value of `--connect-to`, for suggested commands. */
  readonly connectTo: string | undefined;
  /** The file among the layers. */
  readonly commandConfig: string | undefined;
  /** Warnings about address sources that are set but overridden. */
  readonly overrideWarnings: readonly string[];
  /** Pins all clients of the command to one cluster. */
  readonly guard: ClusterGuard;
  /** The name of the read-only profile to whose cluster the address belongs. */
  readonly readOnlyProfile?: string | undefined;
  /** The selected read-only profile, when only the cluster id can tell whether the address belongs to it. */
  readonly selectedReadOnly?: ReadOnlyProfile | undefined;
}

/** The target of a running command. */
export interface TargetState {
  /** The options on the command line; undefined when it has none. */
  options?: TargetOptions | undefined;
  /** An option that was given twice with different values. */
  repeatedOption?: string | undefined;
  resolved?: Target;
  /** The explanation for a rejected change, when the command line has not named the read-only profile. */
  readOnlyHint?: Message | undefined;
  /** The settings that came from pipes, which can be read only once. */
  pipedLayers?: ReadonlyMap<string, SettingsLayer>;
  /** The option that repeats the address in a suggested command; by default `--bootstrap-server`. */
  addressOption?: string;
  /** The origins of the settings that come from elsewhere than the target's layers, such as an option of the tool. */
  readonly origins: Map<string, string>;
  /** The consumer group offset history, which the next run of `--watch` extends. */
  groupHistory?: {
    readonly clusterId: unknown;
    readonly observer: GroupObserver;
    missingHistory(): string | undefined;
  };
}

/** The kinds of client that a command has. `group` is a consumer that joins a group. */
export type ClientUse = 'admin' | 'producer' | 'consumer' | 'group';
