using System.Globalization;
using Consul.Fast.Cluster.Tests.Faults.Injectors;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// Resolves names through a client agent with <c>stale_if_error</c>. Every lookup ends promptly, and answers are current while the agent
/// reaches a quorum. Without servers, a denial is not replaced by a last result, and the agent's own instance follows its tags.
/// </summary>
internal sealed class DnsWorkload(Round round) : Workload
{
    /// <summary>The time that a client agent may need to leave a server that is cut off from the leader.</summary>
    private static readonly TimeSpan s_staleMax = TimeSpan.FromSeconds(13);
    private static readonly TimeSpan s_waitMax = TimeSpan.FromSeconds(2);

    /// <summary>A name without a last result waits for silent servers longer, because they may only pause.</summary>
    private static readonly TimeSpan s_failureWaitMax = TimeSpan.FromSeconds(4);

    private readonly ClusterAgent _client = round.Deployment.Clients[0];
    private readonly string _moving = $"{round.Name}-moving", _local = $"{round.Name}-local", _token = Guid.NewGuid().ToString();

    /// <summary>When the instance was acknowledged at each port, starting with port 1.</summary>
    private readonly List<TimeSpan> _movedAt = [];

    private bool IsOutage => round.Injects<IsolateClients>();

    public override async Task StartAsync()
    {
        await round.RetryAsync(CreateMove(port: 1));
        _movedAt.Add(round.History.Now);
        await round.ExpectWithinAsync(_client, CreateRegistration("primary"), seconds: 10);
        string accessor = Guid.NewGuid().ToString();
        await round.RetryAsync(ApiRequest.PutJson(
            "acl/token", new { AccessorID = accessor, SecretID = _token, Policies = new[] { new { Name = "global-management" } } }));
        await round.UntilAsync(async () => await FindPortAsync($"primary.{_local}") > 0, "the local instance resolves");
        await round.UntilAsync(async () => await FindPortAsync(_moving, _token) > 0, "the token resolves the name");
        await round.RetryAsync(ApiRequest.Put($"acl/token/{accessor}", "{}"));
        await round.UntilAsync(async () => await FindPortAsync(_moving, _token) == 0, "the token has lost its permission");
        round.Repeat(1, _ => MoveAndResolveAsync());
        round.Repeat(1, async _ => Assert.True(await FindPortAsync(_moving, _token) == 0, "a denied lookup got an answer"));
        round.Repeat(1, async _ => Assert.Equal(0, await FindPortAsync($"{round.Name}-unknown")));
        if (!IsOutage) return;
        string serviceToken = await CacheServiceTokenAsync();
        _ = round.Spawn(_ => DemoteAsync(serviceToken));
    }

    public override Task CheckAsync() =>
        round.UntilAsync(async () => await FindPortAsync(_moving) >= _movedAt.Count, "DNS has the latest port");

    private ApiRequest CreateMove(int port) =>
        ApiRequest.PutJson("catalog/register", new { Node = Deployment.ExternalNode, SkipNodeUpdate = true, Service = new { Service = _moving, Port = port } });

    private ApiRequest CreateRegistration(string tag) =>
        ApiRequest.PutJson("agent/service/register", new { Name = _local, Port = 1, Tags = new[] { tag } });

    private async Task MoveAndResolveAsync()
    {
        if ((await round.Api.SendAsync(round.Leader, CreateMove(_movedAt.Count + 1))).IsOk) _movedAt.Add(round.History.Now);
        int oldest = IsOutage ? 1 : Math.Max(1, _movedAt.Count(at => at < round.History.Now - s_staleMax));
        int port = await FindPortAsync(_moving);
        Assert.True(port >= oldest, $"DNS has port {port}, although the instance has long been at port {oldest}");
        ReportProgress();
    }

    /// <summary>
    /// Returns a new token that the agent has just resolved, and so caches beyond the start of the outage. With an older token, whose cache
    /// entry may have expired, a registration would wait for the servers before it changes the local service.
    /// </summary>
    private async Task<string> CacheServiceTokenAsync()
    {
        string secret = Guid.NewGuid().ToString();
        await round.RetryAsync(
            ApiRequest.PutJson("acl/token", new { SecretID = secret, ServiceIdentities = new[] { new { ServiceName = _local } } }));
        await round.ExpectWithinAsync(_client, ApiRequest.Get($"agent/service/{_local}") with { Token = secret }, seconds: 10);
        return secret;
    }

    private async Task DemoteAsync(string token)
    {
        await round.UntilAsync(() => round.Cluster.Network.IsPartitioned(_client, round.Leader), "the outage begins");
        // The response waits for the servers.
        Task registration = round.Api.SendAsync(_client, CreateRegistration("standby") with { Token = token });
        await round.DelayAsync(0.1);
        Assert.True(await FindPortAsync($"primary.{_local}") == 0, "a demoted instance has remained in its agent's answer");
        await registration;
    }

    /// <summary>Returns the port of a service's only instance, or 0 if the response has no answer.</summary>
    private async Task<int> FindPortAsync(string service, string token = Deployment.ManagementToken)
    {
        TimeSpan start = round.History.Now;
        DnsMessage response = await _client.QueryDnsAsync($"{service}.service.consul", "SRV", token);
        round.History.Add($"{_client.Name}: SRV {service} -> {response.Code} {string.Join(", ", response.Answers)}");
        TimeSpan waitMax = response.Answers.Length > 0 ? s_waitMax : s_failureWaitMax;
        Assert.True(round.History.Now - start <= waitMax, $"the lookup of {service} took {round.History.Now - start}");
        return response.Answers is [var record] ? int.Parse(record.Split(' ')[^2], CultureInfo.InvariantCulture) : 0;
    }
}
