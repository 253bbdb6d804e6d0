using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Certificates;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Cluster.Tests.Faults.Workloads;

/// <summary>
/// The operator rotates the agents' CA during the faults, in the steps of <c>init rotate-ca</c>. All agents converge on a certificate from
/// the newest CA, and trust no other.
/// </summary>
internal sealed class CaRotationWorkload(Round round) : Workload
{
    private readonly OperatorCa _ca = round.Deployment.Ca;
    private readonly ClusterAgent[] _servers = [.. round.Deployment.Servers, round.Deployment.Secondary];
    private Task _rotation = Task.CompletedTask;

    public static bool UsesOnlyNewestCa(ClusterAgent agent, CaHistory history) =>
        OperatorCa.ReadTrustedCas(agent) is [X509Certificate2 trusted] && CertificateChains.HaveSameKey(trusted, history.Newest)
        && CertificateChains.FindCa(OperatorCa.ReadChain(agent), [history.Newest]) is not null;

    public override Task StartAsync()
    {
        round.Repeat(2, async random =>
        {
            if (await ReadCertificateAsync(random.Pick(round.Deployment.Agents)) is not { } certificate) return;
            if (certificate.Expiry > round.Cluster.Time.GetUtcNow().ToUnixTimeSeconds()) ReportProgress();
        });
        _rotation = round.Spawn(RotateAsync);
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        await _rotation;
        foreach (ClusterAgent agent in round.Deployment.Agents)
            await round.UntilAsync(() => UsesOnlyNewestCa(agent, _ca.History), $"{agent} uses only the newest CA");
    }

    private async Task RotateAsync(Random random)
    {
        await round.FaultsStarted;
        await round.DelayAsync(random.Between(0, 5));
        round.History.AddStep("rotating the agents' CA");
        _ca.StartRotation();
        await Task.WhenAll(_servers.Select(server => SendIssuerAsync(server, _ca.CreateIssuer(server))));
        string caId = CertificateChains.GetKeyId(_ca.History.Newest);
        foreach (ClusterAgent agent in round.Deployment.Agents)
            await round.UntilAsync(async () => (await ReadCertificateAsync(agent))?.CaId == caId, $"{agent} has a certificate from the new CA");
        round.History.AddStep("retiring the agents' old CA");
        _ca.FinishRotation();
        await Task.WhenAll(_servers.Select(server => SendIssuerAsync(server, _ca.CreateIssuer(server))));
    }

    private Task SendIssuerAsync(ClusterAgent server, string issuer) => round.UntilAsync(
        async () =>
        {
            ApiResponse response = await round.Api.SendAsync(server, ApiRequest.Put("agent/tls/issuer", issuer));
            Assert.True(response.Status is 0 or 200 or 429, $"{server} rejects its issuer: {response}");
            return response.IsOk;
        },
        $"{server} accepts its issuer");

    /// <summary>Returns the certificate that an agent announces, or null if the agent does not respond.</summary>
    private async Task<CertificateTag?> ReadCertificateAsync(ClusterAgent agent)
    {
        ApiResponse members = await round.Api.SendAsync(agent, ApiRequest.Get("agent/members"));
        if (!members.IsOk) return null;
        foreach (JsonElement member in members.Json.EnumerateArray().Where(member => member.GetProperty("Name").ValueEquals(agent.Name)))
        {
            Assert.True(CertificateTag.TryParse(member.GetProperty("Tags").GetProperty(CertificateTag.Key).GetString(), out var tag));
            return tag;
        }

        return null;
    }
}
