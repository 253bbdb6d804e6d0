using System.Globalization;
using Consul.Fast.Cluster.Tests.Peering;

namespace Consul.Fast.Cluster.Tests;

/// <summary>After any write, a changed result has a higher index and reaches its watcher, on every blocking route.</summary>
public sealed class WatchIndexTests
{
    private const string SeedsVariable = "CONSUL_FAST_WATCH_SEEDS";

    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(1);

    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(2, int.Parse(Environment.GetEnvironmentVariable(SeedsVariable) ?? "1", CultureInfo.InvariantCulture))];

    [Fact]
    public void Every_blocking_route_is_listed() => Assert.Empty(BlockingRoutes.FindUnlisted());

    [Fact]
    public Task Changed_result_has_a_higher_index_and_wakes_its_watcher() => RunAsync(seed: 1, count: 100);

    [Theory]
    [Trait("Suite", "Long")]
    [MemberData(nameof(Seeds))]
    public Task The_same_holds_for_longer_runs(int seed) => RunAsync(seed, count: 400);

    private static Task RunAsync(int seed, int count) => VirtualCluster.RunAsync(seed, async cluster =>
    {
        ClusterAgent server = (await PeeredServer.StartAsync(cluster, "west")).Agent;
        ClusterAgent client = await cluster.StartClientAsync([server], [.. PeeredServer.CreateFlags("west"), "-hcl=limits { http_max_conns_per_client = 1000 }"]);
        var writes = new RandomWrites(client.Api, new Random(seed));
        await writes.PrepareAsync();
        using var stop = new CancellationTokenSource();
        Watcher[] watchers = [.. BlockingRoutes.ListTargets(writes.Values).Select(target => new Watcher(target))];
        Task[] watching = [.. watchers.Select(watcher => watcher.WatchAsync(cluster, client, stop.Token))];
        Dictionary<string, string> violations = [];
        for (int i = 0; i < count; i++)
        {
            string write = await writes.WriteAsync();
            await cluster.Delay(s_settleTime);
            foreach (Watcher watcher in watchers)
            {
                if (await watcher.CheckAsync(cluster, server) is { } violation) violations.TryAdd(watcher.Target, $"{violation}, after write {i}: {write}");
            }
        }

        await stop.CancelAsync();
        await Task.WhenAll(watching).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        Assert.True(violations.Count == 0, string.Join('\n', violations.Select(static each => $"{each.Key}: {each.Value}")));
        Assert.InRange(watchers.Count(static watcher => watcher.HasChanged), watchers.Length / 2, watchers.Length);
    });

    /// <summary>Follows a result like consul-template, which ignores a response whose index has not changed.</summary>
    private sealed class Watcher(string target)
    {
        private volatile AgentResponse? _delivered, _unblocked;
        private AgentResponse? _checked;

        public string Target => target;

        public bool HasChanged { get; private set; }

        public async Task WatchAsync(VirtualCluster cluster, ClusterAgent agent, CancellationToken stop)
        {
            for (ulong? index = null; ;)
            {
                var url = new Uri($"{target}{(target.Contains('?', StringComparison.Ordinal) ? '&' : '?')}index={index ?? 0}", UriKind.Relative);
                TimeSpan sent = cluster.Elapsed;
                using HttpResponseMessage message = await agent.Http.GetAsync(url, stop);
                AgentResponse response = await AgentResponse.Read(message);
                bool isRepeated = FindIndex(response) == index;
                if (!isRepeated || index is null) (_delivered, index) = (response, FindIndex(response));
                else if (cluster.Elapsed == sent && response.Status == 200) _unblocked = response;
                if (isRepeated && cluster.Elapsed == sent) await cluster.Delay(s_settleTime / 2, stop);
            }
        }

        /// <summary>Compares the server's result with its previous one and with the watcher's. Returns the violation, or null.</summary>
        public async Task<string?> CheckAsync(VirtualCluster cluster, ClusterAgent server)
        {
            if (_unblocked is { } early) return $"the query does not wait at index {early.Index}: {early.Text}";
            string plain = target.Replace("?cached", "", StringComparison.Ordinal);
            (AgentResponse? before, AgentResponse current) = (_checked, _checked = await server.Api.Get(plain));
            if (before is not null && before.Text != current.Text)
            {
                HasChanged = true;
                // A missing prepared query is an error, which has index 1.
                if (FindIndex(current) <= FindIndex(before) && !current.Text.EndsWith("Query not found", StringComparison.Ordinal))
                    return $"the index went from {before.Index} to {current.Index}";
            }

            // The agent cache limits its rate of updates, and a periodic write of the leader may just have happened.
            for (int retries = 0; !HasDelivered(current) && retries < 3; retries++)
            {
                await cluster.Delay(s_settleTime);
                current = await server.Api.Get(plain);
            }

            return HasDelivered(current) ? null : $"the watcher has {_delivered?.Text} instead of {current.Text}";
        }

        /// <summary>The text of an error depends on the agents that it has passed.</summary>
        private bool HasDelivered(AgentResponse current) => _delivered is { } delivered && delivered.Status == current.Status
            && (current.Status != 200 || delivered.Text == current.Text || ListRows(delivered).SequenceEqual(ListRows(current)));

        /// <summary>A client agent's view has its own order.</summary>
        private static IEnumerable<string> ListRows(AgentResponse response) => response.Text.StartsWith('[')
            ? response.Json.EnumerateArray().Select(static row => row.GetRawText()).Order(StringComparer.Ordinal) : [response.Text];

        private static ulong? FindIndex(AgentResponse response) => response.Headers.ContainsKey("X-Consul-Index") ? response.Index : null;
    }
}
