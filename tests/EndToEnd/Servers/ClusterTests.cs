using Consul.Fast.Tests.Harness;

namespace Consul.Fast.EndToEnd.Tests;

/// <summary>Tests gossip membership: agents join, fail, leave and rejoin.</summary>
[Trait("Platform", "uses sockets")]
public sealed class ClusterTests : IDisposable
{
    private const string Key = "AAECAwQFBgcICQoLDA0ODw==";
    private const string OtherKey = "DwECAwQFBgcICQoLDA0ODw==";

    private readonly Cluster _cluster = new();

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Clients_find_the_server_through_any_member_and_work_through_it()
    {
        Agent server = await _cluster.ServerAsync("s1");
        Agent first = await _cluster.JoinedClientAsync("c1", server);
        Agent second = await _cluster.JoinedClientAsync("c2", first);
        foreach (Agent agent in new[] { server, first, second })
        {
            foreach (string member in new[] { "s1", "c1", "c2" }) await Cluster.Sees(agent, member, status: 1);
        }

        await Until.True(async () => (await second.Api.Put("/v1/kv/a", "1")).Status == 200, "a write through the server");
        Assert.Equal("1", (await first.Api.Get("/v1/kv/a?raw")).Text);
        await Cluster.Health(second, "c1", "passing");
        await Cluster.Health(first, "c2", "passing");
        await first.Api.Put("/v1/agent/service/register", """{"Name":"web","Port":80}""");
        await Until.True(
            async () => (await second.Api.Get("/v1/health/service/web?passing")).Json.GetArrayLength() == 1, "the service in the catalog");
        CommandResult members = await first.Run("members");
        Assert.Equal(3, members.Out.Split('\n').Count(static line => line.Contains("  alive   ", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Killed_client_is_failed_and_critical_until_it_is_forced_out()
    {
        Agent server = await _cluster.ServerAsync("s1");
        Agent client = await _cluster.JoinedClientAsync("c1", server);
        Agent other = await _cluster.JoinedClientAsync("c2", server);
        await Cluster.Health(server, "c1", "passing");
        // A registration that is still in flight would add the node again.
        await Until.True(() => client.Output.Contains("Synced node info"), "the client has registered its node");
        await client.KillAsync();
        await Cluster.Sees(other, "c1", status: 4);
        await Cluster.Health(server, "c1", "critical");
        Assert.Equal(200, (await other.Api.Put("/v1/agent/force-leave/c1")).Status);
        await Cluster.Sees(server, "c1", status: 3);
        await Cluster.Sees(other, "c1", status: 3);
        await Cluster.Health(server, "c1", null);
        // /v1/catalog/node/c1 would also find a node whose random ID starts with c1.
        Assert.Empty((await server.Api.Get("/v1/catalog/nodes?filter=Node==c1")).Expect(200).Json.EnumerateArray());
        Assert.Equal(200, (await server.Api.Put("/v1/agent/force-leave/c1?prune")).Status);
        await Cluster.Sees(server, "c1", status: 0);
        AgentResponse unknown = await server.Api.Put("/v1/agent/force-leave/nobody");
        Assert.Equal((500, "agent: No node found with name 'nobody'"), (unknown.Status, unknown.Text));
    }

    [Fact]
    public async Task Killed_client_rejoins_from_its_serf_snapshot()
    {
        Agent server = await _cluster.ServerAsync("s1");
        Agent client = await _cluster.JoinedClientAsync("c1", server);
        await Cluster.Health(server, "c1", "passing");
        await client.WaitForSavedMember(server);
        await client.KillAsync();
        await Cluster.Sees(server, "c1", status: 4);
        client.Start();
        await Cluster.Running(client);
        await Cluster.Sees(server, "c1", status: 1);
        await Cluster.Sees(client, "s1", status: 1);
        await Cluster.Health(client, "c1", "passing");
    }

    [Theory]
    [InlineData("")]
    [InlineData("-rejoin")]
    public async Task Client_that_left_rejoins_only_with_the_rejoin_flag(string flag)
    {
        Agent server = await _cluster.ServerAsync("s1", "", AgentOptions.RelaxedGossipFlag);
        Agent client = await _cluster.ClientAsync("c1", "", [AgentOptions.RelaxedGossipFlag, .. flag.Length > 0 ? [flag] : (string[])[]]);
        Assert.Equal(200, (await client.Api.Put($"/v1/agent/join/{server.LanAddress}")).Status);
        await Cluster.Health(server, "c1", "passing");
        Assert.Equal(200, (await client.Api.Put("/v1/agent/leave")).Status);
        Assert.Equal(0, await client.WaitForExit());
        await Cluster.Sees(server, "c1", status: 3);
        await Cluster.Health(server, "c1", null);
        client.Start();
        await Cluster.Running(client);
        await Cluster.Sees(client, "c1", status: 1);
        if (flag.Length > 0)
        {
            await Cluster.Sees(server, "c1", status: 1);
            await Cluster.Health(server, "c1", "passing");
        }
        else
        {
            await Cluster.Sees(client, "s1", status: 0);
            await Cluster.Sees(server, "c1", status: 3);
        }
    }

    [Theory]
    [InlineData(Signal.Terminate)]
    [InlineData(Signal.Interrupt)]
    public async Task Signal_makes_a_client_leave(int signal)
    {
        Agent server = await _cluster.ServerAsync("s1", "", AgentOptions.RelaxedGossipFlag);
        Agent client = await _cluster.JoinedClientAsync("c1", server, AgentOptions.RelaxedGossipFlag);
        await Cluster.Health(server, "c1", "passing");
        client.Send(signal);
        Assert.Equal(0, await client.WaitForExit());
        Assert.True(client.Output.Contains("Graceful exit completed"));
        await Cluster.Sees(server, "c1", status: 3);
        await Cluster.Health(server, "c1", null);
    }

    [Fact]
    public async Task Server_leaves_gracefully_and_its_clients_forget_it()
    {
        Agent server = await _cluster.ServerAsync("s1", "", AgentOptions.RelaxedGossipFlag);
        Agent client = await _cluster.JoinedClientAsync("c1", server, AgentOptions.RelaxedGossipFlag);
        await Until.True(async () => (await client.Api.Put("/v1/kv/a", "1")).Status == 200, "a write through the server");
        Assert.Equal(200, (await server.Api.Put("/v1/agent/leave")).Status);
        Assert.Equal(0, await server.WaitForExit());
        await Cluster.Sees(client, "s1", status: 3);
        AgentResponse response = await client.Api.Get("/v1/kv/a");
        Assert.Equal((500, "No known Consul servers"), (response.Status, response.Text));
    }

    [Fact]
    public async Task Agent_of_another_datacenter_is_rejected()
    {
        Agent server = await _cluster.ServerAsync("s1");
        Agent client = await _cluster.ClientAsync("c1", "\"datacenter\":\"dc2\"");
        AgentResponse response = await client.Api.Put($"/v1/agent/join/{server.LanAddress}");
        Assert.Equal(
            (500, $"1 error occurred:\n\t* Failed to join {server.LanAddress}: Member 's1' part of wrong datacenter 'dc1'\n\n"),
            (response.Status, response.Text));
        await Cluster.Sees(client, "s1", status: 0);
        await Cluster.Sees(server, "c1", status: 0);
    }

    [Theory]
    [InlineData(Key, Key, true)]
    [InlineData(Key, OtherKey, false)]
    [InlineData(Key, null, false)]
    [InlineData(null, Key, false)]
    public async Task Only_agents_with_the_gossip_key_can_join(string? theirs, string? ours, bool joins)
    {
        Agent server = await _cluster.ServerAsync("s1", theirs is null ? "" : $"\"encrypt\":\"{theirs}\"");
        Agent client = await _cluster.ClientAsync("c1", ours is null ? "" : $"\"encrypt\":\"{ours}\"");
        Assert.Equal(ours is not null, client.Output.Contains("Encrypt: Gossip: true"));
        AgentResponse response = await client.Api.Put($"/v1/agent/join/{server.LanAddress}");
        Assert.Equal(joins ? 200 : 500, response.Status);
        await Cluster.Sees(client, "s1", joins ? 1 : 0);
        await Cluster.Sees(server, "c1", joins ? 1 : 0);
        if (!joins) Assert.StartsWith($"1 error occurred:\n\t* Failed to join {server.LanAddress}: ", response.Text, StringComparison.Ordinal);
        Assert.Equal(
            theirs is null ? "false" : "true",
            (await server.Api.Get("/v1/agent/self")).Json.GetProperty("Stats").GetProperty("serf_lan").GetProperty("encrypted").GetString());
    }

    [Theory]
    [InlineData("lan", "LAN Serf: Failed to create memberlist: Could not set up network transport: failed to obtain an address: ")]
    [InlineData("wan", "WAN Serf: ")]
    public async Task Port_in_use_is_reported_with_the_Consul_message(string pool, string head)
    {
        Agent server = await _cluster.ServerAsync("s1");
        int port = pool == "lan" ? server.LanPort : server.WanPort;
        using Agent second = Agent.Launch(new AgentOptions { NodeName = "s2", Flags = [$"-serf-{pool}-port={port}"] });
        Assert.Equal(1, await second.WaitForExit());
        Assert.True(second.Output.Contains(
            $"Failed to start Consul server: Failed to start {head}Failed to start TCP listener on \"127.0.0.1\" port {port}: "
            + $"listen tcp 127.0.0.1:{port}: bind: address already in use"));
    }

    [Fact]
    public async Task Servers_of_two_datacenters_know_each_other_in_the_wan_pool()
    {
        Agent here = await _cluster.ServerAsync("s1");
        Agent there = await _cluster.ServerAsync("s2", "\"datacenter\":\"dc2\"");
        Assert.Equal(200, (await here.Api.Put($"/v1/agent/join/127.0.0.1:{there.WanPort}?wan=1")).Status);
        await Cluster.Sees(there, "s1.dc1", status: 1, "?wan=1");
        await Cluster.Sees(here, "s2.dc2", status: 1, "?wan=1");
        Assert.Equal("[\"dc1\",\"dc2\"]", (await here.Api.Get("/v1/catalog/datacenters")).Text.Trim());
        Assert.Equal("[\"dc2\",\"dc1\"]", (await there.Api.Get("/v1/catalog/datacenters")).Text.Trim());
        await Cluster.Sees(here, "s2", status: 0);
        Agent client = await _cluster.JoinedClientAsync("c1", here);
        AgentResponse rejected = await client.Api.Put($"/v1/agent/join/127.0.0.1:{there.WanPort}?wan=1");
        Assert.Equal((500, "Must be a server to join WAN cluster"), (rejected.Status, rejected.Text));
    }
}
