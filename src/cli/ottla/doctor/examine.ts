/**
 * Runs `ottla doctor`: checks a cluster through an admin client, and merges the findings with those of local ottla
 * brokers.
 */
import { Doctor, type DoctorResult } from '../../../admin/doctor/diagnose.ts';
import { finalizeDiagnosis, mergeBrokerDiagnoses } from '../../../admin/doctor/diagnosis.ts';
import { CLIENTS_NOT_EXAMINED } from '../../../admin/doctor/gaps.ts';
import { CONTROLLER_IS_ACTIVE } from '../../../admin/doctor/rules/cluster.ts';
import type { Diagnosis, Finding } from '../../../admin/doctor/types.ts';
import { unknownGroupFindings, unknownTopicFindings } from '../../../admin/doctor/unknown-names.ts';
import { RecordCounter } from '../../../admin/inspect/record-counter.ts';
import { GroupObserver } from '../../../admin/inspect/status/observer.ts';
import { hasLag } from '../../../admin/inspect/status/offset-history.ts';
import { MIN_OBSERVATION_MS } from '../../../admin/inspect/status/stalls.ts';
import type { GroupEvidence } from '../../../admin/inspect/status/types.ts';
import { beginSnapshot } from '../../../client/admin/snapshot.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { CLUSTER_CHECK_SETTING } from '../../../client/connections/cluster-guard.ts';
import type { ConnectionEvent } from '../../../client/environment.ts';
import { KafkaClient } from '../../../client/index.ts';
import { withClientDefaults } from '../../../client/timeout-defaults.ts';
import { DOCTOR_CLIENT_ID } from '../../../common/base/client-ids.ts';
import { causesOf } from '../../../common/base/errors.ts';
import { connectsToLoopback } from '../../../common/base/hosts.ts';
import { KafkaError } from '../../../common/base/kafka-error.ts';
import { silentLogger } from '../../../common/base/logger.ts';
import { PeerError } from '../../../common/network/errors.ts';
import { adminTimeoutProperties, mayBeListening, openTarget } from '../../connection/ottla-session.ts';
import { principalOf } from '../../connection/security/missing-permissions.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { ErrorCode } from '../../framework/error.ts';
import type { CommandResult } from '../../framework/render.ts';
import { localDiagnostics } from '../../instances/local-diagnostics.ts';
import { commandPrefixFor } from '../../targeting/suggested-command.ts';
import {
  AdvertisedAddressTracker,
  misroutedFindings,
  unreachableAddressFindings,
  withUnreachableAddresses,
} from './advertised.ts';
import { type BrokerDiagnoses, fetchBrokerDiagnoses } from './broker-diagnoses.ts';
import { diagnosisText } from './print.ts';

/** A local broker responds within milliseconds. A remote one gets Kafka's default connection setup timeout. */
const LOCAL_TIMEOUT_MS = 5000;
const REMOTE_TIMEOUT_MS = 10_000;
const EXIT_PROBLEMS = 1;
const EXIT_UNREACHABLE = 2;
/** Traffic to a cluster that the user has named may be slow or cost money. */
const FETCH_LIMITS = { maxBytes: 16_000_000, maxOffsets: 2_000_000 };

export interface DoctorCommandOptions {
  readonly group?: string;
  readonly topic?: string;
}

interface DoctorReport extends Required<Diagnosis> {
  /** With exit code 2: why no broker responds. */
  readonly error?: string;
  /** The code of that error. */
  readonly code?: ErrorCode;
}

function timeoutFor(addresses: string): number {
  const isLocal = addresses.split(',').every((address) => connectsToLoopback(parseHostPort(address)?.host ?? ''));
  return isLocal ? LOCAL_TIMEOUT_MS : REMOTE_TIMEOUT_MS;
}

export async function runDoctor(
  options: DoctorCommandOptions,
  io: CommandContext,
): Promise<CommandResult<DoctorReport>> {
  const { target, settings } = await openTarget(io);
  const { bootstrapServers: addresses } = target;
  const resultOf = (json: DoctorReport, exitCode: number) => ({
    json,
    view: () => diagnosisText(json, options.group, io),
    exitCode,
  });
  const properties = withClientDefaults(
    adminTimeoutProperties(timeoutFor(addresses)).set('client.id', DOCTOR_CLIENT_ID),
    settings,
  );
  // The doctor only reads, and must see when an advertised address leads to another cluster.
  properties.set(CLUSTER_CHECK_SETTING, 'false');
  let client: KafkaClient | undefined;
  let hasApiVersions = false;
  const closedByBroker = new Set<string>();
  const advertised = new AdvertisedAddressTracker();
  try {
    // Fail fast: a client would keep retrying.
    if (!(await mayBeListening(addresses, io))) throw new KafkaError('NETWORK_EXCEPTION');
    const { clock, random } = io;
    const onConnectionEvent = (event: ConnectionEvent): void => {
      advertised.onConnectionEvent(event);
      if (event.isBroker !== true) return;
      // On a timeout it is the doctor that closes the connection.
      const isClosedByBroker = causesOf(event.error).some(
        (cause) => cause instanceof PeerError && cause.kind !== 'silent',
      );
      if (isClosedByBroker) closedByBroker.add(`${event.host}:${event.port}`);
      else hasApiVersions = true;
    };
    client = await KafkaClient.create('admin', properties, {
      clock,
      random,
      softwareName: DOCTOR_CLIENT_ID,
      guard: target.guard,
      logger: { ...silentLogger, onConnectionEvent, onResponse: advertised.onResponse },
    });
    beginSnapshot(client, settings);
    const prefix = { ...commandPrefixFor(target, io), principal: principalOf(client) };
    const diagnosticsSource = localDiagnostics(client, io);
    const admin = client;
    let brokerDiagnoses: Promise<BrokerDiagnoses> | undefined;
    let misrouted: Promise<Finding[]> | undefined;
    const queryBrokers = () => (brokerDiagnoses ??= fetchBrokerDiagnoses(admin, io));
    const counter = new RecordCounter(target.isExplicit ? FETCH_LIMITS : undefined);
    const doctor = new Doctor(client, {
      prefix,
      observer: new GroupObserver(diagnosticsSource, prefix, { counter }),
      missingHistory: diagnosticsSource.unavailableReason,
      // Start both early, because they block on an unresponsive broker. A failure is thrown below.
      onConnected() {
        misrouted ??= misroutedFindings(admin);
        queryBrokers().catch(() => {});
      },
      hasActiveController: async () =>
        (await queryBrokers()).diagnoses.some((it) => it?.checked.includes(CONTROLLER_IS_ACTIVE)),
    });
    const examination = await examineWithResample(client, doctor, options.group, io);
    const { context } = examination;
    const findings = withUnreachableAddresses(examination.findings, client).map((finding) =>
      advertised.explain(finding, context.cluster),
    );
    const all = addBrokerDiagnoses({ ...examination, findings }, await queryBrokers());
    const otherCluster = advertised.clusterMismatchFinding(addresses);
    // Other findings would be about the wrong brokers.
    const wrongAddresses = otherCluster ? [otherCluster] : ((await misrouted) ?? []);
    const unknown =
      wrongAddresses.length > 0
        ? []
        : [
            ...(await unknownGroupFindings(client, options.group, context)),
            ...(await unknownTopicFindings(client, options.topic, context)),
          ];
    const filtered = finalizeDiagnosis(all, (about) => matchesFilter({ about }, options, examination));
    const reported = wrongAddresses.length > 0 ? wrongAddresses : [...unknown, ...filtered.findings];
    const hasProblems = reported.some(({ severity }) => severity === 'problem');
    const headline = hasProblems ? null : filtered.headline;
    return resultOf({ ...filtered, findings: reported, headline }, hasProblems ? EXIT_PROBLEMS : 0);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    const addressFindings = unreachableAddressFindings(client);
    if (addressFindings.length > 0)
      return resultOf(finalizeDiagnosis({ findings: addressFindings, checked: [] }), EXIT_PROBLEMS);
    const { diagnoseUnreachable } = await import('./unreachable.ts');
    const securityProtocol = client?.config.securityProtocol ?? 'PLAINTEXT';
    const hasResponded = advertised.hasResponded || (hasApiVersions && closedByBroker.size === 0);
    const findings = await diagnoseUnreachable(
      addresses,
      { error, securityProtocol, closedByBroker, hasResponded },
      io,
    );
    const message = `${io.name}: ${findings.map(({ sentence }) => sentence).join(' ')}`;
    const code = error.errorName.includes('SASL') ? (error.errorName as ErrorCode) : 'BROKER_UNREACHABLE';
    return resultOf({ ...finalizeDiagnosis({ findings, checked: [] }), error: message, code }, EXIT_UNREACHABLE);
  } finally {
    client?.close();
  }
}

/** Adds what only brokers know: their own findings, and the commands that start missing nodes again. */
function addBrokerDiagnoses(
  { findings, skipped: notes, checked, context }: DoctorResult,
  { diagnoses, skipped }: BrokerDiagnoses,
): Diagnosis {
  const brokerFindings = diagnoses.flatMap((diagnosis) => diagnosis?.findings ?? []);
  const enriched = findings.map((finding) => {
    const { node, topic, group } = finding.about;
    const hasOtherCommand = ({ rule, about, command, commandPurpose }: Finding): boolean =>
      rule === finding.rule &&
      about.node === node &&
      about.topic === topic &&
      command !== null &&
      commandPurpose !== finding.commandPurpose;
    return group === undefined ? (brokerFindings.find(hasOtherCommand) ?? finding) : finding;
  });
  // `verdicts` are the statuses of the consumer groups.
  const clientDiagnosis = { findings: [...enriched, ...notes], checked, verdicts: [...context.statuses.values()] };
  // A broker that cannot be reached has not rejected anything.
  const warning = context.cluster.unresponsive.size === 0 ? skipped : undefined;
  if (diagnoses.length === 0) return clientDiagnosis;
  const withoutSkippedNote = (list: readonly Finding[]): Finding[] =>
    list.filter(({ rule }) => rule !== CLIENTS_NOT_EXAMINED);
  const all = mergeBrokerDiagnoses(
    { ...clientDiagnosis, findings: withoutSkippedNote(clientDiagnosis.findings) },
    diagnoses,
  );
  return warning === undefined ? all : { ...all, findings: [...withoutSkippedNote(all.findings), warning] };
}

/**
 * Without broker-side history, as on an external cluster, one sample cannot show whether a group advances. So the
 * doctor takes a second one.
 */
async function examineWithResample(
  client: KafkaClient,
  doctor: Doctor,
  groupId: string | undefined,
  io: CommandContext,
) {
  const first = await doctor.examine(groupId);
  const groupsToResample = first.context.evidence.filter(needsSecondSample);
  if (groupsToResample.length === 0) return first;
  const groups =
    groupsToResample.length === 1 ? `group ${groupsToResample[0]?.groupId}` : `${groupsToResample.length} groups`;
  io.showStatus?.(`watching ${groups} for ${Math.ceil(MIN_OBSERVATION_MS / 1000)} seconds`);
  await client.sleep(MIN_OBSERVATION_MS);
  const second = await doctor.examine(groupId);
  io.showStatus?.('');
  return second;
}

function needsSecondSample({ history, members, state, groupType, partitions }: GroupEvidence): boolean {
  if (history !== null || members.length === 0) return false;
  // The only finding about a share group that needs time is a long transaction.
  if (groupType === 'share') return partitions.some(({ transaction }) => transaction !== null);
  return state === 'NotReady' || partitions.some(hasLag);
}

/**
 * True for findings whose subject (`about`) is the `--group` or a topic that it consumes, and the `--topic` or a group
 * that consumes it.
 */
function matchesFilter(
  { about }: Pick<Finding, 'about'>,
  { group, topic }: DoctorCommandOptions,
  { context }: DoctorResult,
): boolean {
  const topicsOf = (groupId: string | undefined): ReadonlySet<string> => {
    const found = context.groups.find((candidate) => candidate.groupId === groupId);
    return new Set([
      ...(found?.partitions ?? []).map((partition) => partition.topic),
      ...(found?.members ?? []).flatMap(({ subscribedTopics }) => subscribedTopics),
    ]);
  };
  if (group !== undefined && about.group !== group && !topicsOf(group).has(about.topic ?? '')) return false;
  return topic === undefined || about.topic === topic || topicsOf(about.group).has(topic);
}
