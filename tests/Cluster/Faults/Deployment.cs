using System.Security.Cryptography;
using Consul.Fast.Cluster.Tests.Certificates;
using Consul.Fast.Cluster.Tests.Faults.Mesh;

namespace Consul.Fast.Cluster.Tests.Faults;

/// <summary>
/// The agents of a fault run, with ACLs, self-renewing certificates and gossip encryption: three voters, a read replica and two clients in
/// the primary datacenter, which has a service mesh, and one server in a secondary datacenter that replicates keys. Three more servers form
/// a separate cluster, the partner in peerings.
/// </summary>
internal sealed class Deployment : IDisposable
{
    public const string ManagementToken = "11111111-1111-1111-1111-111111111111";
    public const string ReplicatedPrefix = "replicated/";

    /// <summary>The plaintext gRPC port of the primary datacenter's servers.</summary>
    public const int GrpcPort = 8502;

    /// <summary>A catalog node without an agent, whose sessions and services no failure detector removes.</summary>
    public const string ExternalNode = "external";

    /// <param name="hasDefaults">
    /// Whether certificates and downtimes have the limits of a cluster from <c>init</c>. Otherwise certificates last two minutes.
    /// </param>
    public Deployment(VirtualCluster cluster, FakeVault vault, bool hasDefaults = false)
    {
        (Cluster, Vault) = (cluster, vault);
        Voters = [.. Enumerable.Range(1, 3).Select(i => cluster.Add($"server-{i}", "-server", "-bootstrap-expect=3"))];
        Replica = cluster.Add("replica", "-server", "-read-replica");
        Clients = [cluster.Add("client-1"), cluster.Add("client-2")];
        Secondary = cluster.Add("secondary", "-server", "-bootstrap-expect=1", "-datacenter=dc2");
        Partners = [.. Enumerable.Range(1, 3).Select(i => cluster.Add($"partner-{i}", "-server", "-bootstrap-expect=3"))];
        Servers = [.. Voters, Replica];
        Agents = [.. Servers, .. Clients, Secondary];
        AbsentClient = cluster.Add("absent");
        // The schedule raises the level, so that the faults also meet the levels of a migrated cluster.
        foreach (ClusterAgent voter in Voters) voter.Flags.Add(ClusterSetup.LevelZero);
        Ca = new OperatorCa(cluster, "admin");
        Configure([.. Agents, AbsentClient], Ca);
        foreach (ClusterAgent server in Servers.Append(Secondary))
            server.Flags.Add(hasDefaults ? "-hcl=api_version = \"1.21\"" : """-hcl=auto_renew { lifetime = "2m" }""");
        using var partnerCa = new OperatorCa(cluster, "partner-admin");
        Configure(Partners, partnerCa);
    }

    public VirtualCluster Cluster { get; }

    public FakeVault Vault { get; }

    public ClusterAgent[] Voters { get; }

    public ClusterAgent Replica { get; }

    /// <summary>The servers of the primary datacenter.</summary>
    public ClusterAgent[] Servers { get; }

    public ClusterAgent[] Clients { get; }

    /// <summary>A client agent that is down until the last round. It is not one of <see cref="Agents"/>.</summary>
    public ClusterAgent AbsentClient { get; }

    /// <summary>The CA of both datacenters' agents.</summary>
    public OperatorCa Ca { get; }

    public ClusterAgent Secondary { get; }

    /// <summary>The agents of both datacenters.</summary>
    public ClusterAgent[] Agents { get; }

    /// <summary>The servers of the partner cluster, whose datacenter is also named <c>dc1</c>. The first peering starts them.</summary>
    public ClusterAgent[] Partners { get; }

    /// <summary>The <c>retry_join</c> of the primary datacenter's agents.</summary>
    public string JoinFlag => FormatJoinFlag(Voters);

    /// <summary>The state level that the operator has chosen.</summary>
    public int Level { get; set; }

    public Task StartAsync() => Task.WhenAll(Agents.Select(agent => agent.StartAsync()).Append(Vault.StartAsync()));

    /// <summary>Runs <see cref="AbsentClient"/> until it has a short-lived certificate.</summary>
    public async Task PrepareAbsentClientAsync()
    {
        await AbsentClient.StartAsync();
        await Cluster.UntilLoggedAsync(AbsentClient, "renewed the agent's certificate");
        await AbsentClient.KillAsync();
    }

    public void Dispose() => Ca.Dispose();

    /// <summary>Gives the agents of one cluster their certificates and their own gossip key.</summary>
    private void Configure(ClusterAgent[] agents, OperatorCa ca)
    {
        string gossipKey = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
        foreach (ClusterAgent agent in agents)
        {
            ca.Configure(agent, agent == Secondary ? "dc2" : "dc1");
            string config = $$"""
                primary_datacenter = "dc1"
                encrypt            = "{{gossipKey}}"
                performance { raft_multiplier = 2 }
                acl {
                  enabled        = true
                  default_policy = "deny"
                  tokens { agent = "{{ManagementToken}}" }
                }
                """;
            agent.Flags.Add($"-config-file={WriteFile($"{agent.Name}.hcl", config)}");
            agent.Flags.Add($"-hcl={FormatRole(agent)}");
            if (agent != Secondary) agent.Flags.Add(FormatJoinFlag(Partners.Contains(agent) ? Partners : Voters));
        }
    }

    private static string FormatAddresses(ClusterAgent[] agents) => string.Join(", ", agents.Select(agent => $"\"{agent.Address}\""));

    private static string FormatJoinFlag(ClusterAgent[] voters) => $"-hcl=retry_join = [{FormatAddresses(voters)}]";

    private string FormatRole(ClusterAgent agent)
    {
        if (agent == Secondary)
        {
            return $$"""
                retry_join_wan     = [{{FormatAddresses(Voters)}}]
                retry_interval_wan = "2s"
                acl {
                  enable_token_replication = true
                  tokens { replication = "{{ManagementToken}}" }
                }
                kv_replication {
                  source_datacenter = "dc1"
                  prefix            = "{{ReplicatedPrefix}}"
                }
                """;
        }

        const string Shared = "retry_interval = \"2s\"\npeering { enabled = true }\n";
        return !agent.Flags.Contains("-server") ? Shared + """dns_config { stale_if_error = "24h" }""" : Shared + $$"""
            acl { tokens { initial_management = "{{ManagementToken}}" } }
            autopilot { min_quorum = 3 }
            connect { enabled = true }
            addresses { grpc = "{{agent.Address}}" grpc_tls = "{{agent.Address}}" }
            ports { grpc = {{GrpcPort}} grpc_tls = 8503 }
            """;
    }

    private string WriteFile(string name, string text)
    {
        string path = Path.Combine(Cluster.Directory, name);
        File.WriteAllText(path, text);
        return path;
    }
}
