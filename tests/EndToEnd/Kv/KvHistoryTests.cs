using System.Globalization;
using System.Text.Json;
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
        await UndoAndPurgeAsync(client);
        await CompareTopAsync(client);
        await RunAsync(client, "operator kv-history delete", "app/");
    }

    private static async Task UndoAndPurgeAsync(Agent client)
    {
        Assert.Equal("Success! Refreshed the TTL of: app/7\n", await RunAsync(client, "kv refresh", "app/7"));
        CommandResult expired = await client.Run(["kv", "refresh", $"-{ClosedCluster.Manager}", "app/none"]);
        Assert.Equal((1, true), (expired.Exit, expired.Error.Contains("it may have expired", StringComparison.Ordinal)));

        ulong leaked = await WriteAsync(client, "app/8", "leaked");
        JsonElement version = (await RunJsonAsync(client, "kv history", "app/8"))[0];
        Assert.Equal("leaked\n", await RunAsync(client, "kv get", $"-at={version.GetProperty("Time")}", "app/8"));
        JsonElement diff = await RunJsonAsync(client, "kv diff", "-recurse", "-from=previous", "app/");
        JsonElement change = Assert.Single(diff.GetProperty("Changes").EnumerateArray());
        Assert.Equal((leaked - 1, "bGVha2Vk"), (diff.GetProperty("From").GetUInt64(), change.GetProperty("After").GetProperty("Value").GetString()));
        JsonElement undone = await RunJsonAsync(client, "kv undo", "-recurse", "app/");
        Assert.Equal((leaked - 1, 1), (undone.GetProperty("At").GetUInt64(), undone.GetProperty("Changes").GetArrayLength()));

        Assert.Equal("Success! Purged the previous values of: app/8\n", await RunAsync(client, "kv purge", "app/8"));
        Assert.EndsWith(
            "0 changed, 1 skipped because of purges\n", await RunAsync(client, "kv rollback", "-recurse", $"-at={leaked}", "app/"),
            StringComparison.Ordinal);
        Assert.Equal("app/", (await RunJsonAsync(client, "operator kv-history list"))[0].GetProperty("Prefix").GetString());
    }

    /// <summary>A viewer without <c>acl:read</c> gets only the description of its own token.</summary>
    private static async Task CompareTopAsync(Agent client)
    {
        (await client.Api.Put($"/v1/acl/policy?{ClosedCluster.Manager}", """{"Name":"top","Rules":"operator = \"read\""}""")).Expect(200);
        string viewer = await CreateTokenAsync("on call"), other = await CreateTokenAsync("billing");
        string[] reports = [];
        await Until.True(
            async () =>
            {
                Task<AgentResponse[]> tops = Task.WhenAll(
                    client.Api.Get($"/v1/agent/top?seconds=1&token={viewer}"), client.Api.Get($"/v1/agent/top?seconds=1&{ClosedCluster.Manager}"));
                while (!tops.IsCompleted)
                    foreach (string secret in (string[])[viewer, other]) await client.Api.Get($"/v1/operator/kv-history?token={secret}");
                reports = [.. (await tops).Select(static top => top.Expect(200).Text)];
                return reports[0].Contains("on call", StringComparison.Ordinal) && reports[1].Contains("billing", StringComparison.Ordinal);
            },
            "reports with the descriptions");
        Assert.DoesNotContain("billing", reports[0], StringComparison.Ordinal);

        async Task<string> CreateTokenAsync(string description) =>
            (await client.Api.Put($"/v1/acl/token?{ClosedCluster.Manager}", $$"""{"Description":"{{description}}","Policies":[{"Name":"top"}]}"""))
                .Expect(200).Json.GetProperty("SecretID").ToString();
    }

    private static async Task<JsonElement> RunJsonAsync(Agent agent, string command, params string[] arguments) =>
        JsonElement.Parse(await RunAsync(agent, command, ["-format=json", .. arguments]));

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
