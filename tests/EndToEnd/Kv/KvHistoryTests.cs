using System.Globalization;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>The commands of KV history, through a client agent of a cluster with TLS and ACLs.</summary>
public sealed class KvHistoryTests
{
    private const string Node = "web-1";

    [Fact]
    public async Task Recursive_delete_is_found_and_undone_after_a_server_crash()
    {
        using var cluster = new ClosedCluster();
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [cluster.ServerFlag] });
        await File.WriteAllTextAsync(cluster.IntroFile(Node), cluster.Issuer.GetToken(Node));
        using Agent client = ClosedCluster.Launch(Node, cluster.ClientFlags(Node, server.ServerPort));
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        string accessor = (await client.Api.Get($"/v1/acl/token/self?{ClosedCluster.Manager}")).Json.GetProperty("AccessorID").ToString();

        await RunAsync(client, "operator kv-history set", "-max-age=24h", "app/");
        await RunAsync(client, "operator kv-history set", "-max-versions=50", "app/");
        for (int i = 0; i < 200; i++) (await client.Api.Put($"/v1/kv/app/{i}?{ClosedCluster.Manager}", $"a\n{i}")).Expect(200);
        (await client.Api.Delete($"/v1/kv/app/?recurse&{ClosedCluster.Manager}")).Expect(200);
        await server.KillAsync();
        server.Start();
        await ClosedCluster.WritesAsync(client.Api, client.Output);

        Assert.Matches("\"app/\" +50 +24h0m0s +67108864 +400 ", await RunAsync(client, "operator kv-history list"));
        string deletion = (await RunAsync(client, "kv history", "-recurse", "app/")).Split('\n')[1];
        Assert.Matches($@"^\d+ +20\S+Z +{accessor} +deleted 200 keys$", deletion);
        Assert.Matches(@"^Index +Time +Token +TTL +Value\n\d+ .* - +\(deleted\)\n", await RunAsync(client, "kv history", "app/7"));
        ulong before = ulong.Parse(deletion.Split(' ')[0], CultureInfo.InvariantCulture) - 1;
        Assert.Equal("a\n7\n", await RunAsync(client, "kv get", $"-at={before}", "app/7"));
        Assert.EndsWith("(deleted)\n-a\n-7\n", await RunAsync(client, "kv diff", $"-from={before}", "app/7"), StringComparison.Ordinal);

        string[] rollback = ["-recurse", $"-at={before}"];
        string preview = await RunAsync(client, "kv rollback", [.. rollback, "-dry-run", "app/"]);
        Assert.EndsWith($"-cas -modify-index={before + 1}\n", preview, StringComparison.Ordinal);
        ulong written = await WriteAsync(client, "app/7", "a\nnew");
        CommandResult conflict = await client.Run(
            ["kv", "rollback", $"-{ClosedCluster.Manager}", .. rollback, "-cas", $"-modify-index={before + 1}", "app/"]);
        Assert.Equal(1, conflict.Exit);
        Assert.Contains($"\"app/7\" changed at index {written}", conflict.Error, StringComparison.Ordinal);
        Assert.Contains("Permission denied", (await client.Run(["kv", "rollback", .. rollback, "app/"])).Error, StringComparison.Ordinal);

        string done = await RunAsync(client, "kv rollback", [.. rollback, "-cas", $"-modify-index={written}", "app/"]);
        Assert.EndsWith($"Success! Rolled back to index {before}: 200 changed\n", done, StringComparison.Ordinal);
        Assert.Empty(await RunAsync(client, "kv diff", "-recurse", $"-from={before}", "app/"));
        await RunAsync(client, "kv put", "-ttl=1h", "app/7", "a\n7");
        Assert.EndsWith("(TTL set to 1h0m0s)\n", await RunAsync(client, "kv diff", $"-from={before}", "app/7"), StringComparison.Ordinal);
        await Until.True(
            async () => (await server.Api.Get($"/v1/agent/metrics?{ClosedCluster.Manager}")).Text.Contains(
                "state.kv_history.versions", StringComparison.Ordinal),
            "the history gauges");
        await RunAsync(client, "operator kv-history delete", "app/");
    }

    private static async Task<ulong> WriteAsync(Agent agent, string key, string value)
    {
        (await agent.Api.Put($"/v1/kv/{key}?{ClosedCluster.Manager}", value)).Expect(200);
        return (await agent.Api.Get($"/v1/kv/{key}?{ClosedCluster.Manager}")).Index;
    }

    private static async Task<string> RunAsync(Agent agent, string command, params string[] arguments)
    {
        CommandResult result = await agent.Run([.. command.Split(' '), $"-{ClosedCluster.Manager}", .. arguments]);
        Assert.True(result.Exit == 0, result.Error);
        return result.Out;
    }
}
