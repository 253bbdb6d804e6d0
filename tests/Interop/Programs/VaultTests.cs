using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.Interop.Tests.Programs;

/// <summary>Runs two Vault servers that use the cluster for storage, leader election and service registration.</summary>
[Trait("Suite", "Release")]
public sealed class VaultTests : IDisposable
{
    private const string Rules = $$"""
        key_prefix "vault/" { policy = "write" }
        service "vault" { policy = "write" }
        session "{{SecuredCluster.ClientName}}" { policy = "write" }
        """;

    /// <summary>Vault's Snowflake driver otherwise probes cloud metadata services, and starts a D-Bus daemon.</summary>
    internal static readonly string[] QuietEnvironment =
        ["env", "SNOWFLAKE_DISABLE_PLATFORM_DETECTION=true", "AWS_EC2_METADATA_DISABLED=true", "DBUS_SESSION_BUS_ADDRESS=disabled:"];

    /// <summary>Shorter than the 30 s for which Vault hangs if the agent leaves the HTTP/2 stream of a rejected request open.</summary>
    private static readonly TimeSpan s_rejectionDeadline = TimeSpan.FromSeconds(20);

    private readonly SecuredCluster _cluster = new();
    private string _unsealKey = "";
    private string _rootToken = "";

    [PeerFact(PeerProgram.Vault)]
    public async Task Secret_survives_an_oversized_write_a_failover_and_a_restart()
    {
        await _cluster.StartAsync();
        string token = await _cluster.CreateTokenAsync("vault", Rules);
        VaultServer first = StartVault(8200, token);
        VaultServer second = StartVault(8210, token);
        await InitializeAsync(first);
        await UnsealAsync(first, "active");
        await UnsealAsync(second, "standby");
        Assert.True((await _cluster.Client.Api.ReadAsync("/v1/kv/vault/core/lock"))[0].TryGetProperty("Session", out _));

        (await first.Api.PutAsync("/v1/sys/mounts/secret", """{"type":"kv"}""")).Expect(204);
        (await first.Api.PutAsync("/v1/secret/database", """{"password":"hunter2"}""")).Expect(204);
        await WaitForSecretAsync(first);

        AgentResponse rejected = await first.Api.PutAsync("/v1/secret/large", $$"""{"value":"{{new string('x', 900_000)}}"}""")
            .WaitAsync(s_rejectionDeadline);
        Assert.Contains("too large", rejected.Text, StringComparison.Ordinal);
        (await first.Api.PutAsync("/v1/secret/large", $$"""{"value":"{{new string('x', 300_000)}}"}""")).Expect(204);

        await first.Program.StopAsync();
        await WaitForRoleAsync(second, "active");
        await WaitForSecretAsync(second);

        await second.Program.StopAsync();
        await _cluster.WaitAsync(async () => (await _cluster.ReadInstancesAsync("vault")).Length, 0, "Vault's deregistration");
        await _cluster.Servers[0].Program.StopAsync(Signal.Kill);
        _cluster.Servers[0].Program.Restart();
        await _cluster.WaitAsync(
            async () => (await _cluster.Client.Api.GetAsync("/v1/kv/vault/?keys")).Status, 200, "the restarted server");
        first.Program.Restart();
        await UnsealAsync(first, "active");
        await WaitForSecretAsync(first);
    }

    public void Dispose() => _cluster.Dispose();

    private VaultServer StartVault(int port, string token)
    {
        RunningProgram program = _cluster.AddProgram($"vault-{port}");
        string config = program.WriteFile("vault.hcl", $$"""
            api_addr      = "http://127.0.0.1:{{port}}"
            disable_mlock = true
            listener "tcp" { address = "127.0.0.1:{{port}}" tls_disable = true }
            storage "consul" {
              address       = "{{SecuredCluster.LocalAgent}}"
              scheme        = "https"
              tls_ca_file   = "{{_cluster.CaFile}}"
              tls_cert_file = "{{_cluster.CertFile}}"
              tls_key_file  = "{{_cluster.KeyFile}}"
              token         = "{{token}}"
            }
            """);
        program.Start([.. QuietEnvironment, PeerProgram.Locate(PeerProgram.Vault), "server", $"-config={config}"]);
        return new VaultServer(port, program, _cluster.CreateApi($"http://127.0.0.1:{port}"));
    }

    private async Task InitializeAsync(VaultServer vault)
    {
        await _cluster.WaitAsync(async () => (await vault.Api.GetAsync("/v1/sys/init")).Status, 200, "Vault's API");
        JsonElement keys = (await vault.Api.PutAsync("/v1/sys/init", """{"secret_shares":1,"secret_threshold":1}""")).Expect(200).Json;
        _unsealKey = keys.GetProperty("keys")[0].GetString()!;
        _rootToken = keys.GetProperty("root_token").GetString()!;
    }

    private async Task UnsealAsync(VaultServer vault, string role)
    {
        vault.Api.UseToken(_rootToken);
        await _cluster.WaitAsync(
            async () => (await vault.Api.PutAsync("/v1/sys/unseal", $$"""{"key":"{{_unsealKey}}"}""")).Status, 200, "Vault to unseal");
        await WaitForRoleAsync(vault, role);
    }

    /// <summary>Waits until the server is the only healthy instance in the catalog with the role's tag.</summary>
    private Task WaitForRoleAsync(VaultServer vault, string role) => _cluster.WaitAsync(
        async () => string.Join(' ', (await _cluster.ReadInstancesAsync("vault", $"passing&tag={role}"))
            .Select(static instance => instance.GetProperty("Service").GetProperty("ID").GetString())),
        $"vault:127.0.0.1:{vault.Port}",
        $"the {role} server");

    private Task WaitForSecretAsync(VaultServer vault) => _cluster.WaitAsync(
        async () => (await vault.Api.ReadAsync("/v1/secret/database")).GetProperty("data").GetProperty("password").GetString(),
        "hunter2",
        "the secret");

    private sealed record VaultServer(int Port, RunningProgram Program, IsolatedApi Api);
}
