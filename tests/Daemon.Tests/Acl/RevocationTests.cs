using Consul.Fast.Daemon.Http.Routing;
using Consul.Fast.Daemon.Tests.Catalog;
using Consul.Fast.Daemon.Tests.Server;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Acl;

/// <summary>
/// Walks every GET route. After a revocation, a blocking query that was already waiting and a cached read both return exactly what a new
/// request with that token returns.
/// </summary>
public sealed class RevocationTests
{
    private const string Parameters = "source=db&destination=web&by=destination&name=web&kind=";

    /// <summary>Routes that do not wait for a Raft index. Those that wait for a hash or an event are tested end to end.</summary>
    private static readonly string[] s_neverBlocking =
    [
        "/v1/agent/", "/debug/", "/v1/operator/", "/v1/status/", "/v1/snapshot", "/v1/catalog/datacenters", "/v1/coordinate/datacenters",
        "/v1/internal/ui/findings", "/v1/internal/ui/history", "/v1/internal/ui/outages",
        "/v1/connect/intentions/check", "/v1/connect/ca/configuration", "/v1/event/list",
    ];

    private static readonly string[] s_streaming = ["/debug/", "/v1/agent/metrics/stream", "/v1/agent/monitor", "/v1/snapshot"];

    public static TheoryData<string> Revocations => ["deleted", "expired", "narrowed", "anonymous"];

    [Theory]
    [MemberData(nameof(Revocations))]
    public async Task Blocking_query_is_reauthorized(string revocation)
    {
        await using GuardedAgent agent = await StartAsync();
        string[] targets = [.. Targets(agent).Where(static target => !s_neverBlocking.Any(target.StartsWith))];
        // A query that timed out before the revocation proves nothing, so a slow machine repeats the round with a longer wait.
        string[] early = [];
        for (int waitSeconds = 2; waitSeconds <= 16; waitSeconds *= 2)
        {
            string secret = await GrantAsync(agent, revocation);
            string blocking = $"&index={uint.MaxValue}&wait={waitSeconds}s";
            Task<Reply>[] waiting = [.. targets.Select(target => agent.SendAsync("GET", target + blocking, null, secret))];
            foreach (string target in targets) await agent.SendAsync("GET", target, null, secret);
            await RevokeAsync(agent, secret, revocation);
            early = [.. targets.Where((_, i) => waiting[i].IsCompleted)];
            Reply[] replies = await Task.WhenAll(waiting);
            if (early.Length > 0) continue;
            await AssertLikeNewRequestsAsync(agent, secret, targets, replies);
            return;
        }

        Assert.Fail($"did not block: {string.Join('\n', early)}");
    }

    [Theory]
    [MemberData(nameof(Revocations))]
    public async Task Cached_result_is_reauthorized(string revocation)
    {
        await using GuardedAgent agent = await StartAsync();
        string secret = await GrantAsync(agent, revocation);
        var cached = new List<string>();
        foreach (string target in Targets(agent).Where(static target => !s_streaming.Any(target.StartsWith)))
        {
            await agent.SendAsync("GET", target, null, secret);
            if ((await agent.SendAsync("GET", target, null, secret)).Header("X-Cache") == "HIT") cached.Add(target);
        }

        Assert.True(cached.Count >= 8, string.Join('\n', cached));
        await RevokeAsync(agent, secret, revocation);
        Reply[] replies = await Task.WhenAll(cached.Select(target => agent.SendAsync("GET", target, null, secret)));
        await AssertLikeNewRequestsAsync(agent, secret, [.. cached], replies);
    }

    [Theory]
    [MemberData(nameof(Revocations))]
    public async Task Certificate_is_reauthorized_after_signing(string revocation)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync();
        Assert.Null(await agent.Ca.StartAsync(CancellationToken.None));
        string secret = await GrantAsync(agent, revocation);
        Task? revoking = null;
        agent.Server.Raft.Meanwhile = () => revoking = RevokeAsync(agent, secret, revocation);

        Reply reply = await agent.SendAsync("GET", "/v1/agent/connect/ca/leaf/web", null, secret);

        await agent.Ca.StopAsync();
        await revoking!;
        Assert.Equal(403, reply.Status);
    }

    private static async Task<GuardedAgent> StartAsync()
    {
        GuardedAgent agent = await GuardedAgent.StartAsync();
        var data = new MatrixRequests(agent);
        await data.FillAsync();
        await data.StartCaAsync();
        await agent.Server.AddPeeringAsync("east");
        await agent.Server.ImportAsync("east", "web", 2000);
        await agent.ManageAsync("PUT", "/v1/operator/kv-history/foo/");
        return agent;
    }

    /// <summary>Returns a request for every GET route, with and without <c>?cached</c>.</summary>
    private static IEnumerable<string> Targets(GuardedAgent agent) =>
        from route in agent.Routes.Routes
        where route.Pattern != "/" && (!route.DeclaresMethods || route.Allow.Split(',').Contains("GET"))
        from argument in Arguments(agent, route)
        from cached in new[] { "", "&cached" }
        select $"{route.Pattern}{argument}{(argument.Contains('?') ? '&' : '?')}{Parameters}{cached}";

    private static string[] Arguments(GuardedAgent agent, Route route) => route.Pattern switch
    {
        "/v1/internal/ui/exported-services" => ["?peer=east"],
        _ when !route.IsPrefix => [""],
        "/v1/health/service/" or "/v1/catalog/service/" => ["web", "web?peer=east"],
        "/v1/kv/" => ["foo/a", "foo/a?raw", "foo/?recurse", "foo/?keys"],
        "/v1/kv-history/" => ["foo/a", "foo/?recurse"],
        "/v1/config/" => ["service-defaults", "service-defaults/web"],
        "/v1/health/state/" => ["any"],
        "/v1/session/info/" => [agent.Server.Store.Current.Sessions(null).Value[0].Id],
        "/v1/query/" => [agent.Server.Store.Current.PreparedQueries(null).Value.First(static query => query.Name == "plainq").Id],
        "/v1/connect/intentions/" => [],
        "/v1/internal/federation-state/" => ["dc1"],
        _ when route.Pattern.Contains("node", StringComparison.Ordinal) && !route.Pattern.Contains("gateway") => ["n1"],
        _ when route.Pattern.Contains("gateway", StringComparison.Ordinal) => ["igw"],
        _ => ["web"],
    };

    private static async Task AssertLikeNewRequestsAsync(GuardedAgent agent, string secret, string[] targets, Reply[] replies)
    {
        var wrong = new List<string>();
        foreach ((string target, Reply reply) in targets.Zip(replies))
        {
            Reply expected = await agent.SendAsync("GET", target.Replace("&cached", "", StringComparison.Ordinal), null, secret);
            if ((expected.Status, expected.Body) != (reply.Status, reply.Body))
                wrong.Add($"{target}: {reply.Status} {reply.Body} instead of {expected.Status} {expected.Body}");
        }

        Assert.True(wrong.Count == 0, string.Join('\n', wrong));
    }

    /// <summary>Returns the secret of a token with all permissions; empty for the anonymous token.</summary>
    private static async Task<string> GrantAsync(GuardedAgent agent, string revocation)
    {
        if (revocation != "anonymous") return await agent.SecretAsync(AclPolicy.GlobalManagementRules, static token => token);
        await agent.SecretAsync(
            AclPolicy.GlobalManagementRules,
            static token => token with { AccessorId = AclToken.AnonymousId, SecretId = AclToken.AnonymousSecret });
        return "";
    }

    private static Task RevokeAsync(GuardedAgent agent, string secret, string revocation)
    {
        AclToken token = agent.Server.Store.Current.AclTokenBySecret(secret.Length == 0 ? AclToken.AnonymousSecret : secret, null).Value!;
        return revocation switch
        {
            "deleted" => agent.ProposeAsync(
                CommandType.AclTokenDelete, new AclTokenDeleteRequest([token.AccessorId]), AclTokenDeleteRequestCodec.Write),
            "narrowed" => agent.ProposeAsync(
                CommandType.AclPolicySet, new AclPolicySetRequest([new AclPolicy { Id = token.Policies![0].Id, Name = token.AccessorId }]),
                AclPolicySetRequestCodec.Write),
            "expired" => SetAsync(token with { ExpirationTime = GoTime.From(DateTime.UtcNow.AddSeconds(-1)) }),
            _ => SetAsync(token with { Policies = [] }),
        };

        Task SetAsync(AclToken changed) =>
            agent.ProposeAsync(CommandType.AclTokenSet, new AclTokenSetRequest { Tokens = [changed] }, AclTokenSetRequestCodec.Write);
    }
}
