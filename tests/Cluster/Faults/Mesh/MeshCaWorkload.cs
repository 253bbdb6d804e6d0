using System.Security.Cryptography;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Faults.Injectors;

namespace Consul.Fast.Cluster.Tests.Faults.Mesh;

/// <summary>
/// Requests leaf certificates, each of which must verify against the published roots. Some rounds rotate the root during the faults. From
/// state level 3, those rotations alternate between Vault and the built-in CA, and Vault is sealed for a while in every round.
/// </summary>
internal sealed class MeshCaWorkload(Round round) : Workload
{
    private const int VaultLevel = 3;

    private Task _changes = Task.CompletedTask;
    private int _lastNumber;

    public override Task StartAsync()
    {
        round.Repeat(2, random => TrySignAsync(random.Pick(round.Deployment.Servers)));
        _changes = Task.WhenAll(round.Spawn(RotateAsync), round.Spawn(SealAsync));
        return Task.CompletedTask;
    }

    public override async Task CheckAsync()
    {
        await _changes;
        await round.UntilAsync(() => TrySignAsync(round.Leader), "the CA signs a leaf");
    }

    private async Task<bool> TrySignAsync(ClusterAgent server)
    {
        // A new name prevents a cached response.
        string service = $"{round.Name}-leaf-{Interlocked.Increment(ref _lastNumber)}";
        ApiResponse signed = await round.Api.SendAsync(server, ApiRequest.Get($"agent/connect/ca/leaf/{service}"));
        if (!signed.IsOk) return false;

        // A root stays listed for days after its rotation, and a leaf of a discarded root is cross-signed by the restored root.
        string roots = MeshLeaf.JoinRoots(await round.ReadAsync("connect/ca/roots"));
        JsonElement json = signed.Json;
        var leaf = new MeshLeaf(json.GetProperty("CertPEM").GetString()!, json.GetProperty("PrivateKeyPEM").GetString()!, roots);
        string? problem = leaf.FindProblem(service, round.Cluster.Time);
        Assert.True(problem is null, $"{server.Name} returned a leaf for {service} that does not verify: {problem}");
        ReportProgress();
        return true;
    }

    /// <summary>Proxies take up to 30 s to replace their leaves, which is too long for every round.</summary>
    private async Task RotateAsync(Random random)
    {
        if (!round.DiscardsWrites && !round.Injects<KillLeader>()) return;
        bool usesVault = (await round.ReadAsync("connect/ca/configuration")).GetProperty("Provider").ValueEquals("vault");
        object configuration = round.InitialLevel >= VaultLevel && !usesVault ? ConfigureVault() : ConfigureBuiltIn();
        await round.FaultsStarted;
        await round.DelayAsync(random.Between(0, 4));
        await round.RetryAsync(ApiRequest.PutJson("connect/ca/configuration", configuration));
        round.History.AddStep($"CA rotated: {(await round.ReadAsync("connect/ca/configuration")).GetProperty("Provider")}");
    }

    private async Task SealAsync(Random random)
    {
        if (round.InitialLevel < VaultLevel) return;
        await round.FaultsStarted;
        await round.DelayAsync(random.Between(0, 6));
        round.Deployment.Vault.IsSealed = true;
        await round.DelayAsync(random.Between(1, 5));
        round.Deployment.Vault.IsSealed = false;
    }

    private static object ConfigureBuiltIn()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new { Provider = "consul", Config = new { PrivateKey = key.ExportECPrivateKeyPem() } };
    }

    private object ConfigureVault() => new
    {
        Provider = "vault",
        Config = new { FakeVault.Address, Token = "any", RootPKIPath = $"{round.Name}-root", IntermediatePKIPath = $"{round.Name}-leaves" },
    };
}
