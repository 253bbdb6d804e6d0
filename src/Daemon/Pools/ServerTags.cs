using System.Globalization;
using System.Net;
using Consul.Fast.Gossip.Membership;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Pools;

/// <summary>
/// The metadata that a server advertises in its Serf tags. A member with missing or malformed tags is not treated as a server.
/// </summary>
internal sealed record ServerTags
{
    /// <summary>The tag that holds the cluster ID. Consul servers do not set it.</summary>
    public const string ClusterTag = "cluster";

    /// <summary>The tags of the public gRPC ports, which are absent while a port is closed.</summary>
    public const string GrpcPortTag = "grpc_port", GrpcTlsPortTag = "grpc_tls_port";

    /// <summary>Present if the gRPC TLS port serves only cluster peers.</summary>
    public const string PeersOnlyTag = "cf_peers_only";

    /// <summary>The tag that holds the highest state level that the server can apply. Consul servers do not set it.</summary>
    public const string LevelTag = "cf_level";

    /// <summary>The tag that holds <see cref="ClusterLevel"/>.</summary>
    public const string ClusterLevelTag = "cf_state";

    /// <summary>The tag that holds the name of the primary datacenter. It is advertised with <see cref="ClusterLevelTag"/>.</summary>
    public const string PrimaryTag = "cf_primary";

    /// <summary>The tag that holds <see cref="LevelCap"/>.</summary>
    public const string LevelCapTag = "cf_max_state";

    /// <summary>The tag that holds <see cref="RestoreChecksum"/>.</summary>
    public const string RestoreTag = "cf_restore";

    /// <summary>The tag that holds <see cref="LastSeen"/>, in seconds since the Unix epoch.</summary>
    public const string LastSeenTag = "cf_seen";

    /// <summary>The state level that a change to the Vault CA provider needs.</summary>
    public const int VaultLevel = 3;

    private const string SegmentPrefix = "sl_";
    private const string FeaturePrefix = "ft_";

    /// <summary>The member name. In the WAN pool it has a datacenter suffix.</summary>
    public required string Name { get; init; }

    /// <summary>The node name, without the datacenter suffix.</summary>
    public required string ShortName { get; init; }

    /// <summary>The node's UUID, which is also its Raft server ID; empty if it has none.</summary>
    public required string Id { get; init; }

    public required string Datacenter { get; init; }

    /// <summary>Empty except on Consul Enterprise servers.</summary>
    public required string Segment { get; init; }

    /// <summary>The RPC address: the server's gossip IP address with its advertised RPC port.</summary>
    public required IPEndPoint Address { get; init; }

    /// <summary>The Serf WAN port; 0 if the server is not in the WAN pool.</summary>
    public int WanJoinPort { get; init; }

    /// <summary>Whether the server is in bootstrap mode and may elect itself.</summary>
    public bool Bootstrap { get; init; }

    /// <summary>The server's <c>bootstrap_expect</c> value; 0 if unset.</summary>
    public int Expect { get; init; }

    /// <summary>The RPC protocol version.</summary>
    public required int Version { get; init; }

    public int RaftVersion { get; init; }

    /// <summary>The version of the binary, such as <c>1.10.12</c>.</summary>
    public required string Build { get; init; }

    public bool UseTls { get; init; }

    /// <summary>The cluster ID of the server's Raft log; empty if the server has none yet or does not advertise it.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>The highest state level that the server can apply; 0 for Consul.</summary>
    public int Level { get; init; }

    /// <summary>The state level that the server's cluster has reached; 0 below level 2, which is not advertised.</summary>
    public int ClusterLevel { get; init; }

    /// <summary>The server's <c>max_state_level</c>; null if it has none.</summary>
    public int? LevelCap { get; init; }

    /// <summary>The Consul.Fast version; empty for Consul.</summary>
    public string Product { get; init; } = "";

    /// <summary>The member name with its product and version, for error messages.</summary>
    public string NameAndVersion => Product.Length > 0 ? $"{Name} (Consul.Fast {Product})" : $"{Name} (Consul {Build})";

    /// <summary>Whether the server is configured never to vote.</summary>
    public bool ReadReplica { get; init; }

    /// <summary>Whether the server has opened a public gRPC port that serves more than cluster peers.</summary>
    public bool HasGrpcPort { get; init; }

    /// <summary>Whether consul-dataplane can use the server.</summary>
    public bool ServesDataplanes => HasGrpcPort && IsConsulFast;

    /// <summary>Whether the server supports intentions as config entries.</summary>
    public bool KnowsIntentionEntries { get; init; }

    /// <summary>Whether the server supports federation states.</summary>
    public bool KnowsFederationStates { get; init; }

    /// <summary>Whether the server runs Consul.Fast rather than Consul.</summary>
    public bool IsConsulFast => Level > 0 || Product.Length > 0;

    /// <summary>The checksum of the snapshot that the server was started to restore; empty if it had Raft data or no snapshot.</summary>
    public string RestoreChecksum { get; init; } = "";

    /// <summary>Null unless the server has started on a Consul server's data directory.</summary>
    public ImportTag? Import { get; init; }

    /// <summary>When the server last ran; null unless it has been stopped for a long time and has had no leader since.</summary>
    public DateTimeOffset? LastSeen { get; init; }

    /// <summary>The address for sending RPCs to the server.</summary>
    public RpcServerAddress RpcAddress => new(Datacenter, ShortName, Address, Version);

    /// <summary>Returns whether the server keeps this content when it receives it in an RPC or by replication.</summary>
    public bool Accepts(StateFeature feature) =>
        feature.Level <= Level || (!IsConsulFast && ConsulVersionTable.Find(feature) is { } first && BuildVersion.IsAtLeast(Build, first));

    /// <summary>Formats the server for log messages.</summary>
    public override string ToString() => $"{Name} (Addr: tcp/{Address}) (DC: {Datacenter})";

    /// <summary>Returns the names and addresses of the servers that have not left.</summary>
    public static (string Name, IPAddress Address)[] ListAddresses(MemberList members) =>
    [
        .. members.Servers.Where(static member => member.Status != MemberStatus.Left && TryRead(member, out _))
            .Select(static member => (member.Name, member.Address)),
    ];

    /// <summary>Parses a member's tags. Returns false if the member is not a server.</summary>
    public static bool TryRead(Member member, out ServerTags server)
    {
        server = null!;
        if (member.Tag("role") != "consul") return false;
        if (!TryNumber(member, "port", out int port) || !TryNumber(member, "vsn", out int version)) return false;
        if (!TryOptional(member, "expect", out int expect)) return false;
        if (!TryOptional(member, "wan_join_port", out int wanJoinPort)) return false;
        if (!TryOptional(member, "raft_vsn", out int raftVersion)) return false;
        if (!BuildVersion.TryFind(member.Tag("build"), out string build)) return false;
        if (!member.Tags.All(IsWellFormed)) return false;
        if (port is < IPEndPoint.MinPort or > IPEndPoint.MaxPort) return false;
        string datacenter = member.Tag("dc");
        server = new ServerTags
        {
            Name = member.Name,
            ShortName = WithoutDatacenter(member.Name, datacenter),
            Id = member.Tag("id"),
            Datacenter = datacenter,
            Segment = member.Tag("segment"),
            Address = new IPEndPoint(member.Address, port),
            WanJoinPort = wanJoinPort,
            Bootstrap = Has(member, "bootstrap"),
            Expect = expect,
            Version = version,
            RaftVersion = raftVersion,
            Build = build,
            UseTls = Has(member, "use_tls"),
            Cluster = member.Tag(ClusterTag),
            Level = TryNumber(member, LevelTag, out int level) ? level : 0,
            ClusterLevel = TryNumber(member, ClusterLevelTag, out int clusterLevel) ? clusterLevel : 0,
            LevelCap = TryNumber(member, LevelCapTag, out int levelCap) ? levelCap : null,
            Product = member.Tag(LocalMember.ProductTag),
            ReadReplica = Has(member, "nonvoter") || Has(member, "read_replica"),
            HasGrpcPort = Has(member, GrpcPortTag) || (Has(member, GrpcTlsPortTag) && !Has(member, PeersOnlyTag)),
            KnowsIntentionEntries = Has(member, "ft_si"),
            KnowsFederationStates = Has(member, "ft_fs"),
            RestoreChecksum = member.Tag(RestoreTag),
            Import = ImportTag.Parse(member.Tag(ImportTag.Key)),
            LastSeen = uint.TryParse(member.Tag(LastSeenTag), CultureInfo.InvariantCulture, out uint seen)
                ? DateTimeOffset.FromUnixTimeSeconds(seen) : null,
        };
        return true;
    }

    private static string WithoutDatacenter(string name, string datacenter)
    {
        string suffix = "." + datacenter;
        return name.EndsWith(suffix, StringComparison.Ordinal) ? name[..^suffix.Length] : name;
    }

    private static bool Has(Member member, string name) => member.Tags.Any(tag => tag.Key == name);

    /// <summary>Parses an optional numeric tag. Also returns true if the tag is absent.</summary>
    private static bool TryOptional(Member member, string name, out int number)
    {
        number = 0;
        return !Has(member, name) || TryNumber(member, name, out number);
    }

    private static bool TryNumber(Member member, string name, out int number) => TryNumber(member.Tag(name), out number);

    private static bool TryNumber(ReadOnlySpan<char> text, out int number) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);

    private static bool IsWellFormed(KeyValuePair<string, string> tag)
    {
        if (tag.Key.StartsWith(FeaturePrefix, StringComparison.Ordinal)) return TryNumber(tag.Value, out _);
        if (!tag.Key.StartsWith(SegmentPrefix, StringComparison.Ordinal)) return true;
        int colon = tag.Value.LastIndexOf(':');
        return colon >= 0 && TryNumber(tag.Value.AsSpan(colon + 1), out _);
    }
}
