using System.Globalization;
using System.Text.Json;
using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests user events and gossip keyring operations on running agents.</summary>
public sealed class PoolOperationTests
{
    private const string Old = "zKNIY4HuiWCkeMxn4EAgmEMqlXAGJb1VsUQVHJRZgl8=";
    private const string New = "AAECAwQFBgcICQoLDA0ODw==";

    [Fact]
    public async Task Events_reach_the_agents_that_match_their_filters()
    {
        using Agent server = await Agent.StartAsync();
        using Agent client = await GetClient(server);
        await client.Api.Put("/v1/agent/service/register", """{"Name":"web","Tags":["v1"]}""");
        AgentResponse before = await client.Api.Get("/v1/event/list");
        Assert.Equal((1UL, "[]"), (before.Index, before.Text));
        Task<AgentResponse> waiting = client.Api.Get("/v1/event/list?name=deploy&index=1&wait=60s");

        // An event fired on a client agent is sent through a server.
        AgentResponse fired = (await client.Api.Put("/v1/event/fire/deploy?service=web&tag=v1", "rev-42")).Expect(200);
        string id = fired.Json.GetProperty("ID").GetString()!;
        AgentResponse seen = await waiting.WaitAsync(Until.Deadline);
        JsonElement received = Assert.Single(seen.Json.EnumerateArray());
        Assert.Equal(id, received.GetProperty("ID").GetString());
        Assert.Equal("rev-42"u8.ToArray(), received.GetProperty("Payload").GetBytesFromBase64());
        Assert.True(received.GetProperty("LTime").GetInt32() > 0);
        Assert.NotEqual(1UL, seen.Index);

        // Fire an unfiltered event from the server with the CLI. The first event matched only the client.
        CommandResult run = await server.Run("event", "-name=all", "payload");
        Assert.StartsWith("Event ID: ", run.Out);
        foreach (Agent agent in (Agent[])[server, client])
            await Until.True(async () => (await Names(agent)).Contains("all"), "the event for all");
        Assert.Equal(["all"], await Names(server));
        Assert.Equal(["all", "deploy"], await Names(client));
    }

    [Fact]
    public async Task Event_errors_from_the_server_reach_the_client()
    {
        using Agent server = await Agent.StartAsync();
        using Agent client = await GetClient(server);
        const string TooLarge = "1 error occurred:\n\t* error broadcasting event to segment \"\": "
            + "user event exceeds configured limit of 512 bytes before encoding\n\n";
        string payload = new('x', 513);
        Assert.Equal(TooLarge, (await server.Api.Put("/v1/event/fire/e", payload)).Expect(500).Text);
        Assert.Equal("rpc error making call: " + TooLarge, (await client.Api.Put("/v1/event/fire/e", payload)).Expect(500).Text);
        Assert.Equal("No path to datacenter", (await server.Api.Put("/v1/event/fire/e?dc=dc9")).Expect(500).Text);
        Assert.Equal("rpc error making call: No path to datacenter", (await client.Api.Put("/v1/event/fire/e?dc=dc9")).Expect(500).Text);
        CommandResult run = await client.Run("event", "-name=e", "-node=(");
        Assert.Equal((1, "Failed to compile node filter regexp: error parsing regexp: missing closing ): `(`\n"), (run.Exit, run.Error));
    }

    [Fact]
    public async Task Keys_are_rotated_and_outlive_a_restart()
    {
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [$"-encrypt={Old}"] });
        using Agent client = await GetClient(server, $"-encrypt={Old}");
        Assert.Equal(Pools("installed", ("WAN", 1), ("dc1 (LAN)", 2))(Old), (await server.Run("keyring", "-list")).Out);
        Assert.Equal(Pools("installed", ("WAN", 1), ("dc1 (LAN)", 2))(Old), (await client.Run("keyring", "-list")).Out);
        await Done(client, "-install", New, "Installing new");
        await Done(client, "-use", New, "Changing primary");
        CommandResult rejected = await server.Run("keyring", $"-remove={New}");
        Assert.Equal(1, rejected.Exit);
        Assert.Equal(
            "error: Unexpected response code: 500 (5 errors occurred:\n\t* WAN error: 1/1 nodes reported failure\n"
                + "\t* n1.dc1: Removing the primary key is not allowed\n\t* dc1 (LAN) error: 2/2 nodes reported failure\n"
                + "\t* c1: Removing the primary key is not allowed\n\t* n1: Removing the primary key is not allowed\n\n)\n",
            rejected.Error);
        await Done(client, "-remove", Old, "Removing");
        string expected = Pools("installed primary", ("WAN", 1), ("dc1 (LAN)", 2))(New);
        Assert.Equal(expected, (await server.Run("keyring", "-list-primary", "-relay-factor=2")).Out);

        await server.KillAsync();
        await server.RestartAsync();
        await client.Api.Put($"/v1/agent/join/127.0.0.1:{Text(server.LanPort)}");
        await Until.True(async () => (await server.Run("keyring", "-list-primary")).Out == expected, "both members with the new key");
    }

    [Fact]
    public async Task Keyring_operations_require_encryption()
    {
        using Agent server = await Agent.StartAsync();
        using Agent client = await GetClient(server);
        const string Empty = "Keyring is empty (encryption not enabled)";
        Assert.Equal(
            $"5 errors occurred:\n\t* WAN error: 1/1 nodes reported failure\n\t* n1.dc1: {Empty}\n"
                + $"\t* dc1 (LAN) error: 2/2 nodes reported failure\n\t* c1: {Empty}\n\t* n1: {Empty}\n\n",
            (await server.Api.Get("/v1/operator/keyring")).Expect(500).Text);
        CommandResult run = await client.Run("keyring", $"-install={New}");
        Assert.Equal(1, run.Exit);
        Assert.Contains("dc1 (LAN) error: 2/2 nodes reported failure", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Corrected_key_takes_effect_until_the_node_has_joined()
    {
        using Agent server = await Agent.StartAsync(new AgentOptions { Flags = [$"-encrypt={New}"] });
        using Agent client = Agent.Launch(new AgentOptions
        {
            Server = false,
            Config = $$"""{"encrypt":"{{Old}}"}""",
            Flags = ["-node=c1", "-bind=127.0.0.1", "-data-dir=data", $"-retry-join={server.LanAddress}"],
        });
        await Until.True(() => client.Output.Contains("No installed keys could decrypt the message"), "the failed join");
        foreach (string key in (string[])[New, Old])
        {
            await client.KillAsync();
            await File.WriteAllTextAsync(client.ConfigFile, $$"""{"encrypt":"{{key}}"}""");
            await client.RestartAsync();
            await Until.True(() => !File.Exists(Path.Combine(client.Folder, "data/serf/local.keyring.unconfirmed")), "the confirmed key");
        }
    }

    private static async Task<Agent> GetClient(Agent server, params string[] flags)
    {
        Agent client = Agent.Launch(new AgentOptions
        {
            Server = false,
            NodeName = "c1",
            Flags =
            [
                "-node=c1", "-bind=127.0.0.1", $"-data-dir={Leftovers.NewFolder("c1")}", $"-retry-join=127.0.0.1:{Text(server.LanPort)}", .. flags,
            ],
        });
        try
        {
            await client.WaitForLeader();
            await Until.True(async () => (await server.Api.Get("/v1/agent/members")).Json.GetArrayLength() == 2, "the client in the pool");
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    private static async Task<string[]> Names(Agent agent) =>
        [.. (await agent.Api.Get("/v1/event/list")).Json.EnumerateArray().Select(static e => e.GetProperty("Name").GetString()!).Order()];

    private static async Task Done(Agent agent, string flag, string key, string doing)
    {
        CommandResult run = await agent.Run("keyring", $"{flag}={key}");
        Assert.Equal((0, $"==> {doing} gossip encryption key...\n", ""), (run.Exit, run.Out, run.Error));
    }

    /// <summary>Builds the expected keyring list output when all members of the pools share one key.</summary>
    private static Func<string, string> Pools(string kind, params (string Name, int Members)[] pools) => key =>
        $"==> Gathering {kind} encryption keys...\n"
        + string.Concat(pools.Select(pool => $"\n{pool.Name}:\n  {key} [{pool.Members}/{pool.Members}]\n"));

    private static string Text(int port) => port.ToString(CultureInfo.InvariantCulture);
}
