using System.Text.RegularExpressions;
using Consul.Fast.Cluster.Tests.Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Server.Enrollment;

namespace Consul.Fast.Cluster.Tests.JoinTokens;

/// <summary>How hosts with a join token start, recover and leave without an operator.</summary>
public sealed class JoinedHostTests
{
    private const string Received = "received this host's credentials";

    [Fact]
    public Task Hosts_start_in_any_order_and_log_no_secret() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using var hosts = TokenCluster.Create(cluster, servers: 3);
        ClusterAgent[] clients = [.. Enumerable.Range(0, 40).Select(number => hosts.Add($"Web-{number}.example", hosts.Client))];
        Task joins = Task.WhenAll(clients.Select(static client => client.StartAsync()));
        foreach (ClusterAgent server in Enumerable.Reverse(hosts.Servers))
        {
            await cluster.Delay(TimeSpan.FromSeconds(10));
            await server.StartAsync();
        }

        await joins.WaitAsync(TimeSpan.FromSeconds(45), cluster.Time);

        foreach (ClusterAgent agent in hosts.Servers.Append(clients[0])) await hosts.UntilWorksAsync(agent);
        Assert.Equal(43, (await hosts.FindTokensAsync("Host token of ")).Length);
        Assert.Equal(403, (await clients[0].Api.Put("/v1/kv/key?token=anonymous")).Status);
        foreach (ClusterAgent agent in hosts.Servers.Append(clients[0]))
        {
            JoinState state = TokenCluster.ReadState(agent);
            string visible = agent.Log + (await agent.Api.Get("/v1/agent/self")).Expect(200).Text;
            string[] secrets =
            [
                "cf-", "PRIVATE KEY", hosts.Client.JoinSecret, hosts.FirstServer.ManagementSecret, hosts.FirstServer.GossipKey, state.AgentToken,
                state.NextToken, state.DnsToken, state.RecoveryToken,
            ];
            Assert.All(secrets, secret => Assert.DoesNotMatch($@"(?<!\w){Regex.Escape(secret)}", visible));
        }
    });

    [Fact]
    public Task Host_restarts_without_a_server_or_a_valid_join_token_for_a_year() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        ClusterAgent client = await hosts.StartClientAsync("c1", (await hosts.CreateClientTokenAsync("1m")).Token);
        string secret = TokenCluster.ReadState(client).AgentToken;
        for (int month = 1; month <= 6; month++)
        {
            cluster.Skip(TimeSpan.FromDays(61));
            await cluster.UntilLoggedAsync(client, "renewed the agent's certificate", times: month);
        }

        await hosts.Servers[0].KillAsync();
        await client.KillAsync();
        cluster.Skip(TimeSpan.FromDays(365));
        await client.StartAsync();
        (await client.Api.Get($"/v1/agent/self?token={TokenCluster.ReadState(client).RecoveryToken}")).Expect(200);
        await hosts.Servers[0].StartAsync();

        await hosts.UntilWorksAsync(client);
        Assert.Equal(secret, TokenCluster.ReadState(client).AgentToken);
    });

    [Fact]
    public Task Hosts_get_new_tokens_after_a_restore_and_a_deletion() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        byte[] snapshot = (await hosts.Api.Get("/v1/snapshot")).Expect(200).Body;
        ClusterAgent client = await hosts.StartClientAsync("c1");
        (await client.Api.Put("/v1/agent/service/register", """{"Name":"web"}""")).Expect(200);
        JoinState before = TokenCluster.ReadState(client);

        (await hosts.Api.Put("/v1/snapshot", snapshot)).Expect(200);
        await hosts.UntilWorksAsync(client);
        (await hosts.Api.Delete($"/v1/acl/token/{Assert.Single(await hosts.FindTokensAsync("DNS token of"))}")).Expect(200);

        await hosts.UntilWorksAsync(client);
        await hosts.UntilWorksAsync(hosts.Servers[0]);
        Assert.Single((await client.QueryDnsAsync("web.service.consul", "A", token: "")).Answers);
        Assert.NotEqual(before.AgentToken, TokenCluster.ReadState(client).AgentToken);
        Assert.NotEqual(before.DnsToken, TokenCluster.ReadState(client).DnsToken);
    });

    [Fact]
    public Task Hosts_that_were_off_follow_both_rotations() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 3);
        (JoinToken token, string accessor) = await hosts.CreateClientTokenAsync("0s");
        (ClusterAgent client, ClusterAgent server) = (await hosts.StartClientAsync("c1", token), hosts.Servers[2]);
        (await hosts.Api.Delete($"/v1/acl/token/{accessor}")).Expect(200);
        await Task.WhenAll(client.KillAsync(), server.KillAsync());
        await cluster.UntilAsync(async () => (await hosts.Api.Get("/v1/operator/keyring")).Status == 200, "the failures to be detected", TimeSpan.FromMinutes(5));
        string key = await hosts.RotateGossipKeyAsync();
        await hosts.RotateCaAsync();

        await client.StartAsync();
        await server.StartAsync();

        await hosts.UntilWorksAsync(client);
        Assert.DoesNotContain(hosts.FirstServer.GossipKey, File.ReadAllText(Path.Combine(client.DataDirectory, "serf/local.keyring")), StringComparison.Ordinal);

        // The old server token may be the one that has leaked.
        await cluster.UntilLoggedAsync(server, "the server token is from before a CA rotation");
        Assert.DoesNotContain(key, TokenCluster.ReadState(server).GossipKeys!);
        await server.StopAsync();
        TokenCluster.SetToken(server, hosts.CreateServerToken(hosts.FirstServer.GossipKey));
        await server.StartAsync();
        await hosts.UntilWorksAsync(server);
        await cluster.UntilMemberAsync(hosts.Servers[0], server, GossipStatus.Alive);
        await hosts.StartClientAsync("joins-with-the-first-client-token");
    });

    [Fact]
    public Task Replacement_takes_the_name_and_address_but_no_service() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        ClusterAgent client = await hosts.StartClientAsync("c1");
        (await client.Api.Put("/v1/agent/service/register", """{"Name":"web"}""")).Expect(200);
        string old = TokenCluster.ReadState(client).AgentToken;
        await client.KillAsync();
        Directory.Delete(client.DataDirectory, recursive: true);

        await client.StartAsync();

        await hosts.UntilWorksAsync(client);
        Assert.Equal("[]", (await hosts.Api.Get("/v1/catalog/service/web")).Text.Trim());
        Assert.Equal(403, (await hosts.Api.Get($"/v1/acl/token/self?token={old}")).Status);
        Assert.Single(await hosts.FindTokensAsync("Host token of c1,"));
    });

    [Fact]
    public Task Moved_host_keeps_its_token_and_a_renamed_host_joins_again() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        ClusterAgent first = await hosts.StartClientAsync("c1");
        await first.LeaveAsync();
        ClusterAgent moved = hosts.Add("moved", hosts.Client with { JoinSecret = NewHost.CreateSecret() }, "-node=c1");
        Directory.Move(first.DataDirectory, moved.DataDirectory);

        await moved.StartAsync();
        await cluster.UntilLoggedAsync(moved, Received);
        await hosts.UntilWorksAsync(moved, "c1");
        Assert.Contains(moved.Address, CertificateNaming.ReadNames(OperatorCa.ReadChain(moved)[0]).Addresses);
        await moved.LeaveAsync();

        moved.Flags.Add("-node=c2");
        await hosts.AssertDeniedAsync(moved, "has been revoked");
        TokenCluster.SetToken(moved, hosts.Client);
        await moved.StartAsync();
        await hosts.UntilWorksAsync(moved, "c2");
        Assert.Equal(["client.dc1.consul", "c2.client.dc1.consul", "localhost"], CertificateNaming.ReadNames(OperatorCa.ReadChain(moved)[0]).DnsNames);
    });

    [Fact]
    public Task Host_that_is_off_leaves_the_catalog_and_its_token_follows() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        (ClusterAgent server, ClusterAgent client) = (hosts.Servers[0], await hosts.StartClientAsync("c1"));
        await client.KillAsync();
        await cluster.UntilHealthAsync(server, client, "critical");
        await PassAsync(TimeSpan.FromMinutes(61));
        await cluster.UntilHealthAsync(server, client, status: null);

        await PassAsync(TimeSpan.FromMinutes(10));
        await PassAsync(DepartedHosts.Absence - TimeSpan.FromHours(1));
        cluster.Skip(TimeSpan.FromDays(30));
        await PassAsync(TimeSpan.FromMinutes(10));
        Assert.Single(await hosts.FindTokensAsync("Host token of c1,"));
        await PassAsync(TimeSpan.FromHours(1));

        Assert.Equal(await hosts.FindTokensAsync("Host token of s1,"), await hosts.FindTokensAsync("Host token of "));
        Assert.Single(await hosts.FindTokensAsync("Host token of "));

        Task PassAsync(TimeSpan time)
        {
            cluster.Jump(time);
            return cluster.Delay(TimeSpan.FromSeconds(5));
        }
    });

    [Fact]
    public Task Later_server_token_forms_a_cluster_only_from_a_snapshot() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        (ClusterAgent server, ClusterAgent client) = (hosts.Servers[0], await hosts.StartClientAsync("c1"));
        await cluster.PutAsync(client, "key", "value");
        string snapshot = Path.Combine(cluster.Directory, "backup.snap");
        await File.WriteAllBytesAsync(snapshot, (await hosts.Api.Get("/v1/snapshot")).Expect(200).Body);
        await server.KillAsync();
        Directory.Delete(server.DataDirectory, recursive: true);
        TokenCluster.SetToken(server, hosts.CreateServerToken(hosts.FirstServer.GossipKey));

        await server.StartAsync();
        await cluster.Delay(TimeSpan.FromMinutes(1));
        Assert.False(await server.Api.HasLeader());
        Assert.Contains("only joins a running cluster", server.Log, StringComparison.Ordinal);

        await Task.WhenAll(server.StopAsync(), client.StopAsync());
        server.Flags.Add($"-restore={snapshot}");
        await server.StartAsync();
        await client.StartAsync();
        await hosts.UntilWorksAsync(server);
        await hosts.UntilWorksAsync(client);
        Assert.Equal("value", (await client.Api.Get("/v1/kv/key?raw")).Text);
    });
}
