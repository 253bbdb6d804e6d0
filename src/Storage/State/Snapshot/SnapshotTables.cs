using Consul.Fast.Net.MsgPack;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;
using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Describes a table stored in snapshots and how its rows are encoded.</summary>
/// <param name="Type">The record type.</param>
/// <param name="Noun">The user-facing name of a row, singular and plural.</param>
/// <param name="Name">Returns a row's display name, which is never a secret.</param>
/// <param name="IsSecret">The rows contain secrets or private data.</param>
internal sealed record SnapshotTable<T>(
    CommandType Type, (string One, string Many) Noun, Func<StateTables, ByteMap<T>> Rows, Func<byte[], T, string> Name,
    Action<MsgPackWriter, byte[], T> Write, bool IsSecret = false);

/// <summary>Visits each snapshot table.</summary>
internal interface ISnapshotTableVisitor
{
    void Visit<T>(SnapshotTable<T> table);
}

/// <summary>Every table of a snapshot, declared once for writing, counting and comparing them.</summary>
internal static class SnapshotTables
{
    /// <summary>Visits nodes, services and checks, which share one record type in snapshots.</summary>
    public static void VisitCatalog(ISnapshotTableVisitor visitor)
    {
        visitor.Visit(new SnapshotTable<Node>(
            CommandType.Register, ("node", "nodes"), static t => t.Nodes, static (_, node) => node.Name,
            static (writer, _, node) => NodeCodec.Write(writer, node)));
        visitor.Visit(new SnapshotTable<NodeService>(
            CommandType.Register, ("service", "services"), static t => t.Services,
            static (key, service) => $"{service.Id} on {NodeOf(key)}",
            static (writer, _, service) => NodeServiceCodec.Write(writer, service)));
        visitor.Visit(new SnapshotTable<HealthCheck>(
            CommandType.Register, ("check", "checks"), static t => t.Checks, static (_, check) => $"{check.CheckId} on {check.Node}",
            static (writer, _, check) => HealthCheckCodec.Write(writer, check)));
    }

    /// <summary>Visits all non-catalog tables, in snapshot order.</summary>
    public static void VisitOthers(ISnapshotTableVisitor visitor)
    {
        visitor.Visit(new SnapshotTable<Coordinate>(
            CommandType.CoordinateBatch, ("coordinate", "coordinates"), static t => t.Coordinates, static (_, point) => point.Node,
            static (writer, _, coordinate) => WriteBatch(writer, coordinate)));
        visitor.Visit(new SnapshotTable<Session>(
            CommandType.Session, ("session", "sessions"), static t => t.Sessions, static (_, session) => session.Id,
            static (writer, _, session) => SessionCodec.Write(writer, session)));
        VisitAcl(visitor);
        visitor.Visit(new SnapshotTable<DirEntry>(
            CommandType.Kvs, ("key", "keys"), static t => t.Kv, static (key, _) => Text(key),
            static (writer, _, entry) => DirEntryCodec.Write(writer, entry), IsSecret: true));
        visitor.Visit(new SnapshotTable<long>(
            CommandType.KvExpiry, ("key deadline", "key deadlines"), static t => t.Rare.Of(KvDeadlines.ByKey), static (key, _) => Text(key),
            static (writer, key, deadline) => KvDeadlineCodec.Write(writer, new KvDeadline { Key = key, Nanoseconds = deadline })));
        visitor.Visit(new SnapshotTable<long>(
            CommandType.KvExpiry, ("TTL clock", "TTL clocks"), static t => t.Rare.Of(KvDeadlines.Clock), static (_, _) => "",
            static (writer, _, clock) => KvDeadlineCodec.Write(writer, new KvDeadline { Nanoseconds = clock })));
        visitor.Visit(new SnapshotTable<ulong>(
            CommandType.Tombstone, ("tombstone", "tombstones"), static t => t.Tombstones, static (key, _) => Text(key),
            static (writer, key, index) => DirEntryCodec.Write(writer, new DirEntry { Key = key, ModifyIndex = index })));
        visitor.Visit(new SnapshotTable<PreparedQuery>(
            CommandType.PreparedQuery, ("prepared query", "prepared queries"), static t => t.Rare.Of(QueryCommands.Table),
            static (_, query) => query.Id, static (writer, _, query) => PreparedQueryCodec.Write(writer, query)));
        visitor.Visit(new SnapshotTable<AutopilotConfiguration>(
            CommandType.Autopilot, ("configuration of autopilot", "configurations of autopilot"), static t => OnlyRow(t.Autopilot),
            static (_, _) => "", static (writer, _, autopilot) => AutopilotConfigurationCodec.Write(writer, autopilot)));
        VisitMesh(visitor);
        VisitWriteResults(visitor, WriteResults.KeyedTable, ("idempotency key", "idempotency keys"));
        VisitWriteResults(visitor, WriteResults.AutomaticTable, ("write result", "write results"));
        VisitWriteResults(visitor, WriteResults.RetriedTable, ("result of a retry", "results of retries"));
        VisitKvHistory(visitor);
        visitor.Visit(new SnapshotTable<SystemMetadataEntry>(
            CommandType.SystemMetadata, ("system metadata", "system metadata"), static t => t.Rare.Of(SystemMetadataCommands.Table),
            static (_, entry) => entry.Key, static (writer, _, entry) => SystemMetadataEntryCodec.Write(writer, entry)));
        visitor.Visit(new SnapshotTable<IndexRow>(
            CommandType.Index, ("index", "indexes"), static t => t.Index, static (_, row) => row.Name,
            static (writer, _, row) => WriteIndexRow(writer, row)));
    }

    private static void VisitWriteResults(ISnapshotTableVisitor visitor, GenericTable<WriteResult> table, (string, string) noun) =>
        visitor.Visit(new SnapshotTable<WriteResult>(
            CommandType.WriteResult, noun, t => t.Rare.Of(table), static (key, _) => Convert.ToHexStringLower(key),
            static (writer, _, row) => WriteResultCodec.Write(writer, row), IsSecret: true));

    private static void VisitAcl(ISnapshotTableVisitor visitor)
    {
        visitor.Visit(new SnapshotTable<AclToken>(
            CommandType.AclTokenSet, ("token", "tokens"), static t => t.Rare.Of(AclTables.Tokens), static (_, token) => token.AccessorId,
            static (writer, _, token) => AclTokenCodec.Write(writer, token), IsSecret: true));
        visitor.Visit(new SnapshotTable<AclPolicy>(
            CommandType.AclPolicySet, ("policy", "policies"), static t => t.Rare.Of(AclTables.Policies), static (_, policy) => policy.Name,
            static (writer, _, policy) => AclPolicyCodec.Write(writer, policy)));
        visitor.Visit(new SnapshotTable<AclRole>(
            CommandType.AclRoleSet, ("role", "roles"), static t => t.Rare.Of(AclTables.Roles), static (_, role) => role.Name,
            static (writer, _, role) => AclRoleCodec.Write(writer, role)));
        visitor.Visit(new SnapshotTable<AclBindingRule>(
            CommandType.AclBindingRuleSet, ("binding rule", "binding rules"), static t => t.Rare.Of(AclTables.BindingRules),
            static (_, rule) => rule.Id, static (writer, _, rule) => AclBindingRuleCodec.Write(writer, rule)));
        visitor.Visit(new SnapshotTable<AclAuthMethod>(
            CommandType.AclAuthMethodSet, ("auth method", "auth methods"), static t => t.Rare.Of(AclTables.AuthMethods),
            static (_, method) => method.Name, static (writer, _, method) => AclAuthMethodCodec.Write(writer, method), IsSecret: true));
    }

    private static void VisitKvHistory(ISnapshotTableVisitor visitor)
    {
        visitor.Visit(new SnapshotTable<KvHistoryRule>(
            CommandType.KvHistoryRule, ("KV history rule", "KV history rules"), static t => t.Rare.Of(KvHistoryTables.Rules),
            static (_, rule) => rule.Prefix, static (writer, _, rule) => KvHistoryRuleCodec.Write(writer, rule)));
        visitor.Visit(new SnapshotTable<KvHistoryRecord>(
            CommandType.KvVersion, ("key version", "key versions"), static t => t.Rare.Of(KvHistoryTables.ByIndex),
            static (_, record) => $"{Text(record.Key)} before index {record.Index}",
            static (writer, _, record) => KvHistoryRecordCodec.Write(writer, record), IsSecret: true));
    }

    private static void VisitMesh(ISnapshotTableVisitor visitor)
    {
        visitor.Visit(new SnapshotTable<Intention>(
            CommandType.Intention, ("intention", "intentions"), static t => t.Rare.Of(LegacyIntentions.Table), static (_, row) => row.Id,
            static (writer, _, intention) => IntentionCodec.Write(writer, intention)));
        visitor.Visit(new SnapshotTable<CARoot>(
            CommandType.ConnectCa, ("CA root", "CA roots"), static t => t.Rare.Of(ConnectCaCommands.Roots), static (_, root) => root.Id,
            static (writer, _, root) => CARootCodec.Write(writer, root), IsSecret: true));
        visitor.Visit(new SnapshotTable<CAConsulProviderState>(
            CommandType.ConnectCaProviderState, ("CA provider state", "CA provider states"),
            static t => t.Rare.Of(ConnectCaCommands.ProviderStates), static (_, state) => state.Id,
            static (writer, _, state) => CAConsulProviderStateCodec.Write(writer, state), IsSecret: true));
        visitor.Visit(new SnapshotTable<CAConfiguration>(
            CommandType.ConnectCaConfig, ("CA configuration", "CA configurations"), static t => t.Rare.Of(ConnectCaCommands.Configuration),
            static (_, _) => "", static (writer, _, settings) => CAConfigurationCodec.Write(writer, settings), IsSecret: true));
        visitor.Visit(new SnapshotTable<IConfigEntry>(
            CommandType.ConfigEntry, ("config entry", "config entries"), static t => t.Rare.Of(ConfigEntryWriter.Table),
            static (_, entry) => $"{entry.EntryKind}/{entry.Name}",
            // Stored in the form of a request, with only the entry set.
            static (writer, _, entry) => ConfigEntryRequestCodec.Write(writer, new ConfigEntryRequest { Entry = entry })));
        visitor.Visit(new SnapshotTable<FederationState>(
            CommandType.FederationState, ("federation state", "federation states"), static t => t.Rare.Of(FederationCommands.Table),
            static (_, state) => state.Datacenter, static (writer, _, state) => FederationStateRequestCodec.Write(
                writer, new FederationStateRequest { Op = FederationStateRequest.Upsert, State = state })));
        visitor.Visit(new SnapshotTable<ServiceVirtualIp>(
            CommandType.ServiceVirtualIp, ("virtual IP", "virtual IPs"), static t => t.Rare.Of(VirtualIpPool.Assigned),
            static (_, row) => row.Service.ServiceName.Name, static (writer, _, row) => ServiceVirtualIpCodec.Write(writer, row)));
        visitor.Visit(new SnapshotTable<FreeVirtualIp>(
            CommandType.FreeVirtualIp, ("free virtual IP", "free virtual IPs"), static t => t.Rare.Of(VirtualIpPool.Free),
            static (key, row) => row.IsCounter ? "counter" : Convert.ToHexStringLower(key),
            static (writer, _, row) => FreeVirtualIpCodec.Write(writer, row)));
    }

    private static string Text(byte[] key) => System.Text.Encoding.UTF8.GetString(key);

    /// <summary>Returns the node name that a key starts with.</summary>
    private static string NodeOf(byte[] key) => System.Text.Encoding.UTF8.GetString(key.AsSpan(0, key.AsSpan().IndexOf((byte)0)));

    private static ByteMap<T> OnlyRow<T>(T? row)
        where T : class
    {
        if (row is null) return ByteMap<T>.Empty;
        var edit = new ByteMapEdit<T>(ByteMap<T>.Empty);
        edit.Set([], row);
        return edit.Freeze();
    }

    /// <summary>Writes a coordinate as a batch of one.</summary>
    private static void WriteBatch(MsgPackWriter writer, Coordinate coordinate)
    {
        writer.WriteArrayHeader(1);
        CoordinateCodec.Write(writer, coordinate);
    }

    private static void WriteIndexRow(MsgPackWriter writer, IndexRow row)
    {
        writer.WriteMapHeader(2);
        writer.WriteKey("Key"u8);
        writer.WriteString(row.Name);
        writer.WriteKey("Value"u8);
        writer.WriteUInt64(row.Value);
    }
}
