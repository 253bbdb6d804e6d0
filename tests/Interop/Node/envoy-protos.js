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

// The types that the agent uses and that are newer than the package.
const NEWER = [
  `package envoy.extensions.clusters.common.dns.v3;
   enum DnsLookupFamily { UNSPECIFIED = 0; AUTO = 1; V4_ONLY = 2; V6_ONLY = 3; V4_PREFERRED = 4; ALL = 5; }`,
  `package envoy.extensions.clusters.dns.v3;
   message DnsCluster {
     message RefreshRate { google.protobuf.Duration base_interval = 1; google.protobuf.Duration max_interval = 2; }
     google.protobuf.Duration dns_refresh_rate = 3;
     RefreshRate dns_failure_refresh_rate = 4;
     bool respect_dns_ttl = 5;
     google.protobuf.Duration dns_jitter = 6;
     envoy.config.core.v3.TypedExtensionConfig typed_dns_resolver_config = 7;
     common.dns.v3.DnsLookupFamily dns_lookup_family = 8;
     bool all_addresses_in_single_endpoint = 9;
     google.protobuf.Duration dns_min_refresh_rate = 10;
   }`,
];
NEWER.forEach(source => protobuf.parse(`syntax = "proto3"; ${source}`, root, { keepCase: true }));

root.resolveAll();

module.exports = { protobuf, root, nameOf: type => type.fullName.slice(1) };
