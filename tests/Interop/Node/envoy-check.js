// Checks encoded messages against Envoy's API definitions, and prints one line per finding: unknown and deprecated fields, filters without
// a typed config, and violated validation rules. Standard input is a JSON list of {Label, Message, Encoded}, in base64.
'use strict';
const { protobuf, root, nameOf } = require('./envoy-protos');

const report = (path, problem) => console.log(`${path}: ${problem}`);
const toNumber = value => (typeof value === 'object' ? Number(value.toString()) : value);
const isMessage = field => field.resolvedType instanceof protobuf.Type;
const scalarType = field => (field.resolvedType ? 'int32' : field.type);
const size = value => Buffer.byteLength(value);

// Each rule tells whether a value satisfies it. A rule that is missing here is reported, so that none is skipped silently.
const RULES = {
  const: (value, wanted) => value === wanted,
  gt: (value, limit) => value > limit,
  gte: (value, limit) => value >= limit,
  lt: (value, limit) => value < limit,
  lte: (value, limit) => value <= limit,
  in: (value, list) => [list].flat().includes(value),
  not_in: (value, list) => ![list].flat().includes(value),
  min_len: (value, limit) => [...value].length >= limit,
  max_len: (value, limit) => [...value].length <= limit,
  min_bytes: (value, limit) => size(value) >= limit,
  max_bytes: (value, limit) => size(value) <= limit,
  prefix: (value, prefix) => value.startsWith(prefix),
  pattern: (value, pattern) => new RegExp(pattern).test(value),
  well_known_regex: (value, kind, rules) => (rules.strict === false ? /^[^\0\n\r]*$/
    : kind === 'HTTP_HEADER_NAME' ? /^:?[0-9a-zA-Z!#$%&'*+\-.^_|~`]+$/ : /^[^\0-\x08\n-\x1f\x7f]*$/).test(value),
  defined_only: (value, _, __, field) => value in field.resolvedType.valuesById,
  min_items: (items, limit) => items.length >= limit,
  max_items: (items, limit) => items.length <= limit,
  min_pairs: (items, limit) => items.length >= limit,
  unique: items => new Set(items).size === items.length,
};
const MODIFIERS = ['required', 'strict', 'ignore_empty', 'items', 'keys', 'values'];

function applyRules(path, field, rules, value) {
  if (rules.ignore_empty && !(value.length ?? value)) return;
  for (const [name, operand] of Object.entries(rules)) {
    if (MODIFIERS.includes(name)) continue;
    const limit = field.type.endsWith('Duration') && typeof operand === 'object' ? toSeconds(operand) : operand;
    if (!RULES[name]) report(path, `rule ${name} is not implemented by this check`);
    else if (!RULES[name](value, limit, rules, field)) report(path, `violates ${name} ${JSON.stringify(operand)}`);
  }
}

const toSeconds = duration => toNumber(duration.seconds ?? 0) + (duration.nanos ?? 0) / 1e9;

// Returns the values of each field by number. Messages and map entries stay encoded.
function split(path, type, bytes) {
  const values = new Map();
  for (const reader = protobuf.Reader.create(bytes); reader.pos < reader.len;) {
    const tag = reader.uint32();
    const field = type.fieldsById[tag >>> 3];
    const isNested = field && (field.map || isMessage(field));
    if (!field || (tag & 7) !== (isNested ? 2 : protobuf.types.basic[scalarType(field)])) {
      report(path, `unknown field ${tag >>> 3} with wire type ${tag & 7}`);
      reader.skipType(tag & 7);
      continue;
    }
    const value = isNested ? reader.bytes() : reader[scalarType(field)]();
    values.set(field.id, [...values.get(field.id) ?? [], Buffer.isBuffer(value) ? value : toNumber(value)]);
  }
  return values;
}

function checkValue(path, field, rules, value) {
  if (isMessage(field)) {
    const type = field.resolvedType;
    checkMessage(path, type, value);
    if (nameOf(type) === 'google.protobuf.Duration') value = toSeconds(type.decode(value));
    else if (/^google\.protobuf\.\w+Value$/.test(nameOf(type))) value = toNumber(type.decode(value).value);
  } else if (field.resolvedType?.valuesOptions?.[field.resolvedType.valuesById[value]]?.deprecated) {
    report(path, 'deprecated value');
  }
  for (const group of Object.values(rules)) applyRules(path, field, group, value);
}

function checkMapEntry(path, field, rules, bytes) {
  const entry = {
    fieldsById: { 1: { id: 1, type: field.keyType }, 2: { id: 2, type: field.type, resolvedType: field.resolvedType } },
  };
  const values = split(path, entry, bytes);
  const [key] = values.get(1);
  checkValue(`${path}[${key}]`, entry.fieldsById[1], rules.keys ?? {}, key);
  checkValue(`${path}[${key}]`, field, rules.values ?? {}, values.get(2)[0]);
}

function checkField(path, field, values) {
  const rules = Object.assign({}, ...(field.parsedOptions ?? []).map(option => option['(validate.rules)']));
  if (values.length > 0 && field.options?.deprecated) report(path, 'deprecated field');
  if (field.map || field.repeated) {
    const listRules = rules.map ?? rules.repeated ?? {};
    applyRules(path, field, listRules, values);
    values.forEach((value, i) => (field.map
      ? checkMapEntry(path, field, listRules, value) : checkValue(`${path}[${i}]`, field, listRules.items ?? {}, value)));
  } else if (values.length > 0) {
    checkValue(path, field, rules, values.at(-1));
  } else if (!field.partOf && isMessage(field)) {
    if (Object.values(rules).some(group => group.required)) report(path, 'is required');
  } else if (!field.partOf) {
    const zero = { string: '', bytes: '', bool: false }[field.type] ?? 0;
    for (const group of Object.values(rules)) applyRules(path, field, group, zero);
  }
}

function checkMessage(path, type, bytes) {
  if (nameOf(type) === 'google.protobuf.Any') {
    const any = type.decode(bytes);
    const name = any.type_url.replace('type.googleapis.com/', '');
    const inner = name.endsWith('.TypedStruct') ? null : root.lookup(`.${name}`);
    if (inner) checkMessage(path, inner, Buffer.from(any.value));
    else report(path, `unknown type ${any.type_url}`);
    return;
  }
  const values = split(path, type, bytes);
  for (const field of type.fieldsArray) checkField(`${path}.${field.name}`, field, values.get(field.id) ?? []);
  for (const oneof of type.oneofsArray) {
    const count = oneof.fieldsArray.filter(field => values.has(field.id)).length;
    if (count > 1 || (count === 0 && oneof.options?.['(validate.required)'])) report(path, `${count} fields of ${oneof.name} are set`);
  }
  if (type.name.endsWith('Filter') && type.fields.typed_config && !values.has(type.fields.typed_config.id)) report(path, 'untyped filter');
}

require('stream/consumers').json(process.stdin).then(documents => {
  for (const { Label, Message, Encoded } of documents) checkMessage(Label, root.lookupType(Message), Buffer.from(Encoded, 'base64'));
});
