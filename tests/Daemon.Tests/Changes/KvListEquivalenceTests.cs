using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Daemon.Http;
using Consul.Fast.Daemon.Http.Endpoints;
using Consul.Fast.Daemon.Tests.Acl;
using Consul.Fast.Daemon.Tests.Http;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Changes;

/// <summary>Compares the responses to blocking <c>?recurse</c> reads from the change feed with those from the ordinary RPC.</summary>
public sealed class KvListEquivalenceTests
{
    private static readonly string[] s_rules =
    [
        """key_prefix "" { policy = "list" }""",
        """key_prefix "a/" { policy = "read" }""",
        """key_prefix "a/" { policy = "list" } key_prefix "a/b/" { policy = "deny" }""",
        """key_prefix "a/b/" { policy = "list" }""",
    ];

    [Fact]
    public Task Responses_are_equal() => RunAsync(seed: 1, steps: 150);

    [Theory]
    [Trait("Suite", "Long")]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public Task Responses_are_equal_in_long_histories(int seed) => RunAsync(seed, steps: 1500);

    private static async Task RunAsync(int seed, int steps)
    {
        await using GuardedAgent agent =
            await GuardedAgent.StartAsync(new AclConfig { Enabled = true, DefaultPolicy = "deny", EnableKeyListPolicy = seed % 2 == 1 });
        using var client = new KvListClient(agent.Server.PortServices);
        var options = new HttpOptions { Node = new() { Name = "c1", Datacenter = "dc1" } };
        await using HttpTestServer feed =
            await HttpTestServer.StartAsync(new KvEndpoint(client.Services, lists: client.Reader).Map, options);
        await using HttpTestServer ordinary = await HttpTestServer.StartAsync(new KvEndpoint(agent.Server.PortServices).Map, options);
        var history = new History(agent, new Random(seed), await agent.SecretAsync(s_rules[2]));
        Watcher[] watchers =
        [
            .. from prefix in (string[])["", "a/", "a/b/", "a/b/1"]
               from token in (string[])[agent.Manager, history.Token]
               select new Watcher(feed.Client, ordinary.Client, prefix, token),
            new Watcher(feed.Client, ordinary.Client, "a/", token: ""),
        ];

        var random = new Random(seed);
        for (int step = 0; step < steps; step++)
        {
            if (random.Next(10) == 0) await watchers[random.Next(2, 4)].CompareWaitAsync(agent, history.WriteAsync);
            else await history.ChangeAsync();
            for (int i = 0; i < 2; i++) await watchers[random.Next(watchers.Length)].CompareAsync(random);
        }

        Assert.Superset(new HashSet<string> { "0", "1", "2", "resync", "list" }, client.Replies.ToHashSet());
    }

    /// <summary>Makes random changes to keys, locks, tombstones and the permissions of one token, and restores snapshots.</summary>
    private sealed class History(GuardedAgent agent, Random random, string token)
    {
        private byte[]? _snapshot;
        private string? _session;

        public string Token => token;

        public Task ChangeAsync() => random.Next(50) switch
        {
            0 => agent.ManageAsync("DELETE", $"/v1/kv/{Pick("", "a", "a/")}?recurse"),
            1 or 2 => agent.Server.Commands.ProposeAsync(new TombstoneRequest { ReapIndex = agent.Server.Raft.LastIndex }).AsTask(),
            3 or 4 => ChangePolicyAsync(),
            5 or 6 => SaveOrRestoreAsync(),
            _ => WriteAsync(),
        };

        /// <summary>Makes at most one commit that changes keys. Values are large enough for the agent to hold a prefix.</summary>
        public async Task WriteAsync()
        {
            string key = $"/v1/kv/{PickKey()}", value = new((char)random.Next('a', 'z'), random.Next(4) * 600);
            _session ??= await CreateSessionAsync();
            (string Method, string Target, string? Body) write = random.Next(24) switch
            {
                0 or 1 or 2 => ("DELETE", key, null),
                3 => ("DELETE", $"/v1/kv/{Pick("a/b/", "a/b/1", "c/")}?recurse", null),
                4 or 5 => ("PUT", $"{key}?acquire={_session}", value),
                6 => ("PUT", $"{key}?release={_session}", value),
                7 => ("PUT", $"/v1/session/destroy/{Interlocked.Exchange(ref _session, null)}", null),
                8 => ("PUT", $"{key}?ttl=1h", value),
                9 or 10 => ("PUT", "/v1/txn", $"[{string.Join(',', Enumerable.Range(0, 4).Select(_ => FormatOperation(value)))}]"),
                _ => ("PUT", $"{key}?flags={random.Next(2)}", value),
            };
            await agent.ManageAsync(write.Method, write.Target, write.Body);
        }

        private string Pick(params string[] choices) => choices[random.Next(choices.Length)];

        private string PickKey() => Pick("a/", "a/b/", "a/b/1", "a/é", "c/") + random.Next(3);

        private string FormatOperation(string value) =>
            $$$"""{"KV":{"Verb":"{{{Pick("set", "set", "delete")}}}","Key":"{{{PickKey()}}}","Value":"{{{value}}}"}}""";

        private async Task<string> CreateSessionAsync()
        {
            string session = $$"""{"Node":"n1","LockDelay":"0s","Behavior":"{{Pick("release", "delete")}}"}""";
            return JsonElement.Parse(await agent.ManageAsync("PUT", "/v1/session/create", session)).GetProperty("ID").GetString()!;
        }

        private Task ChangePolicyAsync()
        {
            string id = agent.Server.Store.Current.AclTokenBySecret(token, null).Value!.Policies![0].Id;
            var policy = new AclPolicy { Id = id, Name = id, Rules = Pick(s_rules) };
            return agent.ProposeAsync(CommandType.AclPolicySet, new AclPolicySetRequest([policy]), AclPolicySetRequestCodec.Write);
        }

        private async Task SaveOrRestoreAsync()
        {
            string target = $"/v1/snapshot?token={agent.Manager}";
            if (_snapshot is null)
            {
                _snapshot = await agent.Server.Http.Client.GetByteArrayAsync(new Uri(target, UriKind.Relative));
                return;
            }

            Assert.Equal(200, (await agent.Server.PutAsync(target, _snapshot)).Status);
            (_snapshot, _session) = (null, null);
        }
    }

    /// <summary>Follows one prefix with one token, through both paths.</summary>
    private sealed class Watcher(HttpClient feed, HttpClient ordinary, string prefix, string token)
    {
        private ulong _index = 1;

        /// <summary>Compares requests that do not stay parked, with an index that is current, outdated or too high.</summary>
        public async Task CompareAsync(Random random)
        {
            ulong index = random.Next(8) switch { 0 => 1, 1 => _index + 1000, _ => _index };
            string mode = random.Next(8) switch { 0 => "&stale", 1 => "&consistent", 2 => "&max_stale=1m", 3 => "&pretty", _ => "" };
            string query = $"index={index}&wait=1us{mode}";
            Assert.Equal(await ReadAsync(ordinary, query), await ReadAsync(feed, query));
        }

        /// <summary>Parks a request on each path, and writes until the ordinary one has to return.</summary>
        public async Task CompareWaitAsync(GuardedAgent agent, Func<Task> write)
        {
            if (!(await ReadAsync(ordinary, "")).StartsWith("200", StringComparison.Ordinal)) return;
            ulong index = _index;
            Task<string> expected = ReadAsync(ordinary, $"index={index}"), actual = ReadAsync(feed, $"index={index}");
            await Until.True(() => agent.Server.Store.Watches.Sleeping == 2);
            while (agent.Server.Store.Current.KvPrefixIndex(Encoding.UTF8.GetBytes(prefix)) <= index) await write();
            Assert.Equal(await expected, await actual);
        }

        private async Task<string> ReadAsync(HttpClient http, string query)
        {
            using HttpResponseMessage response = await http
                .GetAsync(new Uri($"/v1/kv/{prefix}?recurse&token={token}&{query}", UriKind.Relative)).WaitAsync(Until.Deadline);
            if (response.Headers.TryGetValues("X-Consul-Index", out IEnumerable<string>? index)) _index = ulong.Parse(index.Single());
            IEnumerable<string> headers = response.Headers.Concat(response.Content.Headers).Where(static header => header.Key != "Date")
                .Select(static header => $"{header.Key}: {string.Join(',', header.Value)}").Order(StringComparer.Ordinal);
            return $"{(int)response.StatusCode}\n{string.Join('\n', headers)}\n{await response.Content.ReadAsStringAsync()}";
        }
    }
}
