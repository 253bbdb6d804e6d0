using System.Security.Cryptography;
using Consul.Fast.Cluster.Tests.Faults.Injectors;

namespace Consul.Fast.Cluster.Tests.Faults.Peering;

/// <summary>The faults of the partner cluster, which happen during those of the primary datacenter.</summary>
internal sealed class PartnerFaults(Round round, PeeredCluster partner)
{
    private readonly DateTimeOffset _start = round.Cluster.Time.GetUtcNow();

    /// <summary>
    /// Always replaces the leader. Also rotates the CA and restores a snapshot: at random, or if the other cluster loses writes.
    /// </summary>
    public Task Start() => Task.WhenAll(
        round.Spawn(random => InjectAsync(random, ReplaceLeaderAsync, isCertain: true)),
        round.Spawn(random => InjectAsync(random, _ => RotateCaAsync(), round.DiscardsWrites)),
        round.Spawn(random => InjectAsync(random, RestoreAsync, round.DiscardsWrites)));

    private async Task InjectAsync(Random random, Func<Random, Task> fault, bool isCertain)
    {
        if (!isCertain && random.Next(2) == 0) return;
        await round.FaultsStarted;
        await round.DelayAsync(random.Between(0, 6));
        await fault(random);
    }

    private async Task ReplaceLeaderAsync(Random random)
    {
        ClusterAgent? leader = null;
        await round.UntilAsync(
            async () =>
            {
                string address = (await partner.SendAsync(random, ApiRequest.Get("status/leader"))).Text;
                return (leader = Array.Find(partner.Servers, server => address == $"\"{server.Address}:8300\"")) is not null;
            },
            "the partner has a leader");
        int method = random.Next(3);
        round.History.AddStep($"{leader} {(method == 0 ? "is killed" : method == 1 ? "is paused" : "transfers leadership")}");
        if (method == 0)
        {
            await leader!.KillAsync();
            await round.DelayAsync(random.Between(0, 10));
            await leader.StartAsync();
        }
        else if (method == 1)
        {
            await PauseAgent.PauseAsync(leader!, () => round.DelayAsync(random.Between(5, 15)));
        }
        else
        {
            await partner.RetryAsync(new ApiRequest(HttpMethod.Post, "operator/raft/transfer-leader"));
        }
    }

    private async Task RotateCaAsync()
    {
        // Only an operator replaces a root that was created under a wrong clock.
        if (round.Injects<StepClocks>()) return;
        // A dialer that misses a rotation and stays down until the cross-signed certificate has expired needs a new token.
        if (round.Injects<LongDowntime>())
            await round.UntilAsync(() => round.Cluster.Time.GetUtcNow() > _start.AddDays(1), "the days of the downtime have passed");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var configuration = new { Provider = "consul", Config = new { PrivateKey = key.ExportECPrivateKeyPem() } };
        await partner.RetryAsync(ApiRequest.PutJson("connect/ca/configuration", configuration));
        round.History.AddStep("the partner's CA is rotated");
    }

    private async Task RestoreAsync(Random random)
    {
        ApiResponse snapshot = await partner.RetryAsync(ApiRequest.Get("snapshot"));
        await round.DelayAsync(random.Between(1, 4));
        // An abandoned request could take effect after the round, so this one outlasts the other faults.
        await partner.RetryAsync(new ApiRequest(HttpMethod.Put, "snapshot", snapshot.Body) { Timeout = TimeSpan.FromMinutes(1) });
        round.History.AddStep("the partner's snapshot is restored");
    }
}
