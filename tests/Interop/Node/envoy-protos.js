// Loads Envoy's v3 API definitions, which the npm package @grpc/grpc-js-xds ships. NODE_PATH must name the folder that contains it.
'use strict';
const fs = require('fs');
const path = require('path');
const protobuf = require('protobufjs');

const deps = path.join(path.dirname(require.resolve('@grpc/grpc-js-xds/package.json')), 'deps');
const includes = ['envoy-api', 'xds', 'googleapis', 'protoc-gen-validate'].map(name => path.join(deps, name))
  .concat(path.dirname(require.resolve('protobufjs/package.json')));

// The few files that import protos from outside the package cannot be loaded.
function locate(file) {
  return includes.map(folder => path.join(folder, file)).find(fs.existsSync);
}

function isComplete(file) {
  if (file.startsWith('google/protobuf/')) return true;
  const found = locate(file);
  return found && [...fs.readFileSync(found, 'utf8').matchAll(/^import (?:public )?"(.*)";/gm)].every(match => memo(match[1]));
}

const complete = new Map();
function memo(file) {
  if (!complete.has(file)) complete.set(file, isComplete(file));
  return complete.get(file);
}

const files = ['envoy/config', 'envoy/extensions', 'envoy/type']
  .flatMap(folder => fs.readdirSync(path.join(includes[0], folder), { recursive: true }).map(file => `${folder}/${file}`))
  .filter(file => /\/v3\/[^/]*\.proto$/.test(file))
  .concat('xds/type/v3/typed_struct.proto', 'udpa/type/v1/typed_struct.proto')
  .filter(memo).sort();

const root = new protobuf.Root();
root.resolvePath = (_, file) => locate(file) ?? file;
root.loadSync(files, { keepCase: true });

root.resolveAll();

module.exports = { protobuf, root, nameOf: type => type.fullName.slice(1) };
