/** Goal: no text tool turns an unknown value into a known one. */
import { expect, test } from 'vitest';
import { initScript } from '../../support/scripts.ts';

const CREATE = 'kafka-topics --bootstrap-server kafka:9092 --create --topic';
const run = (script: string) => initScript({ command: ['bash', '-c', `export X=$(curl -s x) Y=abc; ${script}`] });

test.each([
  `${CREATE} t$(awk 'BEGIN {print length(ENVIRON["X"])}')`,
  `${CREATE} t$(jq -rn 'env.X[0:4]')`,
  `echo $X | awk '{print length > "/tmp/f"}'; ${CREATE} t$(cat /tmp/f)`,
  `echo $X >/tmp/f; sed -i 's/...//' /tmp/f; ${CREATE} t$(cat /tmp/f)`,
  `echo a >/tmp/f; sed -i "/$X/d" /tmp/f; ${CREATE} t$(cat /tmp/f)`,
  `echo $X | xargs -d n -n1 ${CREATE}`,
  `printf -v n %d "$X"; ${CREATE} t$n`,
])('%s creates no topic', async (script) => {
  expect(await run(script)).toMatchObject({ topics: [], skipped: ['kafka-topics --create'] });
});

test('a known variable beside an unknown one stays known', async () => {
  expect((await run(`${CREATE} $(jq -rn env.Y)`)).topics).toMatchObject([{ name: 'abc' }]);
});
