using Consul.Fast.Net.Metrics;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Storage.State;

/// <summary>Records command apply times by type and operation, under Consul's metric names. Used only by the apply loop.</summary>
internal sealed class ApplyTimings(IMetrics metrics)
{
    private readonly IMetricSeries _register = metrics.Series(MetricKind.Sample, "fsm.register");
    private readonly IMetricSeries _deregister = metrics.Series(MetricKind.Sample, "fsm.deregister");
    private readonly IMetricSeries _txn = metrics.Series(MetricKind.Sample, "fsm.txn");
    private readonly IMetricSeries _coordinates = metrics.Series(MetricKind.Sample, "fsm.coordinate.batch-update");
    private readonly IMetricSeries _autopilot = metrics.Series(MetricKind.Sample, "fsm.autopilot");
    private readonly Dictionary<string, IMetricSeries> _kvs = ByOperation(
        metrics, "fsm.kvs", KvsOp.Set, KvsOp.Delete, KvsOp.DeleteCas, KvsOp.DeleteTree, KvsOp.Cas, KvsOp.Lock, KvsOp.Unlock);
    private readonly Dictionary<string, IMetricSeries> _sessions =
        ByOperation(metrics, "fsm.session", SessionRequest.Create, SessionRequest.Destroy);
    private readonly Dictionary<string, IMetricSeries> _tombstones = ByOperation(metrics, "fsm.tombstone", TombstoneRequest.Reap);

    private readonly Dictionary<string, IMetricSeries> _queries = ByOperation(
        metrics, "fsm.prepared-query", PreparedQueryRequest.Create, PreparedQueryRequest.Update, PreparedQueryRequest.Delete);
    private readonly Dictionary<string, IMetricSeries> _legacyAcl = ByOperation(
        metrics, "fsm.acl", LegacyAclRequest.BootstrapInit, LegacyAclRequest.BootstrapNow, LegacyAclRequest.Set, LegacyAclRequest.ForceSet,
        LegacyAclRequest.Delete);
    private readonly Dictionary<CommandType, IMetricSeries> _acl = new()
    {
        [CommandType.AclTokenSet] = Operation(metrics, "fsm.acl.token", "upsert"),
        [CommandType.AclTokenDelete] = Operation(metrics, "fsm.acl.token", "delete"),
        [CommandType.AclBootstrap] = Operation(metrics, "fsm.acl.token", "bootstrap"),
        [CommandType.AclPolicySet] = Operation(metrics, "fsm.acl.policy", "upsert"),
        [CommandType.AclPolicyDelete] = Operation(metrics, "fsm.acl.policy", "delete"),
        [CommandType.AclRoleSet] = Operation(metrics, "fsm.acl.role", "upsert"),
        [CommandType.AclRoleDelete] = Operation(metrics, "fsm.acl.role", "delete"),
        [CommandType.AclBindingRuleSet] = Operation(metrics, "fsm.acl.bindingrule", "upsert"),
        [CommandType.AclBindingRuleDelete] = Operation(metrics, "fsm.acl.bindingrule", "delete"),
        [CommandType.AclAuthMethodSet] = Operation(metrics, "fsm.acl.authmethod", "upsert"),
        [CommandType.AclAuthMethodDelete] = Operation(metrics, "fsm.acl.authmethod", "delete"),
    };

    private readonly Dictionary<string, IMetricSeries> _systemMetadata =
        ByOperation(metrics, "fsm.system_metadata", SystemMetadataRequest.Upsert, SystemMetadataRequest.Delete);
    private readonly Dictionary<string, IMetricSeries> _intentions =
        ByOperation(metrics, "fsm.intention", "create", "update", "delete", "delete-all", "upsert");
    private readonly Dictionary<string, IMetricSeries> _certificateAuthority = ByOperation(
        metrics, "fsm.ca", CARequest.SetConfig, CARequest.SetRoots, CARequest.SetRootsAndConfig, CARequest.SetProviderState,
        CARequest.DeleteProviderState, CARequest.IncrementSerial);
    private readonly Dictionary<string, IMetricSeries> _certificates =
        ByOperation(metrics, "fsm.ca.leaf", CALeafRequest.IncrementIndex);
    private readonly Dictionary<string, Dictionary<string, IMetricSeries>> _configEntries = ConfigEntryKinds.All.ToDictionary(
        static kind => kind,
        kind => ByOperation(metrics, $"fsm.config_entry.{kind}", ConfigEntryRequest.Upsert, ConfigEntryRequest.Delete));

    /// <param name="operation">The operation, for types that have several. Unknown operations are not recorded.</param>
    /// <param name="kind">The config entry kind, for config entry commands.</param>
    public void Record(CommandType type, string operation, string kind, long startTimestamp)
    {
        IMetricSeries? series = type switch
        {
            CommandType.Kvs => _kvs.GetValueOrDefault(operation),
            CommandType.Register => _register,
            CommandType.Deregister => _deregister,
            CommandType.Session => _sessions.GetValueOrDefault(operation),
            CommandType.Txn => _txn,
            CommandType.Tombstone => _tombstones.GetValueOrDefault(operation),
            CommandType.CoordinateBatch => _coordinates,
            CommandType.SystemMetadata => _systemMetadata.GetValueOrDefault(operation),
            CommandType.Intention => _intentions.GetValueOrDefault(operation),
            CommandType.Autopilot => _autopilot,
            CommandType.ConnectCa => _certificateAuthority.GetValueOrDefault(operation),
            CommandType.ConnectCaLeaf => _certificates.GetValueOrDefault(operation),
            CommandType.ConfigEntry => _configEntries.GetValueOrDefault(kind)?.GetValueOrDefault(operation),
            CommandType.PreparedQuery => _queries.GetValueOrDefault(operation),
            CommandType.AclLegacy => _legacyAcl.GetValueOrDefault(operation),
            _ => _acl.GetValueOrDefault(type),
        };
        series?.RecordSince(startTimestamp);
    }

    private static Dictionary<string, IMetricSeries> ByOperation(IMetrics metrics, string name, params ReadOnlySpan<string> operations)
    {
        var all = new Dictionary<string, IMetricSeries>(StringComparer.Ordinal);
        foreach (string operation in operations) all.Add(operation, Operation(metrics, name, operation));
        return all;
    }

    private static IMetricSeries Operation(IMetrics metrics, string name, string operation) =>
        metrics.Series(MetricKind.Sample, name, new MetricLabel("op", operation));
}
