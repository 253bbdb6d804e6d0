// A proxyless gRPC client that the tests control over HTTP. Python/grpc_client.py has the same interface.
// Usage: grpc_client.js PORT
// GET /?target=web&method=Get&count=10&user=x makes the calls one by one, and returns their replies as a JSON array. The first failure
// ends the array with "STATUS: details".
const http = require('node:http');
const grpc = require('@grpc/grpc-js');
const xds = require('@grpc/grpc-js-xds');

xds.register();
const raw = bytes => bytes;
const credentials = new xds.XdsChannelCredentials(grpc.credentials.createInsecure());
const clients = new Map();

function call({ target, method, user }) {
  if (!clients.has(target)) clients.set(target, new grpc.Client(`xds:///${target}`, credentials));
  const metadata = new grpc.Metadata();
  if (user) metadata.set('x-user', user);
  return new Promise((resolve, reject) => clients.get(target).makeUnaryRequest(
    `/test.Echo/${method}`, raw, raw, Buffer.alloc(0), metadata, (error, reply) => error ? reject(error) : resolve(reply.toString())));
}

http.createServer(async (request, response) => {
  const query = Object.fromEntries(new URL(request.url, 'http://localhost').searchParams);
  const results = [];
  try {
    while (results.length < Number(query.count)) results.push(await call(query));
  } catch (error) {
    results.push(`${grpc.status[error.code]}: ${error.details ?? error}`);
  }
  response.end(JSON.stringify(results));
}).listen(Number(process.argv[2]), '127.0.0.1');
