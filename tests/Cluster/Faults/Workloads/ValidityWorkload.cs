using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Certificates;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Cluster.Tests.Faults.Mesh;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// A proxy in each datacenter watches its leaf certificate. Once the clocks are correct, those leaves and the agents' own certificates
/// become valid without an operator, and <c>doctor</c> finds no problem with any certificate.
/// </summary>
internal sealed class ValidityWorkload(Round round) : Workload
{
    private readonly ConcurrentDictionary<string, JsonElement> _leaves = [];

    private (string Datacenter, ClusterAgent Agent)[] Proxies => [("dc1", round.Deployment.Clients[0]), ("dc2", round.Deployment.Secondary)];

    public override Task StartAsync()
    {
        foreach ((string datacenter, ClusterAgent agent) in Proxies) _ = round.Spawn(_ => WatchAsync(datacenter, agent));
        round.Repeat(1, _ =>
        {
            if (_leaves.Count == Proxies.Length) ReportProgress();
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        foreach (ClusterAgent agent in round.Deployment.Agents)
            await round.UntilAsync(() => OperatorCa.ReadChain(agent).All(IsValid), $"{agent} has a valid certificate");
        string roots = MeshLeaf.JoinRoots(await round.ReadAsync("connect/ca/roots"));
        foreach ((string datacenter, _) in Proxies)
            await round.UntilAsync(() => Verifies(datacenter, roots), $"the proxy in {datacenter} has a valid leaf");
        await round.UntilAsync(
            async () => (await round.RetryAsync(ApiRequest.Get("internal/ui/findings"))).Json.GetProperty("Findings").EnumerateArray()
                .All(static finding => !finding.GetProperty("Area").ValueEquals("certificates")),
            "doctor has no finding about certificates");
    }

    private bool IsValid(X509Certificate2 certificate) =>
        Validity.GetStart(certificate) <= round.Cluster.Time.GetUtcNow() && round.Cluster.Time.GetUtcNow() < Validity.GetExpiry(certificate);

    private bool Verifies(string datacenter, string roots)
    {
        JsonElement json = _leaves[datacenter];
        var leaf = new MeshLeaf(json.GetProperty("CertPEM").GetString()!, json.GetProperty("PrivateKeyPEM").GetString()!, roots);
        return leaf.FindProblem("web", round.Cluster.Time, datacenter) is null;
    }

    private async Task WatchAsync(string datacenter, ClusterAgent agent)
    {
        for (ulong index = 0; ; await round.DelayAsync(1))
        {
            ApiResponse response = await round.Api.SendAsync(
                agent, ApiRequest.Get($"agent/connect/ca/leaf/web?dc={datacenter}&index={index}&wait=10m") with { Timeout = TimeSpan.FromMinutes(11) });
            if (response.IsOk) index = (_leaves[datacenter] = response.Json).GetProperty("ModifyIndex").GetUInt64();
        }
    }
}
