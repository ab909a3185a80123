// Fails where `src` converts a Hint to a string implicitly, which loses its commands, or looks one up by identity.
// TypeScript itself allows both for any object.
import { relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { SyntaxKind } from 'typescript/unstable/ast';
import { API } from 'typescript/unstable/sync';

const root = fileURLToPath(new URL('..', import.meta.url));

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
const [{ program, checker }] = api.updateSnapshot({ openProjects: [`${root}tsconfig.json`] }).getProjects();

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

for (const name of program.getSourceFileNames()) {
  const path = relative(root, name);
  if (!path.startsWith(`src${sep}`)) continue;
  const file = program.getSourceFile(name);
  const expressions = [];
  file.forEachChild(function visit(node) {
    expressions.push(...operandsOf(node));
    node.forEachChild(visit);
  });
  for (const [i, type] of checker.getTypeAtLocation(expressions).entries()) {
    if (type === undefined || !hasHint(type)) continue;
    const line = file.text.slice(0, expressions[i].end).split('\n').length;
    console.error(`${path}:${line}: this may be a Hint; use hintText, joinMessages, uniqueMessages or toString()`);
    process.exitCode = 1;
  }
}
api.close();
