using System.Security.Cryptography;
using Consul.Fast.Tests.Harness;
using static Consul.Fast.Interop.Tests.ImportedCluster;

namespace Consul.Fast.Interop.Tests;

/// <summary>Replaces the binary of real Consul servers under load, and goes back.</summary>
public sealed class ImportTests : IDisposable
{
    private const int WritesPerPhase = 200;

    private readonly ImportedCluster _cluster = new();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _stop.Cancel();
        _stop.Dispose();
        _cluster.Dispose();
    }

    [PeerTheory(ConsulAgent.Name)]
    [InlineData(1, Signal.Kill)]
    [InlineData(3, Signal.Terminate)]
    public async Task Servers_that_stop_together_continue_with_every_write_and_can_go_back(int count, int signal)
    {
        await _cluster.StartAsync(count);
        Agent[] servers = _cluster.Servers;
        Task load = _cluster.LoadAsync(_stop.Token);
        await UntilMoreWritesAsync();
        AgentResponse token = await _cluster.RetryAsync(servers[0], HttpMethod.Get, "/v1/acl/token/self");
        token = (await servers[0].Api.Put($"/v1/acl/token/{token.Json.GetProperty("AccessorID")}/clone?token={Root}", "{}")).Expect(200);
        await _cluster.RetryAsync(servers[0], HttpMethod.Delete, $"/v1/acl/token/{token.Json.GetProperty("AccessorID")}");
        await Task.WhenAll(servers.Select(server => StopAsync(server, signal)));
        int beforeMove = _cluster.AcknowledgedCount;
        string[] files = HashConsulFiles();

        foreach (Agent server in servers) Restart(server, asConsul: false);
        await AssertMovedAsync(load);
        AgentResponse? revoked = await SendAsync(servers[0], HttpMethod.Get, "/v1/kv/lock", $"{token.Json.GetProperty("SecretID")}");
        Assert.Contains("ACL not found", revoked!.Expect(403).Text, StringComparison.Ordinal);

        await _cluster.PutAsync(_cluster.Client, "/v1/kv/after-the-move");
        await Task.WhenAll(servers.Select(static server => StopAsync(server, Signal.Terminate)));
        Assert.Equal(files, HashConsulFiles());
        foreach (Agent server in servers) Restart(server, asConsul: true);
        await _cluster.AssertCompleteAsync(_cluster.Client, beforeMove);
        await _cluster.RetryAsync(_cluster.Client, HttpMethod.Get, "/v1/kv/after-the-move", status: 404);

        await _cluster.PutAsync(_cluster.Client, "/v1/kv/back");
        await _cluster.RetryAsync(servers[0], HttpMethod.Get, "/v1/kv/back?stale");
        await StopAsync(servers[0], Signal.Kill);
        Restart(servers[0], asConsul: false);
        Assert.Equal(1, await servers[0].WaitForExit(Deadline));
        Assert.Contains("has two histories", servers[0].Output.Text, StringComparison.Ordinal);
    }

    [PeerFact(ConsulAgent.Name)]
    public async Task Servers_that_are_replaced_one_by_one_wait_for_the_last()
    {
        await _cluster.StartAsync(3);
        Agent[] servers = _cluster.Servers;
        Task load = _cluster.LoadAsync(_stop.Token);
        await UntilMoreWritesAsync();
        await ReplaceAsync(servers[0]);
        await _cluster.UntilLoggedAsync(servers[0], "Consul is still running on s2, s3;");
        Assert.Contains("Migrate without an outage", servers[0].Output.Text, StringComparison.Ordinal);
        await UntilMoreWritesAsync();

        // Consul's leader has connected to the waiting server by now, which must not delay its stop.
        await ReplaceAsync(servers[0]);
        await ReplaceAsync(servers[1]);
        await _cluster.UntilLoggedAsync(servers[0], "Consul is still running on s3;");
        CommandResult doctor = await servers[0].Run("doctor");
        Assert.Equal(2, doctor.Exit);
        Assert.Contains(
            "CRITICAL  quorum: server s1 is waiting for the import of Consul's data: Consul is still running on s3;", doctor.Out,
            StringComparison.Ordinal);

        await ReplaceAsync(servers[2]);
        await AssertMovedAsync(load);

        static async Task ReplaceAsync(Agent server)
        {
            await StopAsync(server, Signal.Terminate);
            Restart(server, asConsul: false);
        }
    }

    /// <summary>Even at state level 0, the returning server must take no part, because it has forgotten its votes and entries.</summary>
    [PeerFact(ConsulAgent.Name)]
    public async Task Server_that_goes_back_alone_overwrites_nothing()
    {
        await _cluster.StartAsync(3, new() { ["CONSUL_FAST_MAX_STATE_LEVEL"] = "0" });
        Agent[] servers = _cluster.Servers;
        Task load = _cluster.LoadAsync(_stop.Token);
        await UntilMoreWritesAsync();
        await Task.WhenAll(servers.Select(static server => StopAsync(server, Signal.Kill)));
        foreach (Agent server in servers) Restart(server, asConsul: false);
        await AssertMovedAsync(load);

        await Task.WhenAll(servers.Select(static server => StopAsync(server, Signal.Kill)));
        Restart(servers[0], asConsul: true);
        await _cluster.UntilLoggedAsync(servers[0], "entering candidate state");
        foreach (Agent server in servers[1..]) Restart(server, asConsul: false);
        await _cluster.PutAsync(servers[1], "/v1/kv/later");
        await _cluster.AssertCompleteAsync(servers[1], _cluster.AcknowledgedCount);
        await _cluster.UntilAsync(
            async () => (await servers[1].Run("doctor", $"-token={Root}")).Out.Contains("replaced them: s1.", StringComparison.Ordinal),
            "the finding of doctor");
    }

    private Task UntilMoreWritesAsync()
    {
        int goal = _cluster.AcknowledgedCount + WritesPerPhase;
        return _cluster.UntilAsync(() => Task.FromResult(_cluster.AcknowledgedCount >= goal), $"{goal} writes");
    }

    /// <summary>Ends the load once the new servers have handled a part of it.</summary>
    private async Task AssertMovedAsync(Task load)
    {
        await UntilMoreWritesAsync();
        await _cluster.UntilVotersAsync(_cluster.Servers.Length);
        await _stop.CancelAsync();
        await load;
        foreach (Agent agent in _cluster.Servers.Append(_cluster.Client))
            await _cluster.AssertCompleteAsync(agent, _cluster.AcknowledgedCount);
    }

    private string[] HashConsulFiles() =>
    [
        .. _cluster.Servers
            .SelectMany(static server => Directory.GetFiles(Path.Combine(server.DataDir, "raft"), "*", SearchOption.AllDirectories))
            .Order(StringComparer.Ordinal).Select(static path => $"{path} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}"),
    ];
}
