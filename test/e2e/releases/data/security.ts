/** Credentials, certificates and ACLs, on the broker and in profiles. */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { freePort } from '../../../support/processes.ts';
import type { Machine } from '../harness.ts';
import { checkOrders, KEEP_OFFSETS, read, writeOrders } from './contents.ts';
import { dataKind } from './kind.ts';

/** Writes client settings for a SCRAM user, and returns the option that names them. */
function scramLogin(machine: Machine, user: string, password: string, others: string): string {
  const login = `org.apache.kafka.common.security.scram.ScramLoginModule required username="${user}" password="${password}";`;
  machine.write(`${user}.properties`, `${others}\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${login}\n`);
  return `--command-config ${user}.properties`;
}

/** Lets all commands authenticate as the admin, and returns those client settings. */
function useAdmin(machine: Machine): string {
  machine.env['OTTLA_COMMAND_CONFIG'] = machine.expand('$DATA/client.properties');
  return readFileSync(machine.env['OTTLA_COMMAND_CONFIG'], 'utf8');
}

const readCa = (machine: Machine): string => readFileSync(machine.expand('$DATA/ottla-ca.pem'), 'utf8');

const CENTURY_MS = 100 * 365 * 86_400_000;
const SECURED = [
  `--user admin:secret --tls --acls ${KEEP_OFFSETS} --override delegation.token.secret.key=key`,
  `--override delegation.token.max.lifetime.ms=${CENTURY_MS} --override delegation.token.expiry.time.ms=${CENTURY_MS}`,
].join(' ');
const ALLOW_SHOP = 'kafka-acls $AT --add --allow-principal User:shop --operation Read --topic orders';
const TOKENS = 'kafka-delegation-tokens $AT --command-config $DATA/client.properties --output json';

export const SECURITY_KINDS = [
  dataKind({
    name: 'profiles',
    title: 'profiles keep their credentials and TLS files, and the selected one stays read-only',
    since: '0.5.0',
    usesTls: true,
    async write(machine) {
      const options = `--port ${await freePort()} --user admin:secret --user shop:a=b\\c --tls`;
      const broker = await machine.serve(`${options} --topic orders`);
      copyFileSync(machine.expand('$DATA/ottla-ca.pem'), join(machine.cwd, 'ca.pem'));
      const sasl = '-X security.protocol=SASL_SSL -X ssl.ca.location=ca.pem -X sasl.mechanism=SCRAM-SHA-512';
      const shop = `-b $BROKER ${sasl} -X sasl.username=shop -X sasl.password=`;
      machine.env['SHOP_PASSWORD'] = 'a=b\\c';
      await machine.run('ottla profile add java -b $BROKER --command-config $DATA/client.properties');
      await machine.run(`ottla profile add variable ${shop}\${env:SHOP_PASSWORD} --schema-registry https://$BROKER`);
      await machine.run(`ottla profile add guarded ${shop}a=b\\c --read-only`);
      await machine.run('ottla profile use guarded');
      const profiles = await machine.json<object>('ottla profile list --output json');
      await broker.stop();
      return { options, profiles };
    },
    async check(machine, { options, profiles }) {
      machine.env['SHOP_PASSWORD'] = 'a=b\\c';
      await machine.serve(options);
      expect(await machine.json('ottla profile list --output json')).toMatchObject(profiles);
      for (const name of ['java', 'variable'])
        await machine.run(`ottla produce orders --profile ${name}`, { input: name });
      await machine.run('ottla topics delete orders --yes', { code: 1 });
      expect(await machine.run('ottla consume orders --exit')).toBe('java\nvariable\n');
      machine.env['SHOP_PASSWORD'] = 'wrong';
      await machine.run('ottla topics --profile variable', { code: 1 });
    },
  }),

  dataKind({
    name: 'secured broker',
    title: 'a secured broker keeps its users, quotas, ACLs, tokens and CA',
    usesTls: true,
    async write(machine) {
      // 0.1.0 stores users and quotas, but has no logins, TLS or ACLs.
      const isSecured = machine.isAtLeast('0.2.0');
      const broker = await machine.serve(isSecured ? SECURED : '');
      if (isSecured) useAdmin(machine);
      const orders = await writeOrders(machine);
      for (const config of ['SCRAM-SHA-512=[password=secret2]', 'producer_byte_rate=1000000'])
        await machine.run(`kafka-configs $AT --alter --user shop --add-config ${config}`);
      let tokenId: string | undefined;
      if (isSecured) {
        await machine.run(ALLOW_SHOP);
        const token = await machine.run(`${TOKENS} --create --max-life-time-period -1`);
        tokenId = /"tokenId": ?"([^"]+)"/i.exec(token)?.[1] ?? expect.unreachable(token);
      }
      await broker.stop();
      return { orders, tokenId, dataDir: machine.expand('$DATA') };
    },
    async check(machine, { orders, tokenId, dataDir }) {
      machine.values['DATA'] = dataDir;
      const before = tokenId === undefined ? undefined : { settings: useAdmin(machine), ca: readCa(machine) };
      await machine.serve(SECURED);
      const settings = useAdmin(machine);
      await checkOrders(machine, orders);
      expect(await machine.run('kafka-configs $AT --describe --user shop')).toContain('producer_byte_rate=1000000');
      if (before === undefined) await machine.run(ALLOW_SHOP);
      else {
        expect(readCa(machine)).toBe(before.ca);
        expect(await machine.run(`${TOKENS} --describe`)).toContain(tokenId);
      }
      const shop = scramLogin(machine, 'shop', 'secret2', before?.settings ?? settings);
      expect(await read(machine, 'orders', 1, shop)).toMatchObject([{ key: 'of-none' }]);
      expect((await machine.attempt(`kafka-topics $AT ${shop} --delete --topic orders`)).code).toBe(1);
    },
  }),
];
