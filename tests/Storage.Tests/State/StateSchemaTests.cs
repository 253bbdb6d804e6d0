using System.Reflection;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.State;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.Tests.State;

/// <summary>Tests that no command or table is missing from <see cref="StateSchema"/>, and pins what the schema puts on disk.</summary>
public sealed class StateSchemaTests
{
    private static readonly Type[] s_types = typeof(StateSchema).Assembly.GetTypes();

    /// <summary>Only Consul Enterprise has areas. Pending chunks are not a table, so the snapshot code handles them itself.</summary>
    [Fact]
    public void Every_command_type_is_declared_as_a_command_or_a_snapshot_record() => Assert.Equal(
        [CommandType.Area, CommandType.ChunkingState],
        Enum.GetValues<CommandType>().Except(StateSchema.Commands.Select(static command => command.Type)).Except(StateSchema.Records.Keys));

    [Fact]
    public void Every_declared_command_is_listed() => Assert.Empty(FindUnlisted<RaftCommand>(StateSchema.Commands));

    [Fact]
    public void Every_command_request_has_exactly_one_command() => Assert.All(
        s_types.Where(static type => type.IsClass && type.IsAssignableTo(typeof(ICommandRequest))),
        static request => Assert.Single(StateSchema.Commands, command => command.GetType().GenericTypeArguments.Contains(request)));

    [Fact]
    public void Every_saved_table_is_listed() => Assert.Empty(FindUnlisted(StateSchema.AllTables));

    [Fact]
    public void Every_declared_record_is_listed() => Assert.Empty(FindUnlisted(StateSchema.Records.Values));

    [Fact]
    public void Every_rarely_written_table_is_saved_or_derived() => Assert.Equal(
        [typeof(DerivedTable<>), typeof(SavedTable<>)],
        s_types.Where(static type => type.BaseType?.Name == typeof(GenericTable<>).Name).OrderBy(static type => type.Name));

    [Fact]
    public void Every_frequently_written_table_is_either_saved_or_derived()
    {
        // Gives each table its own map, so that a map identifies its table.
        StateTables tables = StateTables.Empty with { };
        string[] others = [nameof(StateTables.Generic), nameof(StateTables.Autopilot), nameof(StateTables.TombstoneKeyBytes)];
        PropertyInfo[] properties = [.. typeof(StateTables).GetProperties().ExceptBy(others, static property => property.Name)];
        foreach (PropertyInfo property in properties.Where(static property => property.PropertyType != typeof(KvTable)))
            property.SetValue(tables, Activator.CreateInstance(property.PropertyType, null, 0));
        SavedTables saved = SavedTables.Collect(tables);

        Assert.Empty(
            from property in properties
            where saved.Maps.Contains(property.GetValue(tables)!) == property.IsDefined(typeof(DerivedAttribute))
            select property.Name);
    }

    [Fact]
    public void Snapshot_order_is_stable() => Assert.Equal(
        [
            "0 nodes", "0 services", "0 checks", "6 coordinates", "3 sessions", "17 tokens", "19 policies", "23 roles", "25 binding rules",
            "27 auth methods", "2 keys", "58 key deadlines", "58 TTL clocks", "58 TTL refreshes", "5 tombstones", "7 prepared queries",
            "9 configurations of autopilot", "12 intentions", "13 CA roots", "14 CA provider states", "15 CA configurations",
            "22 config entries", "30 federation states", "32 virtual IPs", "33 free virtual IPs", "57 idempotency keys", "57 write results",
            "57 results of retries", "59 KV history rules", "60 key versions", "31 system metadata", "16 indexes",
            "35 peerings", "38 trust bundles", "40 peering secrets",
        ],
        SavedTables.Collect(StateTables.Empty).Names);

    [Fact]
    public void Type_bytes_of_requests_are_stable() => Assert.Equal(
        [
            "0 RegisterRequest", "1 DeregisterRequest", "2 KvsRequest", "3 SessionRequest", "4 LegacyAclRequest", "5 TombstoneRequest",
            "134 CoordinateBatch", "7 PreparedQueryRequest", "8 TxnRequest", "9 AutopilotRequest", "11 AclBootstrapRequest",
            "12 IntentionRequest", "13 CARequest", "17 AclTokenSetRequest", "18 AclTokenDeleteRequest", "19 AclPolicySetRequest",
            "20 AclPolicyDeleteRequest", "149 CALeafRequest", "22 ConfigEntryRequest", "23 AclRoleSetRequest", "24 AclRoleDeleteRequest",
            "25 AclBindingRuleSetRequest", "26 AclBindingRuleDeleteRequest", "27 AclAuthMethodSetRequest", "28 AclAuthMethodDeleteRequest",
            "30 FederationStateRequest", "31 SystemMetadataRequest", "35 PeeringWriteRequest", "36 PeeringDeleteRequest",
            "37 PeeringTerminateRequest", "38 TrustBundleWriteRequest", "39 TrustBundleDeleteRequest", "40 PeeringSecretsRequest",
            "43 ServiceVirtualIp", "58 KvExpiryRequest", "61 KvRefreshRequest",
            "62 KvHistoryRequest", "191 NoOpRequest",
        ],
        from command in StateSchema.Commands
        from request in command.GetType().GenericTypeArguments
        orderby command.Type
        select $"{(int)command.Type + (command.IsSkippable ? CommandCodec.IgnoreUnknown : 0)} {request.Name}");

    /// <summary>Returns the names of the static fields that hold a declaration which is not in the list.</summary>
    private static IEnumerable<string> FindUnlisted<T>(IEnumerable<T> listed) =>
        from type in s_types
        where !type.ContainsGenericParameters
        from field in type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
        where !field.FieldType.IsValueType && field.GetValue(null) is T declaration && !listed.Contains(declaration)
        select $"{type.Name}.{field.Name}";

    private sealed class SavedTables(StateTables tables) : ISnapshotTableVisitor
    {
        public List<object> Maps { get; } = [];

        public List<string> Names { get; } = [];

        public static SavedTables Collect(StateTables tables)
        {
            var saved = new SavedTables(tables);
            foreach (ISnapshotTable table in StateSchema.AllTables) table.Accept(saved);
            return saved;
        }

        public void Visit<T>(SnapshotTable<T> table)
        {
            Maps.Add(table.Rows(tables));
            Names.Add($"{(int)table.Record.Type} {table.Noun.Many}");
        }
    }
}
