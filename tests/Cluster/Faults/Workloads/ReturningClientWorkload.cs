using System.Text.Json;
using Consul.Fast.Cluster.Tests.Certificates;
using Consul.Fast.Daemon.Pki.Agents;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// A client agent starts during the faults, with an expired certificate from a retired CA, and returns to the cluster. It is then renewed
/// until its token is deleted.
/// </summary>
internal sealed class ReturningClientWorkload(Round round) : Workload
{
    private readonly ClusterAgent _client = round.Deployment.AbsentClient;
    private readonly CaHistory _history = round.Deployment.Ca.History;
    private Task _start = Task.CompletedTask;

    private string Thumbprint => OperatorCa.ReadChain(_client)[0].Thumbprint;

    private bool HasExpired => Validity.GetExpiry(OperatorCa.ReadChain(_client)[0]) < round.Cluster.Time.GetUtcNow();

    public override Task StartAsync()
    {
        Assert.True(HasExpired);
        Assert.Null(CertificateChains.FindCa(OperatorCa.ReadChain(_client), [_history.Newest]));
        _start = round.Spawn(async random =>
        {
            await round.FaultsStarted;
            await round.DelayAsync(random.Between(0, 5));
            await _client.StartAsync();
        });
        // Before the faults, the client is down. Afterwards, only its own reads count.
        round.Repeat(1, async _ =>
        {
            ApiResponse read = await round.Api.SendAsync(_client, ApiRequest.Get("kv/absent?consistent"));
            if (read.Status == 404 || !round.FaultsStarted.IsCompleted) ReportProgress();
        });
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        await _start;
        await round.UntilAsync(() => CaRotationWorkload.UsesOnlyNewestCa(_client, _history), $"{_client} uses only the newest CA");
        Assert.False(HasExpired);

        object[] identities = [new { NodeName = _client.Name, Datacenter = "dc1" }];
        JsonElement token = (await round.RetryAsync(ApiRequest.PutJson("acl/token", new { NodeIdentities = identities }))).Json;
        ApiRequest setToken = ApiRequest.PutJson("agent/token/agent", new { Token = token.GetProperty("SecretID").GetString() });
        await round.UntilAsync(async () => (await round.Api.SendAsync(_client, setToken)).IsOk, $"{_client} gets its own token");
        string previous = Thumbprint;
        await round.UntilAsync(() => Thumbprint != previous, $"{_client} renews with its own token");

        string last = Thumbprint;
        await round.RetryAsync(ApiRequest.Delete($"acl/token/{token.GetProperty("AccessorID").GetString()}"));
        await round.UntilAsync(() => HasExpired, $"the certificate of {_client} expires after its token was deleted");
        Assert.Equal(last, Thumbprint);
    }
}
