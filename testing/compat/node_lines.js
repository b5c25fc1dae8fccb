// SPDX-License-Identifier: Apache-2.0
// Prints the public interface of the built Node package in a folder, in the lines that packages.py compares.
//
// A parameter or option has a line for each type that it takes, so it may take more. A result has one line, so its type must stay.
const fs = require('node:fs');
const path = require('node:path');
/** @type {typeof import('../../clients/node/node_modules/typescript')} */
const ts = require(path.resolve(process.argv[2], 'node_modules/typescript'));

/** @typedef {import('../../clients/node/node_modules/typescript').Symbol} TsSymbol */
/** @typedef {import('../../clients/node/node_modules/typescript').Type} Type */
/** @typedef {import('../../clients/node/node_modules/typescript').Signature} Signature */

// Programs make these objects themselves. They get all others from the package, which may add members to them.
const INPUT = /(Options|Changes)$/;

const folder = path.resolve(process.argv[2]);
/** @type {[string, string][]} */
const entries = Object.entries(JSON.parse(fs.readFileSync(path.join(folder, 'package.json'), 'utf8')).exports).map(([entry, file]) => [
  path.posix.join('almadia', entry),
  path.join(folder, file.replace(/\.js$/, '.d.ts')),
]);
const program = ts.createProgram(
  entries.map(([, file]) => file),
  { strict: true, lib: ['lib.es2022.d.ts'], module: ts.ModuleKind.Node16, typeRoots: [path.join(folder, 'node_modules/@types')] },
);
const checker = program.getTypeChecker();
/** @type {Set<TsSymbol>} */
const exported = new Set();
/** @type {Set<string>} */
const lines = new Set();

/** @param {TsSymbol} symbol */
function isOwn(symbol) {
  const file = path.relative(folder, symbol.declarations?.[0]?.getSourceFile().fileName ?? '/');
  return /^dist\/(?!generated)/.test(file);
}

/** @param {TsSymbol} symbol */
function isPublic(symbol) {
  const flags = symbol.valueDeclaration ? ts.getCombinedModifierFlags(symbol.valueDeclaration) : 0;
  const isHidden = flags & ts.ModifierFlags.NonPublicAccessibilityModifier || symbol.name.startsWith('#');
  return isOwn(symbol) && !isHidden && !symbol.getJsDocTags().some((tag) => tag.name === 'internal');
}

/** @param {Type} type @returns {string[]} */
function choicesOf(type) {
  const isOpen = type.isUnion() && !(type.flags & ts.TypeFlags.EnumLiteral);
  return (isOpen ? type.types : [type]).map((each) => checker.typeToString(each, undefined, ts.TypeFormatFlags.NoTruncation)).sort();
}

/** An object without a name that programs can import is described in place.
 * @param {string} name @param {Type} type @param {boolean} isInput */
function maybeAddInPlace(name, type, isInput) {
  const object = checker.getNonNullableType(type);
  const symbol = object.getSymbol();
  if (!symbol || !isOwn(symbol) || exported.has(symbol) || object.getCallSignatures().length || !object.getProperties().length) return false;
  addMembers(name, object, isInput);
  return true;
}

/** @param {string} name @param {Signature} signature */
function addParameters(name, signature) {
  lines.add(name);
  signature.parameters.forEach((parameter, index) => {
    const declaration = parameter.valueDeclaration;
    if (!declaration || !ts.isParameter(declaration)) return;
    const label = `argument ${index + 1}${declaration.dotDotDotToken ? '...' : ''}`;
    const type = checker.getTypeOfSymbol(parameter);
    if (!maybeAddInPlace(`${name}(${label})`, type, true)) for (const choice of choicesOf(type)) lines.add(`${name}: takes ${label} as ${choice}`);
    if (!checker.isOptionalParameter(declaration) && !declaration.dotDotDotToken) lines.add(`${name}: ${label} must be given`);
  });
}

/** @param {string} name @param {Type} type */
function addCalls(name, type) {
  for (const signature of type.getCallSignatures()) {
    addParameters(name, signature);
    lines.add(`${name}: returns ${choicesOf(signature.getReturnType()).join(' | ')}`);
  }
}

/** @param {string} owner @param {Type} type @param {boolean} isInput whether programs make such objects */
function addMembers(owner, type, isInput) {
  lines.add(owner);
  for (const member of type.getProperties().filter(isPublic)) {
    const label = checker.symbolToString(member);
    const [name, memberType] = [`${owner}.${label}`, checker.getTypeOfSymbol(member)];
    if (isInput && !(member.flags & ts.SymbolFlags.Optional)) lines.add(`${owner}: ${label} must be given`);
    if (member.flags & ts.SymbolFlags.Method) addCalls(name, checker.getNonNullableType(memberType));
    else if (isInput) for (const choice of choicesOf(memberType)) lines.add(`${name}: takes ${choice}`);
    else lines.add(`${name}: is ${choicesOf(memberType).join(' | ')}`);
  }
}

/** A constructor is internal if it is private, or takes an internal class.
 * @param {Signature} signature */
function isPublicConstructor(signature) {
  if (signature.declaration && ts.getCombinedModifierFlags(signature.declaration) & ts.ModifierFlags.NonPublicAccessibilityModifier) return false;
  const types = signature.parameters.map((parameter) => checker.getTypeOfSymbol(parameter));
  const symbols = types.flatMap((type) => [type, ...(type.aliasTypeArguments ?? [])]).map((type) => type.getSymbol());
  return symbols.every((symbol) => !symbol || !(symbol.flags & ts.SymbolFlags.Class) || !isOwn(symbol) || exported.has(symbol));
}

/** @param {string} name @param {TsSymbol} symbol */
function addExport(name, symbol) {
  lines.add(name);
  if (symbol.flags & ts.SymbolFlags.Value) lines.add(`${name}: is a value`);
  const [type, valueType] = [checker.getDeclaredTypeOfSymbol(symbol), checker.getTypeOfSymbol(symbol)];
  if (symbol.flags & ts.SymbolFlags.TypeAlias) for (const choice of choicesOf(type)) lines.add(`${name}: takes ${choice}`);
  if (symbol.flags & ts.SymbolFlags.Function) addCalls(name, valueType);
  if (!type.isClassOrInterface()) return;
  addMembers(name, type, INPUT.test(symbol.name));
  if (!type.isClass()) return;
  addMembers(`${name} static`, valueType, false);
  for (const signature of valueType.getConstructSignatures().filter(isPublicConstructor)) addParameters(`new ${name}`, signature);
  for (const base of checker.getBaseTypes(type)) {
    if (exported.has(base.symbol) || !isOwn(base.symbol)) lines.add(`${name}: extends ${base.symbol.name}`);
  }
}

const offered = entries.flatMap(([entry, file]) => {
  const source = program.getSourceFile(file);
  const module = source && checker.getSymbolAtLocation(source);
  if (!module) throw new Error(`${file} is missing: run clients/build`);
  return checker.getExportsOfModule(module).map((each) => ({
    name: `${entry}.${each.name}`,
    symbol: each.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(each) : each,
  }));
});
for (const { symbol } of offered) exported.add(symbol);
// The protos' own check covers what is in the generated types.
for (const { name, symbol } of offered) isOwn(symbol) ? addExport(name, symbol) : lines.add(name);
console.log([...lines].join('\n'));
