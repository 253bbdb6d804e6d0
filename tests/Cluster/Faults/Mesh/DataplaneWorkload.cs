using System.Security.Cryptography.X509Certificates;
using System.Text.Json;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>
/// The sidecars of one service, each with its own token, follow an upstream whose instances change. One starts at each server. Two more
/// lose their tokens during the faults. They start first, so that the others depend on whatever a server has loaded for them.
/// </summary>
internal sealed class DataplaneWorkload(Round round) : Workload
{
    /// <summary>The port of an instance that never changes, and the first ports before and after the tokens are deleted.</summary>
    private const int StablePort = 9000, FirstPort = 10_000, FirstSecretPort = 30_000;

    private const int RevokedProxies = 2;

    private readonly string _service = $"{round.Name}-web", _upstream = $"{round.Name}-api";
    private readonly List<Dataplane> _revoked = [], _dataplanes = [];
    private readonly List<string> _revokedAccessors = [];
    private Task _revocation = Task.CompletedTask;
    private volatile bool _isRevoked;
    private int _lastNumber;

    public override async Task StartAsync()
    {
        await round.RetryAsync(MeshRequests.RegisterSidecar($"{_upstream}-stable", _upstream, StablePort));
        for (int i = 0; i < RevokedProxies; i++) _revoked.Add(await StartDataplaneAsync($"{_service}-revoked-{i}", i, isRevoked: true));
        await UntilConfiguredAsync(_revoked);
        for (int i = 0; i < round.Deployment.Servers.Length; i++)
            _dataplanes.Add(await StartDataplaneAsync($"{_service}-{i}", i, isRevoked: false));
        await UntilConfiguredAsync(_dataplanes);
        round.Repeat(1, ChangeAsync);
        _revocation = round.Spawn(RevokeAsync);
    }

    public override async Task CheckAsync()
    {
        await _revocation;
        await round.RetryAsync(MoveInstance(0));
        foreach (Dataplane dataplane in _dataplanes)
        {
            await round.UntilAsync(() => HasEndpointsAsync(dataplane), $"{dataplane} has the catalog's endpoints");
            await round.UntilAsync(() => HasCertificatesAsync(dataplane), $"{dataplane} has the CA's roots, and a leaf of the active root");
        }

        if (round.DiscardsWrites) return;
        foreach (Dataplane dataplane in _revoked)
            await round.UntilAsync(() => dataplane.IsDeniedEverywhere, $"{dataplane} ends, and every server denies its deleted token");
    }

    private async Task<Dataplane> StartDataplaneAsync(string proxyId, int server, bool isRevoked)
    {
        object[] upstreams = [new { DestinationName = _upstream, LocalBindPort = 9191 }];
        await round.RetryAsync(MeshRequests.RegisterSidecar(proxyId, _service, 20_000, upstreams));
        (string accessor, string secret) = await round.CreateTokenAsync(_service);
        if (isRevoked) _revokedAccessors.Add(accessor);
        var dataplane = new Dataplane(round, proxyId, secret, server);
        dataplane.Start(update => Inspect(dataplane, update, isRevoked));
        return dataplane;
    }

    private Task UntilConfiguredAsync(List<Dataplane> dataplanes) => round.UntilAsync(
        () => dataplanes.TrueForAll(dataplane => dataplane.Held is { PublicListener: not null, Ports.Length: > 0 }),
        $"the sidecars of {_service} are configured");

    private void Inspect(Dataplane dataplane, DeltaUpdate update, bool isRevoked)
    {
        Assert.True(update.Removed.Count == 0, $"{dataplane} removed {string.Join(", ", update.Removed)}");
        foreach (DeltaResource resource in update.Resources)
        {
            if (update.Type == DeltaClient.Endpoints)
            {
                int[] ports = DeltaClient.GetPorts(resource);
                Assert.True(ports.Contains(StablePort), $"{dataplane} dropped an instance that was never deregistered");
                // A server that has a later write has also applied the deletion.
                Assert.False(isRevoked && ports[^1] >= FirstSecretPort, $"{dataplane} delivered port {ports[^1]} to a deleted token");
                if (!isRevoked) ReportProgress();
            }
            else if (HeldResources.IsPublic(resource))
            {
                string? problem = MeshLeaf.FromListener(resource).FindProblem(_service, round.Cluster.Time);
                Assert.True(problem is null, $"{dataplane} delivered a leaf that does not verify against the roots beside it: {problem}");
            }
        }
    }

    private Task ChangeAsync(Random random)
    {
        int instance = random.Next(3);
        ApiRequest change = random.Next(4) > 0
            ? MoveInstance(instance)
            : ApiRequest.PutJson("catalog/deregister", new { Node = Deployment.ExternalNode, ServiceID = $"{_upstream}-{instance}" });
        return round.SendAsync(random, change with { Timeout = MeshRequests.ChangeTimeout });
    }

    private ApiRequest MoveInstance(int instance) =>
        MeshRequests.RegisterSidecar($"{_upstream}-{instance}", _upstream, (_isRevoked ? FirstSecretPort : FirstPort) + ++_lastNumber);

    private async Task RevokeAsync(Random random)
    {
        await round.FaultsStarted;
        await round.DelayAsync(random.Between(1, 8));
        foreach (string accessor in _revokedAccessors) await round.RetryAsync(ApiRequest.Delete($"acl/token/{accessor}"));
        round.History.AddStep("dataplane tokens revoked");
        // A restore or a recovery may bring the tokens back.
        _isRevoked = !round.DiscardsWrites;
    }

    private async Task<bool> HasEndpointsAsync(Dataplane dataplane) => (await round.ReadAsync($"catalog/connect/{_upstream}"))
        .EnumerateArray().Select(instance => instance.GetProperty("ServicePort").GetInt32()).Order().SequenceEqual(dataplane.Held.Ports);

    private async Task<bool> HasCertificatesAsync(Dataplane dataplane)
    {
        JsonElement roots = await round.ReadAsync("connect/ca/roots");
        JsonElement active = roots.GetProperty("Roots").EnumerateArray().Single(root => root.GetProperty("Active").GetBoolean());
        var held = MeshLeaf.FromListener(dataplane.Held.PublicListener!);
        using var leaf = X509Certificate2.CreateFromPem(held.Chain);
        ReadOnlyMemory<byte> signingKey = leaf.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().Single().KeyIdentifier!.Value;
        string activeKey = active.GetProperty("SigningKeyID").GetString()!.Replace(":", "", StringComparison.Ordinal);
        return held.TrustedRoots == MeshLeaf.JoinRoots(roots) && Convert.ToHexStringLower(signingKey.Span) == activeKey;
    }
}
