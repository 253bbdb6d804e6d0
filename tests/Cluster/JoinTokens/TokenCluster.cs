using System.Text;
using System.Text.Json;
using Consul.Fast.Cluster.Tests.Certificates;
using Consul.Fast.Daemon.Agent.Certificates.Joining;
using Consul.Fast.Daemon.Cli.Credentials;
using Consul.Fast.Daemon.Cli.Init;
using Consul.Fast.Daemon.Config.JoinTokens;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Cluster.Tests.JoinTokens;

/// <summary>A cluster whose hosts start from join tokens. Requests through an agent's <c>Api</c> have the management token.</summary>
internal sealed class TokenCluster : IDisposable
{
    private readonly VirtualCluster _cluster;
    private readonly ClusterCa _ca = ClusterCa.Create(days: 365);
    private readonly string _admin;

    private TokenCluster(VirtualCluster cluster)
    {
        (_cluster, _admin) = (cluster, Directory.CreateDirectory(Path.Combine(cluster.Directory, $"admin-{Guid.NewGuid()}")).FullName);
        File.WriteAllText(Path.Combine(_admin, ClusterCa.CaName), CertificateChains.ToPem(_ca.Trusted));
        Client = new JoinToken { Datacenter = "dc1", JoinSecret = NewHost.CreateSecret(), CaHash = JoinCertificates.HashCa(_ca.Trusted[0]) };
        FirstServer = CreateServerToken(GossipKey.Generate().ToBase64()) with { JoinSecret = Client.JoinSecret, ManagementSecret = NewHost.CreateSecret() };
    }

    public JoinToken Client { get; }

    public JoinToken FirstServer { get; }

    public List<ClusterAgent> Servers { get; } = [];

    public Api Api => Servers.First(static server => server.IsRunning).Api;

    /// <summary>Adds the servers without starting them.</summary>
    public static TokenCluster Create(VirtualCluster cluster, int servers, params string[] flags)
    {
        var created = new TokenCluster(cluster);
        for (int i = 0; i < servers; i++)
            created.Servers.Add(created.Add($"s{cluster.Agents.Count + 1}", created.FirstServer, ["-server", $"-bootstrap-expect={servers}", .. flags]));
        foreach (ClusterAgent server in created.Servers) server.Flags.AddRange(created.ListJoinFlags());
        return created;
    }

    public static async Task<TokenCluster> StartAsync(VirtualCluster cluster, int servers, params string[] flags)
    {
        TokenCluster created = Create(cluster, servers, flags);
        foreach (ClusterAgent server in created.Servers) await server.StartAsync();
        foreach (ClusterAgent server in created.Servers) await created.UntilWorksAsync(server);
        return created;
    }

    public static void SetToken(ClusterAgent agent, JoinToken token) => agent.Flags.Add($"-hcl=acl {{ join_token = \"{JoinTokenText.Format(token)}\" }}");

    public static JoinState ReadState(ClusterAgent agent) =>
        JoinStateInput.JoinState(new JsonFields(JsonElement.Parse(File.ReadAllText(Path.Combine(agent.DataDirectory, "join.json"))), "state"));

    /// <summary>Creates a token that only joins, with the current CA.</summary>
    public JoinToken CreateServerToken(string gossipKey) => ServerTokenFile.Create(new("dc1", [], SchedulesSnapshots: true), _ca, gossipKey);

    /// <summary>Adds a host without starting it.</summary>
    public ClusterAgent Add(string name, JoinToken token, params string[] flags)
    {
        ClusterAgent agent = _cluster.Add(name, ["-hcl=ports { https = -1 }", .. ListJoinFlags(), .. flags]);
        agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", FirstServer.ManagementSecret);
        SetToken(agent, token);
        return agent;
    }

    public async Task<ClusterAgent> StartClientAsync(string name, JoinToken? token = null)
    {
        ClusterAgent client = Add(name, token ?? Client);
        await client.StartAsync();
        await UntilWorksAsync(client);
        return client;
    }

    /// <summary>Starts a client that must not get in, and stops it once it has logged the reason.</summary>
    public async Task AssertDeniedAsync(ClusterAgent client, string reason)
    {
        Task start = client.StartAsync();
        await _cluster.UntilLoggedAsync(client, reason);
        await client.StopAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => start);
    }

    /// <summary>Waits until a host has a token that the leader knows, has registered itself with it, and resolves its name in DNS.</summary>
    public Task UntilWorksAsync(ClusterAgent agent, string? node = null) => _cluster.UntilAsync(
        async () => ReadState(agent).AgentToken is { Length: > 0 } secret
            && (await agent.Api.Get($"/v1/acl/token/self?consistent&token={secret}")).Status == 200
            && (await agent.Api.Get($"/v1/catalog/node/{node ?? agent.Name}")).Text.Contains("lan_ipv4", StringComparison.Ordinal)
            && (await agent.QueryDnsAsync($"{node ?? agent.Name}.node.consul", "A", token: "")).Answers.Length == 1,
        $"{agent} to work",
        TimeSpan.FromMinutes(5));

    public async Task<(JoinToken Token, string Accessor)> CreateClientTokenAsync(string ttl)
    {
        JsonElement created = (await Api.Put("/v1/acl/token", $$"""{"Local":true,"Policies":[{"Name":"agent-join"}],"ExpirationTTL":"{{ttl}}"}""")).Expect(200).Json;
        long expiry = created.TryGetProperty("ExpirationTime", out JsonElement time) ? time.GetDateTimeOffset().ToUnixTimeSeconds() : 0;
        return (Client with { JoinSecret = created.GetProperty("SecretID").GetString()!, Expiry = expiry }, created.GetProperty("AccessorID").GetString()!);
    }

    /// <summary>Returns the accessor IDs of the tokens whose description starts with a text.</summary>
    public async Task<string[]> FindTokensAsync(string description) =>
    [
        .. (await Api.Get("/v1/acl/tokens")).Expect(200).Json.EnumerateArray()
            .Where(token => token.GetProperty("Description").GetString()!.StartsWith(description, StringComparison.Ordinal))
            .Select(static token => token.GetProperty("AccessorID").GetString()!),
    ];

    /// <summary>Rotates the CA on the running servers, while no client runs.</summary>
    public async Task RotateCaAsync()
    {
        _ca.StartRotation(_admin, days: 365);
        await SendIssuersAsync();
        foreach (ClusterAgent server in Servers.Where(static server => server.IsRunning))
        {
            await _cluster.UntilAsync(
                () => Task.FromResult(CertificateChains.FindCa(OperatorCa.ReadChain(server), [_ca.History!.Newest]) is not null), "a new certificate");
        }

        _ca.FinishRotation(_admin);
        await SendIssuersAsync();
    }

    /// <summary>Returns the new key.</summary>
    public async Task<string> RotateGossipKeyAsync()
    {
        string key = GossipKey.Generate().ToBase64();
        foreach ((HttpMethod method, string used) in new[] { (HttpMethod.Post, key), (HttpMethod.Put, key), (HttpMethod.Delete, FirstServer.GossipKey) })
            (await Api.Send(method, "/v1/operator/keyring", Encoding.UTF8.GetBytes($$"""{"Key":"{{used}}"}"""))).Expect(200);
        return key;
    }

    public void Dispose() => _ca.Dispose();

    private IEnumerable<string> ListJoinFlags() => Servers.Select(static server => $"-retry-join={server.Address}");

    private async Task SendIssuersAsync()
    {
        foreach (ClusterAgent server in Servers.Where(static server => server.IsRunning))
            (await server.Api.Put("/v1/agent/tls/issuer", _ca.CreateIssuer(server.Name).ToPem())).Expect(200);
    }
}
