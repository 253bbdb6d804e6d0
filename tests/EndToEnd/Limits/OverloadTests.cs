using System.Collections.Concurrent;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Floods a server and a client agent that use TLS and ACLs, while another token renews a session and reads a key.</summary>
public sealed class OverloadTests : IDisposable
{
    private const string Manager = ClosedCluster.Manager;

    /// <summary>Only a lasting backlog that delays others is throttled. A fast machine serves 48 connections without either.</summary>
    private const int FloodConnections = 128;

    private static readonly TimeSpan Deadline = 4 * Until.Deadline;

    private readonly ClosedCluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Flooding_token_gets_429_and_is_named_while_other_requests_succeed()
    {
        using Agent server = await Agent.StartAsync(OverloadSetup.Options with { Flags = [_cluster.ServerFlag] });
        await File.WriteAllTextAsync(_cluster.IntroFile("c1"), _cluster.Issuer.GetToken("c1"));
        using Agent client = Agent.Launch(OverloadSetup.Options with
        {
            NodeName = "c1",
            Server = false,
            Flags = ["-node=c1", "-bind=127.0.0.1", "-client=127.0.0.1", .. _cluster.ClientFlags("c1", server.ServerPort)],
        });
        await ClosedCluster.WritesAsync(client.Api, client.Output);
        await FillAsync(server.Api);
        JsonElement token = await CreateAsync(server.Api, "acl/token", """{"Policies":[{"Name":"global-management"}]}""");
        JsonElement created = await CreateAsync(server.Api, "session/create", """{"Node":"slow","Checks":[],"TTL":"1h"}""");
        string session = created.GetProperty("ID").GetString()!;
        (string secret, string accessor) = (token.GetProperty("SecretID").GetString()!, token.GetProperty("AccessorID").GetString()!);

        // The client agent pays for encoding a large list, and the server for evaluating a filter. A write costs both.
        string list = $"{OverloadSetup.LargeList}&token={secret}";
        string filter = $"/v1/health/state/any?token={secret}&filter={Uri.EscapeDataString(@"Output matches `(\w+\s*){1,300}error`")}";
        string value = new('v', 256 * 1024);
        (Func<Task<AgentResponse>> Send, Agent[] Limiting)[] floods =
        [
            (() => client.Api.Get(list), [client]),
            (() => client.Api.Get(filter), [server]),
            (() => client.Api.Get($"{list}&index=1"), [client]),
            (() => client.Api.Put($"/v1/kv/large?token={secret}", value), [client, server]),
        ];
        foreach ((Func<Task<AgentResponse>> send, Agent[] limiting) in floods)
        {
            await FloodAsync(client.Api, send, session, async rejections =>
            {
                await Until.True(() => !rejections.IsEmpty, $"a rejection by {limiting[0].Name}", Deadline);
                Assert.Equal("5", rejections.First().Headers["Retry-After"]);
                Assert.StartsWith("too many expensive requests from this client", rejections.First().Text, StringComparison.Ordinal);
                OverloadTableTests.AssertRow("floods the agent", rejections.First());
                await Until.True(() => limiting[0].Output.Contains($"client=127.0.0.1 accessorID={accessor} "), "the log line", Deadline);
                await Until.True(
                    async () => Array.IndexOf(await Task.WhenAll(limiting.Select(agent => IsQueuedAsync(agent, accessor))), true) >= 0,
                    "the token in operator top",
                    Deadline);
            });
        }

        Assert.DoesNotContain(secret, client.Output.Text + server.Output.Text, StringComparison.Ordinal);
    }

    private static async Task<bool> IsQueuedAsync(Agent agent, string accessor) =>
        (await agent.Run("operator", "top", "-seconds=1", $"-{Manager}")).Out.Split("Queued Client") is [_, var table]
        && table.Contains(accessor, StringComparison.Ordinal);

    private static async Task<JsonElement> CreateAsync(Api server, string path, string body) =>
        (await server.Put($"/v1/{path}?{Manager}", body)).Expect(200).Json;

    private static async Task FillAsync(Api server)
    {
        await OverloadSetup.WriteKeysAsync(server, Manager);
        string check = $$"""{"Name":"wordy","Status":"passing","Output":"error {{new string('a', 2000)}}"}""";
        await CreateAsync(server, "catalog/register", $$"""{"Node":"slow","Address":"10.0.0.1","Check":{{check}} }""");
    }

    /// <summary>Repeats a request on many connections until the check ends. Another token's requests must all succeed.</summary>
    private static async Task FloodAsync(
        Api agent, Func<Task<AgentResponse>> send, string session, Func<ConcurrentQueue<AgentResponse>, Task> check)
    {
        await Until.True(async () => (await send()).Status == 200, "the first request");
        var rejections = new ConcurrentQueue<AgentResponse>();
        Task checking = check(rejections);
        IEnumerable<Task> flood = Enumerable.Range(0, FloodConnections).Select(_ => RepeatAsync(async () =>
        {
            if (await send() is { Status: 429 } rejection) rejections.Enqueue(rejection);
        }));
        IEnumerable<Task> others = Enumerable.Range(0, 8).Select(_ => RepeatAsync(async () =>
        {
            (await agent.Put($"/v1/session/renew/{session}?{Manager}")).Expect(200);
            (await agent.Get($"/v1/kv/k?{Manager}")).Expect(200);
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }));
        await Task.WhenAll([checking, .. flood, .. others]);

        async Task RepeatAsync(Func<Task> request)
        {
            while (!checking.IsCompleted) await request();
        }
    }
}
