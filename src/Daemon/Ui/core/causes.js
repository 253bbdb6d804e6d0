// Translates the API's errors, which are written for programs, into a cause and a remedy.
const rpcPrefixes = /^((rpc(insecure)? error making call|(raft )?apply failed|Failed to apply [a-z -]+ request): )*/;
const doctor = 'If this persists, run "consul-fast doctor".';
const losses = [
  '(unexpected )?EOF', '(stream|session) (closed|shutdown)', 'connection (reset( by peer)?|write timeout)', 'broken pipe',
  'i/o (deadline reached|timeout)', 'keepalive timeout', 'context (canceled|deadline exceeded)',
];
const lostConnection = new RegExp(`^((read|write)( tcp \\S+)?: )*(${losses.join('|')})$`);

/** [the API's text, its explanation, whether it can follow an applied write]. Patterns are anchored, because errors quote users' text. */
const causes = [
  [/^No cluster leader/, 'The cluster has no leader. Check that a quorum of servers is running.'],
  [/^No known Consul servers/, 'This agent knows no server. Check that the servers are running, and its retry_join setting.'],
  [/^(No path to datacenter|Remote DC has no server)/,
    'No server of this datacenter can be reached. Check its name, and run "consul-fast members -wan".'],
  [/^(rpc error getting client|rpc error: |Raft leader not found)/, `The agent cannot connect to a server. ${doctor}`],
  [/^(node is not the leader|leadership transfer in progress|timed out enqueuing|Not ready to serve)/,
    'The leader is busy or changing. Try again in a moment.'],
  [/^(leadership lost|snapshot restored|raft is already shutdown|another attempt of the write|the (outcome of the )?write )/,
    'The leader changed or stopped during the request.', true],
  [lostConnection, `A server stopped responding to the agent. ${doctor}`, true],
  [/^rate limit exceeded/, 'The agent or a server has reached a request limit. Try again in a moment.'],
  [/^(rpc: (internal error|error without)|codec\.decoder: )/, `A server failed to process the request. ${doctor}`, true],
  [/^rpc: can't find (method|service)/, 'The servers do not support this feature. Upgrade them.'],
];

/** [a part of a validation error in Go's terms, its replacement]. The UI edits one source of intentions, so it drops that index. */
const phrases = [
  [/^Bad request: (\w+ decod(e|ing) failed: )?(\d+ error\S* (decoding|occurred):\s*)?/, ''],
  [/Sources\[\d+\]\./g, ''],
  [/Permissions\[(\d+)\](\.?)/g, (_, index, dot) => `Permission ${Number(index) + 1}${dot && ': '}`],
  [/(?:\* )?'([^'\n]*)'(?::)? (?:expected (?:type|a map)|source data must be).*/g, '$1 has the wrong JSON type.'],
  [/json: cannot unmarshal \w+ into Go struct field \w*\.(\S+) of type .*/, '$1 has the wrong JSON type.'],
  [/(?:\* )?invalid config key "(.*)"/g, '$1 is not a known field.'],
  [/^service (".*") has protocol (".*"), which is incompatible with L7.*/,
    'Permissions need HTTP, but $1 uses $2. Set Protocol = "http" in its service-defaults config entry.'],
  [/^Request body\((\d+) bytes\) too large, max size: (\d+) bytes.*/s, 'A value of $1 bytes exceeds the limit of $2 bytes.'],
  [/^time: .*duration (".*")$/, '$1 is not a duration. Use a value such as 90m or 24h.'],
];
const reword = cause => phrases.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), cause);

/** Returns {cause, explanation, mayFollowWrite}. `cause` is the error without the prefixes that each hop of an RPC adds. */
export function explain(error) {
  const cause = error.trim().replace(rpcPrefixes, '');
  const [, explanation = reword(cause), mayFollowWrite = false] = causes.find(([pattern]) => pattern.test(cause)) ?? [];
  return { cause, explanation, mayFollowWrite };
}
