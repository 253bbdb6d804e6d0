// Runs gRPC servers that reply to every call with their own name.
// Usage: grpc_backends.js NAME=ADDRESS:PORT...
// A server requires mutual TLS if the working directory has NAME.pem, NAME-key.pem and roots.pem.
const fs = require('node:fs');
const grpc = require('@grpc/grpc-js');

const raw = bytes => bytes;
const method = path => ({ path, requestDeserialize: raw, responseSerialize: raw });

function credentials(name) {
  if (!fs.existsSync(`${name}.pem`)) return grpc.ServerCredentials.createInsecure();
  const pair = { cert_chain: fs.readFileSync(`${name}.pem`), private_key: fs.readFileSync(`${name}-key.pem`) };
  return grpc.ServerCredentials.createSsl(fs.readFileSync('roots.pem'), [pair], true);
}

for (const [name, address] of process.argv.slice(2).map(argument => argument.split('='))) {
  const reply = (call, done) => done(null, Buffer.from(name));
  const replyInProtobuf = (call, done) => done(null, Buffer.from([0x0a, name.length, ...Buffer.from(name)]));
  const server = new grpc.Server();
  server.addService(
    { get: method('/test.Echo/Get'), admin: method('/test.Echo/Admin'), hang: method('/test.Echo/Hang'), name: method('/test.Echo/Name') },
    { get: reply, admin: reply, hang: () => {}, name: replyInProtobuf });
  server.bindAsync(address, credentials(name), error => {
    if (error) throw error;
    console.log(`${name} is listening`);
  });
}
