using Consul.Fast.Net.GoCompat;
using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Storage.State.Downgrade;

/// <summary>
/// Converts snapshot records to a state level, so that they allow nothing that the originals deny. A field above that level is treated
/// like an unknown field, because the codecs leave both out.
/// </summary>
/// <param name="level">The highest state level to keep.</param>
/// <param name="observer">Receives each decoded record that is kept.</param>
internal sealed class RecordDowngrade(int level, Action<object>? observer)
{
    /// <summary>Has every field of a KV entry, so that checking an entry does not need to decode it.</summary>
    private static readonly byte[] s_emptyKvEntry =
        Encode(new LevelBuffer(), new DirEntry { Key = [] }, DirEntryCodec.Write).ToArray();

    private readonly NewerRecords _newer = new();
    private readonly DowngradeReport _report = new();
    private readonly LevelBuffer _scratch = new(LevelOmission.AllFields, level);

    /// <summary>Known before the system metadata is read, because registrations precede it.</summary>
    private bool _isSavedByConsul;

    /// <summary>The level of the records that were kept so far.</summary>
    public SnapshotLevel Level { get; private set; }

    /// <summary>The <see cref="WriteResults.Clock"/> of the records that were kept so far.</summary>
    public long ResultClock { get; private set; }

    /// <summary>Describes everything that was dropped or changed so far.</summary>
    public IReadOnlyList<string> Warnings => [.. _newer.Skipped, .. _report.Lines];

    /// <summary>Returns a malformed or unrecognized record unchanged, so that <see cref="SnapshotReader"/> rejects it.</summary>
    /// <returns>The record to restore, valid until the next call; empty to leave the record out.</returns>
    public ReadOnlySpan<byte> Apply(CommandType type, ReadOnlySpan<byte> record) => _newer.Skips(type, record) ? default : type switch
    {
        _ when ArchivedState.Omits(type, record) => default,
        CommandType.Kvs or CommandType.Tombstone when !UnknownFields.Find(record, s_emptyKvEntry).Any => record,
        CommandType.Index or CommandType.AclBootstrap or CommandType.ChunkingState => record,
        // These records need more than the removal of fields.
        CommandType.Register => ConvertRegistration(record),
        CommandType.PreparedQuery => Convert(record, "prepared queries", PreparedQueryCodec.Read, PreparedQueryCodec.Write, Restrict),
        CommandType.Intention => Convert(record, "legacy intentions", IntentionCodec.Read, IntentionCodec.Write, Restrict),
        CommandType.ConfigEntry => ConvertConfigEntry(record),
        CommandType.SystemMetadata => ConvertMetadata(record),
        CommandType.WriteResult => ConvertWriteResult(record),
        CommandType.KvExpiry => Convert(record, "key expiry records", KvDeadlineCodec.Read, KvDeadlineCodec.Write, (row, _) => Lower(row)),
        CommandType.KvHistoryRule =>
            Convert(record, "KV history rules", KvHistoryRuleCodec.Read, KvHistoryRuleCodec.Write, (rule, _) => Lower(rule)),
        CommandType.AclTokenSet => Convert(record, "tokens", AclTokenCodec.Read, AclTokenCodec.Write, Restrict),
        CommandType.AclPolicySet => ConvertPolicy(record),
        CommandType.AclRoleSet => Convert(record, "roles", AclRoleCodec.Read, AclRoleCodec.Write, Restrict),
        CommandType.ServiceVirtualIp =>
            Convert(record, "virtual IPs", ServiceVirtualIpCodec.Read, ServiceVirtualIpCodec.Write, (row, _) => SkipImported(row)),
        _ when StateSchema.Records.TryGetValue(type, out ISnapshotRecord? declared) => declared.Downgrade(this, record),
        _ => _newer.TrySkip(type, record) is null ? default : record,
    };

    /// <summary>Whether known content may have to be left out. If not, a record that needs no change keeps its bytes.</summary>
    private bool IsLowering => level < StateFeature.SupportedLevel;

    /// <summary>Whether the result is for servers that maintain neither virtual IPs nor session checks.</summary>
    private bool IsLevelZero => level == 0;

    /// <param name="kind">The kind of record, in the plural.</param>
    /// <param name="restrict">Rewrites a record that may lose fields, or returns null to leave the record out.</param>
    public ReadOnlySpan<byte> Convert<T>(
        ReadOnlySpan<byte> record, string kind, MsgPackCollections.ItemReader<T?> read, MsgPackCollections.ItemWriter<T> write,
        Func<T, UnknownFields, T?>? restrict = null)
        where T : notnull
    {
        var reader = new MsgPackReader(record);
        if (read(ref reader) is not { } value || reader.Failed) return record;
        var unknown = UnknownFields.Find(record, Encode(_scratch, value, write));
        if (unknown.Any) _report.AddFields(kind, unknown.AllNames);
        if ((restrict is null ? value : restrict(value, unknown)) is not { } retained) return default;
        if (!unknown.Any && !IsLowering && EqualityComparer<T>.Default.Equals(retained, value)) return Keep(record, value);
        ReadOnlySpan<byte> encoded = Encode(_scratch, retained, write);
        if (_scratch.Required.Level <= level) return Keep(encoded, retained);
        _newer.Skip($"skipped {{count}} {kind} that need state level {_scratch.Required.Level}");
        return default;
    }

    /// <summary>Adds the level of the value that was encoded last, and returns its record.</summary>
    private ReadOnlySpan<byte> Keep(ReadOnlySpan<byte> record, object value)
    {
        Level = value is IConfigEntry entry && ConfigEntryKinds.GetDeclaration(entry.EntryKind).IsDerived
            ? Level.Add(_scratch.Highest, required: default, isReplicated: false)
            : Level.Add(_scratch.Described, _scratch.Required, value is AclToken or AclRole or AclPolicy or IConfigEntry);
        observer?.Invoke(value);
        return record;
    }

    private ReadOnlySpan<byte> ConvertRegistration(ReadOnlySpan<byte> record)
    {
        _isSavedByConsul = _isSavedByConsul || NewerRecords.IsRegistrationOfConsul(record);
        return Convert(record, "registrations", RegisterRequestCodec.Read, RegisterRequestCodec.Write, Restrict);
    }

    private ReadOnlySpan<byte> ConvertMetadata(ReadOnlySpan<byte> record)
    {
        var reader = new MsgPackReader(record);
        string key = SystemMetadataEntryCodec.Read(ref reader).Key.ToLowerInvariant();
        // After a move back, Consul retains these entries without using them. They would make its snapshots count as our own backups.
        if (!reader.Failed && _isSavedByConsul && key is SystemMetadataEntry.ClusterId or SystemMetadataEntry.PeeringsPausedThrough)
            return default;
        if (!reader.Failed && key is SystemMetadataEntry.VirtualIps or SystemMetadataEntry.GatewayVirtualIps)
        {
            // Consul sets these switches in every cluster. They can be dropped, because the leader sets them again at the first need.
            if (IsLevelZero) return default;
            Level = Level.Add(ServiceVirtualIp.Feature, required: default, isReplicated: false);
        }

        return Convert(record, "system metadata", SystemMetadataEntryCodec.Read, SystemMetadataEntryCodec.Write);
    }

    /// <summary>Keeps idempotency keys if the level allows it.</summary>
    private ReadOnlySpan<byte> ConvertWriteResult(ReadOnlySpan<byte> record)
    {
        var reader = new MsgPackReader(record);
        WriteResult row = WriteResultCodec.Read(ref reader);
        if (reader.Failed) return record;
        if (level < WriteId.Level)
        {
            _newer.Skip($"skipped {{count}} {WriteId.FeatureName} that need state level {WriteId.Level}");
            return default;
        }

        Level = Level.Add(WriteId.Feature, required: default, isReplicated: false);
        ResultClock = Math.Max(ResultClock, row.Clock);
        return level < WriteId.OwnerLevel && row.HasOwnerFields
            ? Encode(_scratch, row.WithoutOwnerFields(), WriteResultCodec.Write) : record;
    }

    private ReadOnlySpan<byte> ConvertPolicy(ReadOnlySpan<byte> record)
    {
        var reader = new MsgPackReader(record);
        AclPolicy policy = AclPolicyCodec.Read(ref reader);
        if (reader.Failed || policy.RequiredFeature is not { } feature || feature.Level <= level)
            return Convert(record, "policies", AclPolicyCodec.Read, AclPolicyCodec.Write);
        _report.AddChange($"policy {GoText.Quote(policy.Name)}", "now denies operator access", [feature.Name]);
        return Encode(_scratch, PolicyDowngrade.DenyOperator(policy), AclPolicyCodec.Write);
    }

    /// <summary>Without the record of its refresh, a key still gets its full TTL, because it has no deadline.</summary>
    private KvDeadline? Lower(KvDeadline row) => row.RefreshIndex > 0 && level < KvRefreshRequest.Feature.Level ? null : row;

    private KvHistoryRule Lower(KvHistoryRule rule) => level < KvHistoryRule.OldestTimeLevel ? rule with { OldestTime = null } : rule;

    private ServiceVirtualIp? SkipImported(ServiceVirtualIp row)
    {
        if (row.Service.Peer.Length == 0 || level >= ClusterPeering.Level) return row;
        _newer.Skip("skipped {count} virtual IPs of services imported from peers");
        return null;
    }

    private AclToken Restrict(AclToken token, UnknownFields unknown)
    {
        if (!LosesTemplates($"token {token.AccessorId}", unknown)) return token;
        token = token with { TemplatedPolicies = null };
        return token with { Hash = AclHash.Compute(token) };
    }

    private AclRole Restrict(AclRole role, UnknownFields unknown)
    {
        if (!LosesTemplates($"role {GoText.Quote(role.Name)}", unknown)) return role;
        role = role with { TemplatedPolicies = null };
        return role with { Hash = AclHash.Compute(role) };
    }

    /// <summary>An unknown field inside a templated policy may narrow what it grants.</summary>
    private bool LosesTemplates(string owner, UnknownFields unknown)
    {
        const string Field = "TemplatedPolicies";
        string[] fields = [.. unknown.Names.Where(static name => name == Field), .. unknown[Field].AllNames];
        if (fields.Length > 0) _report.AddChange(owner, "lost the permissions of its templated policies", fields);
        return fields.Length > 0;
    }

    private ReadOnlySpan<byte> ConvertConfigEntry(ReadOnlySpan<byte> record)
    {
        var reader = new MsgPackReader(record);
        if (ConfigEntryRequestCodec.Read(ref reader) is not { } request) return record;
        UnknownFields unknown = UnknownEntryFields.Find(record, Encode(_scratch, request, ConfigEntryRequestCodec.Write));
        if (_scratch.Required.Level > level)
        {
            string name = $"{request.Entry.EntryKind}/{request.Entry.Name}";
            _newer.Skip($"skipped config entry {name}: needs state level {_scratch.Required.Level}");
            return default;
        }

        if (!unknown.Any && !IsLevelZero) return Keep(record, request.Entry);
        unknown = unknown.Except(UnknownEntryFields.GetDerived(request.Entry));
        return new ConfigEntryDowngrade(request.Entry, unknown, _report).Apply() is { } retained
            ? Keep(Encode(_scratch, request with { Entry = retained }, ConfigEntryRequestCodec.Write), retained) : default;
    }

    /// <summary>Without its peer, an imported row would become a local one, and an upstream would connect to a local service.</summary>
    private RegisterRequest? Restrict(RegisterRequest request, UnknownFields unknown)
    {
        if (request.NamesPeer && (level < ClusterPeering.Level || request.PeerName.Length == 0))
        {
            _report.AddChange("registrations", "removed nodes, services and checks that were imported from peers", ["PeerName"]);
            return null;
        }

        if (request.Service is { Port: 0, Ports: not null }) request = request with { Service = request.Service.WithDefaultPort() };
        if (!unknown.Any && !IsLevelZero) return request;
        if (IsLevelZero) request = Lower(request);
        if (request.Service is not { Proxy.Upstreams: { } upstreams } service) return request;
        var retained = new List<ProxyUpstream>();
        for (int i = 0; i < upstreams.Count; i++)
        {
            string[] remote = [.. unknown["Service"]["Proxy"]["Upstreams"][i].Names.Intersect(["DestinationPeer", "DestinationPartition"])];
            if (remote.Length == 0)
            {
                retained.Add(upstreams[i]);
                continue;
            }

            string change = $"removed upstream {GoText.Quote(upstreams[i].DestinationName)}, which is not a local service";
            _report.AddChange($"service {GoText.Quote(service.Service)}", change, remote);
        }

        return request with { Service = service with { Proxy = service.Proxy with { Upstreams = retained } } };
    }

    /// <summary>Removes what the servers of level 0 would not keep up to date.</summary>
    private RegisterRequest Lower(RegisterRequest request)
    {
        if (request.Service is { } service) request = request with { Service = VirtualIpTags.Remove(service) };
        if (request.Check is not { FollowsSession: true } check) return request;
        _report.AddChange($"check {GoText.Quote(check.CheckId)} on {request.Node}", "is now critical", ["SessionName"]);
        check = check with { Status = CheckStatus.Critical, Definition = check.Definition with { SessionName = "" } };
        return request with { Check = check };
    }

    /// <summary>Without an unknown field of its service selector, such as a peer, the query would return other instances.</summary>
    private PreparedQuery? Restrict(PreparedQuery query, UnknownFields unknown)
    {
        if (unknown["Service"].Names is not [_, ..] selectors) return query;
        _report.AddChange($"prepared query {GoText.Quote(query.Name.Length > 0 ? query.Name : query.Id)}", "removed", selectors);
        return null;
    }

    private Intention? Restrict(Intention intention, UnknownFields unknown)
    {
        if (!unknown.Any) return intention;
        bool isRemote = unknown.Names.Intersect(["SourcePeer", "SourcePartition", "DestinationPartition"]).Any();
        _report.AddChange($"legacy intention {intention.Id}", isRemote ? "removed" : "its source is now denied", unknown.AllNames);
        return isRemote ? null : intention with { Action = SourceIntention.Deny, Permissions = null };
    }

    private static ReadOnlySpan<byte> Encode<T>(LevelBuffer output, T value, MsgPackCollections.ItemWriter<T> write)
    {
        output.Reset();
        write(new MsgPackWriter(output), value);
        return output.WrittenSpan;
    }
}
