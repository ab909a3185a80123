// Fails where `src` converts a Hint to a string implicitly, which loses its commands, or looks one up by identity.
// TypeScript itself allows both for any object.
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SyntaxKind } from 'typescript/ast';
import { API } from 'typescript/sync';

const root = fileURLToPath(new URL('..', import.meta.url));
const FIXTURE = 'test/tidy/hint-misuses.ts';

const elementsOf = (node) => (node.kind === SyntaxKind.ArrayLiteralExpression ? [...node.elements] : node);

/** The expressions that a node converts to strings, or compares by identity. */
function operandsOf(node) {
  switch (node.kind) {
    case SyntaxKind.TemplateExpression:
      return node.parent.tag?.text === 'hintText' ? [] : node.templateSpans.map((span) => span.expression);
    case SyntaxKind.BinaryExpression:
      return [SyntaxKind.PlusToken, SyntaxKind.PlusEqualsToken].includes(node.operatorToken.kind)
        ? [node.left, node.right]
        : [];
    case SyntaxKind.CallExpression:
      if (node.expression.text === 'String' || node.expression.name?.text === 'includes') return [...node.arguments];
      return node.expression.name?.text === 'join' ? [node.expression.expression] : [];
    case SyntaxKind.NewExpression:
      return node.expression.text === 'Set' ? [...(node.arguments ?? [])].flatMap(elementsOf) : [];
    default:
      return [];
  }
}

const api = new API({ cwd: root });
const [{ program, checker }] = api.createSnapshot({ openProjects: [`${root}tsconfig.json`] }).getProjects();

const resultsByTypeId = new Map();
function hasHint(type) {
  if (!resultsByTypeId.has(type.id)) {
    // A type may contain itself.
    resultsByTypeId.set(type.id, false);
    const name = type.getSymbol()?.name;
    const isArray = name === 'Array' || name === 'ReadonlyArray';
    const members = isArray ? checker.getTypeArguments(type) : (type.getTypes() ?? []);
    resultsByTypeId.set(type.id, name === 'Hint' || members.some(hasHint));
  }
  return resultsByTypeId.get(type.id);
}

/** The numbers of the lines that misuse a Hint. */
function misusesIn(file) {
  const expressions = [];
  file.forEachChild(function visit(node) {
    expressions.push(...operandsOf(node));
    node.forEachChild(visit);
  });
  const types = checker.getTypeAtLocation(expressions);
  return expressions
    .filter((_, i) => types[i] !== undefined && hasHint(types[i]))
    .map(({ end }) => file.text.slice(0, end).split('\n').length);
}

function fail(message) {
  console.error(message);
  process.exitCode = 1;
}

for (const name of program.getSourceFileNames()) {
  const path = relative(root, name);
  if (!path.startsWith(`src${sep}`)) continue;
  for (const line of misusesIn(program.getSourceFile(name)))
    fail(`${path}:${line}: this may be a Hint; use hintText, joinMessages, uniqueMessages or toString()`);
}

// A check that finds nothing would pass, too.
const fixture = program.getSourceFile(join(root, FIXTURE));
const marked = fixture.text.split('\n').flatMap((line, i) => (line.includes('// rejected') ? i + 1 : []));
const found = misusesIn(fixture);
if (`${found}` !== `${marked}`)
  fail(`${FIXTURE}: this check is broken; it rejects the lines [${found}], not [${marked}]`);
api.close();
