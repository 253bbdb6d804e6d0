using System.Collections.Concurrent;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// Sends an invalid or denied write through each client agent, and makes it valid after its error. An earlier attempt may still be on its
/// way, and must have no effect.
/// </summary>
internal sealed class RejectedWriteWorkload(Round round) : Workload
{
    private readonly ConcurrentQueue<string> _rejected = [];

    /// <summary>The policies whose roles were rejected late, so that an attempt may be outstanding. A restore discards them.</summary>
    private readonly ConcurrentQueue<string> _retriedPolicies = [];
    private int _lastNumber;

    public override Task StartAsync()
    {
        foreach (ClusterAgent client in round.Deployment.Clients)
        {
            round.Repeat(0.5, _ => SendInvalidAsync(client));
            round.Repeat(0.5, _ => SendDeniedAsync(client));
        }

        if (round.DiscardsWrites) round.Repeat(0.3, _ => Task.WhenAll(_retriedPolicies.Select(CreatePolicyAsync)));
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        string roles = (await round.RetryAsync(ApiRequest.Get("acl/roles?consistent"))).Text;
        await round.RetryAsync(ApiRequest.Put($"kv/{round.Name}-rejected/none"));
        string keys = (await round.RetryAsync(ApiRequest.Get($"kv/{round.Name}-rejected/?keys&consistent"))).Text;
        foreach (string name in _rejected)
            Assert.False((roles + keys).Contains($"{name}\"", StringComparison.Ordinal), $"{name} was rejected, but exists");
    }

    private string CreateName() => $"{round.Name}-rejected-{Interlocked.Increment(ref _lastNumber)}";

    private async Task SendInvalidAsync(ClusterAgent client)
    {
        string name = CreateName();
        TimeSpan sent = round.History.Now;
        ApiResponse response = await round.Api.SendAsync(client, ApiRequest.PutJson("acl/role", new { Name = name, Policies = new[] { new { Name = name } } }));
        if (response.Status != 500 || !response.Text.Contains(name, StringComparison.Ordinal)) return;
        if (round.History.Now - sent > TimeSpan.FromSeconds(0.5)) _retriedPolicies.Enqueue(name);
        _rejected.Enqueue(name);
        ReportProgress();
        await CreatePolicyAsync(name);
    }

    private Task CreatePolicyAsync(string name) => round.Api.SendAsync(round.Leader, ApiRequest.PutJson("acl/policy", new { Name = name }));

    private async Task SendDeniedAsync(ClusterAgent client)
    {
        string name = CreateName();
        ApiResponse token = await round.Api.SendAsync(round.Leader, ApiRequest.Put("acl/token", "{}"));
        if (!token.IsOk) return;
        ApiRequest write = ApiRequest.Put($"kv/{round.Name}-rejected/{name}") with { Token = token.Json.GetProperty("SecretID").GetString() };
        if (!(await round.Api.SendAsync(client, write)).Text.Contains("Permission denied", StringComparison.Ordinal)) return;
        _rejected.Enqueue(name);
        await round.Api.SendAsync(
            round.Leader, ApiRequest.Put($"acl/token/{token.Json.GetProperty("AccessorID")}", """{"Policies":[{"Name":"global-management"}]}"""));
    }
}
