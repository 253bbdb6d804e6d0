using System.Globalization;
using System.Text.Json;
using Consul.Fast.Daemon.Cli.Client;
using Consul.Fast.Daemon.Pki.Agents;
using Consul.Fast.Daemon.Pools;
using Consul.Fast.Daemon.Text;

namespace Consul.Fast.Daemon.Cli.Doctor;

/// <summary>A member of the LAN or WAN pool, with the gossip tags that the checks use.</summary>
internal sealed class GossipMember(JsonElement item, bool isWan = false)
{
    private readonly ClusterMember _member = ClusterMember.Read(item);

    /// <summary>The node name. In the WAN pool, it has a datacenter suffix.</summary>
    public string Name => _member.Name;

    /// <summary>The node name, without a datacenter suffix.</summary>
    public string Node => isWan && Name.EndsWith($".{Datacenter}", StringComparison.Ordinal) ? Name[..^(Datacenter.Length + 1)] : Name;

    /// <summary>The node ID, or the name of a member without an ID.</summary>
    public string Id => _member.Id.Length > 0 ? _member.Id : Name;

    public string Address => _member.Address;

    public bool IsAlive => _member.IsAlive;

    public bool HasLeft => _member.HasLeft;

    public bool IsServer => _member.IsServer;

    public string Datacenter => _member.Datacenter;

    public bool IsReadReplica => _member.IsReadReplica;

    public bool IsConsulServer => IsServer && !_member.IsConsulFast;

    /// <summary>Whether the member is a Consul server that cannot share a Raft cluster with Consul.Fast.</summary>
    public bool IsNewerConsulServer =>
        IsConsulServer && BuildVersion.TryFind(_member.Build, out string version)
        && BuildVersion.IsAtLeast(version, BuildVersion.FirstWithNewerLog);

    /// <summary>The member's <c>api_version</c>, which determines the Consul version that it reports. Null if it runs Consul.</summary>
    public ApiVersion? ApiVersion => !_member.IsConsulFast ? null
        : _member.Build == ApiVersion.V110.Release ? ApiVersion.V110 : _member.Build == ApiVersion.V121.Release ? ApiVersion.V121 : null;

    /// <summary>Whether the member is a server that advertises the ID of a formed cluster.</summary>
    public bool HasCluster { get; } = GetTag(item, ServerTags.ClusterTag).Length > 0;

    /// <summary>Whether the member is a server that has started on a Consul server's data directory.</summary>
    public bool HasImport { get; } = GetTag(item, ImportTag.Key).Length > 0;

    /// <summary>The server's <c>bootstrap_expect</c> value; 0 if it has none.</summary>
    public int BootstrapExpect { get; } = int.TryParse(GetTag(item, "expect"), CultureInfo.InvariantCulture, out int expect) ? expect : 0;

    /// <summary>Null if the member has no certificate, or runs a version that does not advertise it.</summary>
    public CertificateTag? Certificate => _member.Certificate;

    /// <summary>Whether the member is a server that still trusts the previous CA.</summary>
    public bool IsRotatingCa => _member.Issuer is { } issuer && CaHistory.IsRotatingVersion(issuer.Version);

    private static string GetTag(JsonElement item, string name) => item.Field("Tags").Text(name);
}
