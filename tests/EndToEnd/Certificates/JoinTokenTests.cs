using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The operator's commands on clusters whose hosts have join tokens.</summary>
public sealed class JoinTokenTests : IDisposable
{
    private readonly RenewingCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Cluster_runs_from_two_secrets_through_a_sync_and_a_rotation()
    {
        await _cluster.InitTokensAsync("s1");
        _cluster.StartWithToken("client.token", "c1");
        _cluster.StartWithToken("server.token", "s1");
        await _cluster.WaitForWritesAsync("s1", "c1");
        await _cluster.WaitAsync(async () => (await _cluster.TryRunWithEnvironmentAsync("doctor", "-only=acls,certificates,dns,gossip-keys,services,settings")).Exit == 0, "doctor");
        string first = ReadToken("server.token");

        Assert.Contains("Replaced cluster/server.token", await _cluster.RunAsync(["init", "sync"]), StringComparison.Ordinal);
        Assert.DoesNotContain("Replaced", await _cluster.RunAsync(["init", "sync"]), StringComparison.Ordinal);
        Assert.Contains("-server=IP", (await _cluster.TryRunAsync(["init", "rotate-ca"])).Error, StringComparison.Ordinal);
        string synced = ReadToken("server.token");
        await _cluster.RunAsync(["init", "rotate-ca", $"-server={_cluster.GetAddress("s1")}"]);

        Assert.Equal(3, new[] { first, synced, ReadToken("server.token") }.Distinct().Count());
        _cluster.Kill("s1");
        _cluster.StartWithToken("server.token", "s1");
        _cluster.StartWithToken("client.token", "c2");
        await _cluster.WaitForWritesAsync("s1", "c1", "c2");
    }

    [Fact]
    public async Task Client_tokens_work_in_a_cluster_with_host_directories()
    {
        await _cluster.InitAsync("s1");
        _cluster.Deploy("s1");
        await _cluster.WaitForWritesAsync("s1");
        CommandResult created = await _cluster.TryRunAsync(["join-token", "create", "-ttl=1h", "-description=web servers"], "s1");
        Assert.True(created.Exit == 0, created.Error);
        await File.WriteAllTextAsync(_cluster.GetPath("web.token"), created.Out);
        _cluster.StartWithToken("web.token", "c1", "c2");
        await _cluster.WaitForWritesAsync("c1", "c2");

        await _cluster.RunAsync(["bench", "-work=clients", "-connections=5", "-duration=1s", "-join-token-file=cluster/web.token"], "s1");
        string[] row = (await _cluster.RunAsync(["join-token", "list"], "s1")).Split('\n')[1].Split("  ", StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(["2", "web servers"], row[2..].Select(static cell => cell.Trim()));

        // The client's address is only its claim, so the management token must not go there.
        CommandResult misdirected = await _cluster.TryRunAsync(["init", "sync", $"-http-addr={_cluster.GetAddress("c1")}:8501"]);
        Assert.Contains("not server.dc1.consul", misdirected.Error, StringComparison.Ordinal);

        await _cluster.RunAsync(["leave"], "c2");
        await _cluster.WaitAsync(async () => (await _cluster.RunAsync(["members", "-status=left"], "s1")).Contains("c2", StringComparison.Ordinal), "the leave");
        Assert.Contains("has joined with a join token", (await _cluster.TryRunAsync(["init", "add", "-client=c2=127.0.0.9"])).Error, StringComparison.Ordinal);
        Assert.Contains("Deleted 1 token of c2", await _cluster.RunAsync(["init", "remove", "c2"]), StringComparison.Ordinal);

        Assert.Contains("Deleted the host token of c1", await _cluster.RunAsync(["join-token", "delete", "-hosts", row[0][..8]], "s1"), StringComparison.Ordinal);
        Assert.Equal("There are no join tokens.\n", await _cluster.RunAsync(["join-token", "list"], "s1"));
    }

    private string ReadToken(string file) => File.ReadAllText(_cluster.GetPath(file));
}
