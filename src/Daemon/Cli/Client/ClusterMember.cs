using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Pools;

namespace Consul.Fast.Daemon.Cli.Client;

/// <summary>An agent in the response of <c>/v1/agent/members</c>.</summary>
/// <param name="Address">The IP address.</param>
/// <param name="Status"><c>alive</c>, <c>leaving</c>, <c>left</c>, <c>failed</c> or <c>none</c>.</param>
/// <param name="Version">The version of the product that the agent runs; empty if it is unknown.</param>
internal sealed record ClusterMember(
    string Name, string Id, string Address, ulong Port, string Status, bool IsServer, bool IsConsulFast, string Version)
{
    /// <summary>The Consul version that the agent reports.</summary>
    public string Build { get; private init; } = "";

    public string Datacenter { get; private init; } = "";

    public bool IsReadReplica { get; private init; }

    /// <summary>Null if the agent does not announce whether ACLs are enabled.</summary>
    public bool? HasAcls { get; private init; }

    /// <summary>A server's RPC address with its port.</summary>
    public string RpcEndpoint { get; private init; } = "";

    /// <summary>The highest state level that a server supports and allows.</summary>
    public int MaxStateLevel { get; private init; }

    /// <summary>Null if the agent does not announce its TLS certificate.</summary>
    public CertificateTag? Certificate { get; private init; }

    /// <summary>Null unless the agent is a server with <c>auto_renew</c>.</summary>
    public IssuerTag? Issuer { get; private init; }

    public bool IsAlive => Status == "alive";

    public bool HasLeft => Status == "left";

    public string Product => IsConsulFast ? "Consul.Fast" : "Consul";

    /// <summary>The gossip address with its port.</summary>
    public string Endpoint => FormatEndpoint(Address, $"{Port}");

    /// <summary>Reads the response, for use with <see cref="Reply.TryRead"/>.</summary>
    public static ClusterMember[] ReadAll(JsonElement members) => [.. members.Items().Select(Read)];

    public static ClusterMember Read(JsonElement member)
    {
        JsonElement tags = member.Field("Tags");
        string version = tags.Text(LocalMember.ProductTag);
        // Earlier versions of Consul.Fast have no product tag, but their servers advertise a cluster ID.
        bool isConsulFast = version.Length > 0 || tags.Text(ServerTags.ClusterTag).Length > 0;
        string build = tags.Text("build").Split(':')[0];
        return new ClusterMember(
            member.Text("Name"), tags.Text("id"), member.Text("Addr"), member.Number("Port"), GetStatusName(member.Number("Status")),
            tags.Text("role") == "consul", isConsulFast, isConsulFast ? version : build)
        {
            Build = build,
            Datacenter = tags.Text("dc"),
            IsReadReplica = tags.Text("read_replica").Length > 0,
            // Consul announces 2 while it uses legacy ACLs.
            HasAcls = tags.Text("acls") switch { "0" => false, "1" or "2" => true, _ => null },
            RpcEndpoint = FormatEndpoint(member.Text("Addr"), tags.Text("port")),
            MaxStateLevel = Math.Min(ReadNumber(tags, ServerTags.LevelTag) ?? 0, ReadNumber(tags, ServerTags.LevelCapTag) ?? int.MaxValue),
            Certificate = CertificateTag.TryParse(tags.Text(CertificateTag.Key), out CertificateTag certificate) ? certificate : null,
            Issuer = IssuerTag.TryParse(tags.Text(IssuerTag.Key), out IssuerTag issuer) ? issuer : null,
        };
    }

    private static string FormatEndpoint(string address, string port) =>
        address.Contains(':', StringComparison.Ordinal) ? $"[{address}]:{port}" : $"{address}:{port}";

    private static int? ReadNumber(JsonElement tags, string name) =>
        int.TryParse(tags.Text(name), CultureInfo.InvariantCulture, out int number) ? number : null;

    private static string GetStatusName(ulong status) => status switch
    {
        1 => "alive",
        2 => "leaving",
        3 => "left",
        4 => "failed",
        _ => "none",
    };
}
