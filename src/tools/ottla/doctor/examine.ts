import { causesOf } from '../../../base/errors.ts';
import { KafkaError } from '../../../base/kafka-error.ts';
import { silentLogger } from '../../../base/logger.ts';
import { DOCTOR_CLIENT_ID } from '../../../base/own-clients.ts';
import { beginSnapshot } from '../../../client/admin/snapshot.ts';
import { parseHostPort } from '../../../client/connections/bootstrap.ts';
import { CLUSTER_CHECK_SETTING } from '../../../client/connections/cluster-guard.ts';
import type { NodeNews } from '../../../client/environment.ts';
import { KafkaClient } from '../../../client/index.ts';
import { withOwnDefaults } from '../../../client/own-defaults.ts';
import { Doctor, type Examination } from '../../../doctor/diagnose.ts';
import { concluded, withBrokers } from '../../../doctor/diagnosis.ts';
import { CLIENTS_NOT_EXAMINED } from '../../../doctor/gaps.ts';
import { CONTROLLER_IS_ACTIVE } from '../../../doctor/rules/cluster.ts';
import type { Diagnosis, Finding } from '../../../doctor/types.ts';
import { unknownGroup, unknownTopic } from '../../../doctor/unknown-names.ts';
import { RecordCounter } from '../../../inspect/record-counter.ts';
import { GroupObserver } from '../../../inspect/status/observer.ts';
import { isWaiting } from '../../../inspect/status/offset-history.ts';
import { WATCH_MS } from '../../../inspect/status/stalls.ts';
import type { GroupEvidence } from '../../../inspect/status/types.ts';
import { PeerError } from '../../../network/errors.ts';
import { mayBeListening, openTarget, timeoutsOf } from '../../connection/ottla-session.ts';
import { principalOf } from '../../connection/security/missing-permissions.ts';
import type { CommandContext } from '../../framework/context.ts';
import type { ErrorCode } from '../../framework/error.ts';
import type { Result } from '../../framework/render.ts';
import { localAccounts } from '../../instances/local-accounts.ts';
import { LOCAL_HOST } from '../../instances/local-broker.ts';
import { commandPrefixFor } from '../../targeting/suggested-command.ts';
import { AdvertisedAddresses, cutOffFindings, misroutedFindings, withCutOff } from './advertised.ts';
import { type InsideAnswers, insideFindings } from './inside.ts';
import { diagnosisText } from './print.ts';

/** A local broker responds within milliseconds. A remote one gets Kafka's default connection setup timeout. */
const LOCAL_TIMEOUT_MS = 5000;
const TIMEOUT_MS = 10_000;
const PROBLEMS = 1;
const UNREACHABLE = 2;
/** Traffic to a cluster that the user has named may be slow or cost money. */
const FETCH_LIMITS = { maxBytes: 16_000_000, maxOffsets: 2_000_000 };

export interface DoctorOptions {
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
  const isLocal = addresses.split(',').every((address) => LOCAL_HOST.test(parseHostPort(address)?.host ?? ''));
  return isLocal ? LOCAL_TIMEOUT_MS : TIMEOUT_MS;
}

export async function examine(options: DoctorOptions, io: CommandContext): Promise<Result<DoctorReport>> {
  const { target, settings } = await openTarget(io);
  const { bootstrapServers: addresses } = target;
  const resultOf = (json: DoctorReport, exitCode: number) => ({
    json,
    view: () => diagnosisText(json, options.group, io),
    exitCode,
  });
  const properties = withOwnDefaults(timeoutsOf(timeoutFor(addresses)).set('client.id', DOCTOR_CLIENT_ID), settings);
  // The doctor only reads, and must see when an advertised address leads to another cluster.
  properties.set(CLUSTER_CHECK_SETTING, 'false');
  let client: KafkaClient | undefined;
  let hasGreeted = false;
  const hungUp = new Set<string>();
  const advertised = new AdvertisedAddresses();
  try {
    // Fail fast: a client would keep retrying.
    if (!(await mayBeListening(addresses, io))) throw new KafkaError('NETWORK_EXCEPTION');
    const { clock, random } = io;
    const nodeNews = (event: NodeNews): void => {
      advertised.onConnectionEvent(event);
      if (event.isBroker !== true) return;
      // On a timeout it is the doctor that closes the connection.
      const isClosedByBroker = causesOf(event.error).some(
        (cause) => cause instanceof PeerError && cause.kind !== 'silent',
      );
      if (isClosedByBroker) hungUp.add(`${event.host}:${event.port}`);
      else hasGreeted = true;
    };
    client = await KafkaClient.create('admin', properties, {
      clock,
      random,
      softwareName: DOCTOR_CLIENT_ID,
      guard: target.guard,
      logger: { ...silentLogger, nodeNews, answered: advertised.answered },
    });
    beginSnapshot(client, settings);
    const prefix = { ...commandPrefixFor(target, io), principal: principalOf(client) };
    const accounts = localAccounts(client, io);
    const admin = client;
    let asked: Promise<InsideAnswers> | undefined;
    let misrouted: Promise<Finding[]> | undefined;
    const askBrokers = () => (asked ??= insideFindings(admin, io));
    const counter = new RecordCounter(target.isNamed ? FETCH_LIMITS : undefined);
    const doctor = new Doctor(client, {
      prefix,
      observer: new GroupObserver(accounts, prefix, { counter }),
      missingHistory: accounts.missing,
      // Start both early, because they block on an unresponsive broker. A failure is thrown below.
      onConnected() {
        misrouted ??= misroutedFindings(admin);
        askBrokers().catch(() => {});
      },
      knowsController: async () =>
        (await askBrokers()).diagnoses.some((it) => it?.checked.includes(CONTROLLER_IS_ACTIVE)),
    });
    const examination = await examineTwice(client, doctor, options.group, io);
    const { facts } = examination;
    const findings = withCutOff(examination.findings, client).map((finding) =>
      advertised.explain(finding, facts.cluster),
    );
    const all = withInside({ ...examination, findings }, await askBrokers());
    const otherCluster = advertised.otherCluster(addresses);
    // Other findings would be about the wrong brokers.
    const wrongAddresses = otherCluster ? [otherCluster] : ((await misrouted) ?? []);
    const unknown =
      wrongAddresses.length > 0
        ? []
        : [
            ...(await unknownGroup(client, options.group, facts)),
            ...(await unknownTopic(client, options.topic, facts)),
          ];
    const wanted = concluded(all, (about) => isWanted({ about }, options, examination));
    const shown = wrongAddresses.length > 0 ? wrongAddresses : [...unknown, ...wanted.findings];
    const hasProblems = shown.some(({ severity }) => severity === 'problem');
    const headline = hasProblems ? null : wanted.headline;
    return resultOf({ ...wanted, findings: shown, headline }, hasProblems ? PROBLEMS : 0);
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error;
    const cutOff = cutOffFindings(client);
    if (cutOff.length > 0) return resultOf(concluded({ findings: cutOff, checked: [] }), PROBLEMS);
    const { unreachable } = await import('./unreachable.ts');
    const securityProtocol = client?.config.securityProtocol ?? 'PLAINTEXT';
    const hasAnswered = advertised.hasAnswered || (hasGreeted && hungUp.size === 0);
    const findings = await unreachable(addresses, { error, securityProtocol, hungUp, hasAnswered }, io);
    const message = `${io.name}: ${findings.map(({ sentence }) => sentence).join(' ')}`;
    const code = error.errorName.includes('SASL') ? (error.errorName as ErrorCode) : 'BROKER_UNREACHABLE';
    return resultOf({ ...concluded({ findings, checked: [] }), error: message, code }, UNREACHABLE);
  } finally {
    client?.close();
  }
}

/** Adds what only brokers know: their own findings, and the commands that start missing nodes again. */
function withInside(
  { findings, skipped: notes, checked, facts }: Examination,
  { diagnoses, skipped }: InsideAnswers,
): Diagnosis {
  const inside = diagnoses.flatMap((diagnosis) => diagnosis?.findings ?? []);
  const better = findings.map((finding) => {
    const { node, topic, group } = finding.about;
    const hasOtherCommand = ({ rule, about, command, commandPurpose }: Finding): boolean =>
      rule === finding.rule &&
      about.node === node &&
      about.topic === topic &&
      command !== null &&
      commandPurpose !== finding.commandPurpose;
    return group === undefined ? (inside.find(hasOtherCommand) ?? finding) : finding;
  });
  const own = { findings: [...better, ...notes], checked, verdicts: [...facts.statuses.values()] };
  // A broker that cannot be reached has not rejected anything.
  const warning = facts.cluster.silent.size === 0 ? skipped : undefined;
  if (diagnoses.length === 0) return own;
  const withoutGap = (some: readonly Finding[]): Finding[] => some.filter(({ rule }) => rule !== CLIENTS_NOT_EXAMINED);
  const all = withBrokers({ ...own, findings: withoutGap(own.findings) }, diagnoses);
  return warning === undefined ? all : { ...all, findings: [...withoutGap(all.findings), warning] };
}

/**
 * Without broker-side history, as on an external cluster, one sample cannot show whether a group advances. So the
 * doctor takes a second one.
 */
async function examineTwice(client: KafkaClient, doctor: Doctor, groupId: string | undefined, io: CommandContext) {
  const first = await doctor.examine(groupId);
  const busy = first.facts.evidence.filter(needsSecondLook);
  if (busy.length === 0) return first;
  const groups = busy.length === 1 ? `group ${busy[0]?.groupId}` : `${busy.length} groups`;
  io.showStatus?.(`watching ${groups} for ${Math.ceil(WATCH_MS / 1000)} seconds`);
  await client.sleep(WATCH_MS);
  const second = await doctor.examine(groupId);
  io.showStatus?.('');
  return second;
}

function needsSecondLook({ account, members, state, groupType, partitions }: GroupEvidence): boolean {
  if (account !== null || members.length === 0) return false;
  // The only finding about a share group that needs time is a long transaction.
  if (groupType === 'share') return partitions.some(({ transaction }) => transaction !== null);
  return state === 'NotReady' || partitions.some(isWaiting);
}

/** True for findings about the group and the topic of the command line, and about things that they need. */
function isWanted({ about }: Pick<Finding, 'about'>, { group, topic }: DoctorOptions, { facts }: Examination): boolean {
  const topicsOf = (groupId: string | undefined): ReadonlySet<string> => {
    const found = facts.groups.find((candidate) => candidate.groupId === groupId);
    return new Set([
      ...(found?.partitions ?? []).map((partition) => partition.topic),
      ...(found?.members ?? []).flatMap(({ subscribedTopics }) => subscribedTopics),
    ]);
  };
  if (group !== undefined && about.group !== group && !topicsOf(group).has(about.topic ?? '')) return false;
  return topic === undefined || about.topic === topic || topicsOf(about.group).has(topic);
}
