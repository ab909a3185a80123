/** The rules without a `find`: the examination itself gives their findings, while it connects and collects the facts. */
import { type Rule, rule } from '../rule.ts';

/** The reasons why no broker answers at an address. `tools/ottla/doctor/unreachable.ts` finds them. */
const connection = rule({
  names: [
    'wrong-address',
    'unknown-host',
    'nothing-listens',
    'http-port',
    'silent-port',
    'no-answer',
    'tls-port',
    'needless-tls',
    'tls-failed',
    'certificate-expired',
    'certificate-untrusted',
    'certificate-of-other-host',
    'client-certificate',
    'missing-login',
    'needless-login',
    'wrong-mechanism',
    'wrong-password',
  ],
  needs: [],
  healthy: null,
});

export type ConnectionRule = (typeof connection.names)[number];

export const EXAMINATION_RULES: readonly Rule[] = [
  connection,
  // addresses.ts
  rule({ names: ['advertised-address-unreachable', 'other-cluster'], needs: [], healthy: null }),
  // unknown-names.ts
  rule({
    names: ['no-such-group', 'no-such-topic', 'group-not-examined', 'topic-not-examined'],
    needs: [],
    healthy: null,
  }),
  // hidden.ts and unseen.ts
  rule({
    names: ['not-examined', 'clients-not-examined', 'history-not-examined'],
    needs: [],
    healthy: null,
    isDoubt: true,
  }),
];
