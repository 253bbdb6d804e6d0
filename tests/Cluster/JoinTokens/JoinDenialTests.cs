using System.Text.Json;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Pki;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Net.Transport;

namespace Consul.Fast.Cluster.Tests.JoinTokens;

/// <summary>What a client token must not get.</summary>
public sealed class JoinDenialTests
{
    [Fact]
    public Task Client_token_takes_no_name_that_is_in_use() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        ClusterAgent live = await hosts.StartClientAsync("live");
        (await hosts.Api.Put("/v1/catalog/register", """{"Node":"database","Address":"192.0.2.1"}""")).Expect(200);
        (await hosts.Api.Put("/v1/acl/token", """{"NodeIdentities":[{"NodeName":"added","Datacenter":"dc1"}]}""")).Expect(200);
        (await hosts.Api.Put("/v1/acl/role", """{"Name":"r","NodeIdentities":[{"NodeName":"in-role","Datacenter":"dc1"}]}""")).Expect(200);
        await cluster.Delay(TimeSpan.FromMinutes(1));

        foreach ((string flag, string reason) in new[]
        {
            ("-node=S1", "a server has this name"), ($"-advertise={hosts.Servers[0].Address}", "a server has this host's address"),
            ("-node=LIVE", "a running host has this name"), ("-node=Database", "an external node has this name"),
            ("-node=Added", "has the node identity"), ("-node=in-role", "has the node identity"),
        })
        {
            await hosts.AssertDeniedAsync(hosts.Add($"host-{cluster.Agents.Count}", hosts.Client, flag), reason);
        }

        Assert.Equal(2, (await hosts.FindTokensAsync("Host token of ")).Length);
        await hosts.UntilWorksAsync(live);
    });

    [Fact]
    public Task Earlier_host_cannot_take_its_name_back_from_a_running_successor() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        ClusterAgent earlier = await hosts.StartClientAsync("c1");
        await earlier.LeaveAsync();
        ClusterAgent successor = hosts.Add("successor", hosts.Client, "-node=c1");
        await successor.StartAsync();
        await hosts.UntilWorksAsync(successor, "c1");

        await earlier.StartAsync();

        await cluster.UntilLoggedAsync(earlier, "a running host has this name");
        await hosts.UntilWorksAsync(successor, "c1");
    });

    [Fact]
    public Task Error_says_what_is_wrong_with_a_token() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        string audit = $$"""-hcl=audit { enabled = true sink "file" { path = "{{cluster.Directory}}/audit.json" } }""";
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1, audit);
        using var other = TokenCluster.Create(cluster, servers: 0);
        JoinToken expired = (await hosts.CreateClientTokenAsync("1m")).Token;
        (JoinToken revoked, string accessor) = await hosts.CreateClientTokenAsync("1h");
        (await hosts.Api.Delete($"/v1/acl/token/{accessor}")).Expect(200);
        await cluster.Delay(TimeSpan.FromMinutes(1.1));

        await hosts.AssertDeniedAsync(hosts.Add("expired", expired), "the join token expired at");
        await hosts.AssertDeniedAsync(hosts.Add("revoked", revoked), "the join token has been revoked");
        await hosts.AssertDeniedAsync(hosts.Add("foreign", other.Client), "the join token belongs to another cluster");
        await hosts.AssertDeniedAsync(hosts.Add("management", hosts.Client with { JoinSecret = hosts.FirstServer.ManagementSecret }), "revoked");
        ClusterAgent server = hosts.Add("foreign-server", other.FirstServer, "-server");
        await server.StartAsync();
        await cluster.UntilLoggedAsync(server, "the join token belongs to another cluster");
        await hosts.StartClientAsync("admitted");

        await hosts.Servers[0].StopAsync();
        string[] lines = await File.ReadAllLinesAsync(Directory.GetFiles(cluster.Directory, "audit-*.json").Single());
        Assert.Equal(
            ["s1 success", "expired denied", "revoked denied", "management denied", "admitted success"],
            lines.Select(static line => JsonElement.Parse(line)).Where(static logged => logged.GetProperty("operation").GetString() == "AutoRenew.Join")
                .Select(static logged => $"{logged.GetProperty("objects")[0].GetProperty("name")} {logged.GetProperty("outcome")}")
                .Where(static text => !text.EndsWith(" error", StringComparison.Ordinal)).Distinct());
    });

    [Fact]
    public Task Client_token_grants_nothing_and_only_a_host_token_refreshes() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1);
        ClusterAgent client = await hosts.StartClientAsync("c1");
        string query = $"token={hosts.Client.JoinSecret}";
        foreach (string path in (string[])["/v1/acl/tokens", "/v1/operator/keyring", "/v1/agent/self", "/v1/kv/key", "/v1/snapshot"])
            Assert.Contains("denied", (await client.Api.Get($"{path}?{query}")).Text, StringComparison.Ordinal);
        Assert.Equal("[]", (await client.Api.Get($"/v1/catalog/nodes?{query}")).Text.Trim());

        string identity = (await hosts.Api.Put("/v1/acl/token", """{"Local":true,"NodeIdentities":[{"NodeName":"c1","Datacenter":"dc1"}]}"""))
            .Expect(200).Json.GetProperty("SecretID").GetString()!;
        JoinToken invalid = hosts.Client with { JoinSecret = NewHost.CreateSecret() };
        await AssertFailsAsync(invalid, new() { Node = "c1", HostSecret = identity }, "revoked");
        await AssertFailsAsync(invalid, new() { Node = "c2", HostSecret = TokenCluster.ReadState(client).AgentToken }, "revoked");
        await AssertFailsAsync(invalid, new() { Node = "s1", HostSecret = TokenCluster.ReadState(hosts.Servers[0]).AgentToken }, "revoked");
        await AssertFailsAsync(hosts.Client, new() { Node = "s2", IsServer = true }, "Permission denied");
        await AssertFailsAsync(hosts.Client, new() { Node = "x\" { policy = \"write\" }" }, "valid host name");
        await AssertFailsAsync(hosts.Client, new() { Node = "c2", NewSecret = identity }, "already in use");

        async Task AssertFailsAsync(JoinToken token, HostJoinRequest request, string error)
        {
            var caller = new HostJoinClient(token, current: null, tls => new TcpDialer(tls) { Network = client.Host }, cluster.Time);
            request = request with { Address = "192.0.2.1", NewSecret = request.NewSecret.Length > 0 ? request.NewSecret : NewHost.CreateSecret() };
            CertificateException thrown = await Assert.ThrowsAsync<CertificateException>(
                () => caller.JoinAsync([new(hosts.Servers[0].Address, 8300)], request, CancellationToken.None));
            Assert.Contains(error, thrown.Message, StringComparison.Ordinal);
        }
    });

    [Fact]
    public Task Server_without_a_verified_name_receives_no_secret() => VirtualCluster.RunAsync(seed: 0, async cluster =>
    {
        // This server has the cluster's CA history, and a certificate from its CA, but not for the token's datacenter.
        string audit = $$"""-hcl=audit { enabled = true sink "file" { path = "{{cluster.Directory}}/audit.json" } }""";
        using TokenCluster hosts = await TokenCluster.StartAsync(cluster, servers: 1, audit);

        await hosts.AssertDeniedAsync(hosts.Add("c1", hosts.Client with { Datacenter = "dc2" }), "not server.dc2.consul");

        await hosts.Servers[0].StopAsync();
        string log = await File.ReadAllTextAsync(Directory.GetFiles(cluster.Directory, "audit-*.json").Single());
        Assert.DoesNotContain("\"c1\"", log, StringComparison.Ordinal);
    });
}
