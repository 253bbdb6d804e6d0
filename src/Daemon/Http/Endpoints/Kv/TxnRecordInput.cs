using System.Text;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Decodes transaction operations from JSON. They use the structs of Consul's API client rather than the catalog registration structs: they
/// accept a namespace, which is ignored, and other names for a check's durations.
/// </summary>
internal static class TxnRecordInput
{
    public static TxnKvOp Kv(JsonFields fields)
    {
        _ = fields.String("Namespace");
        string verb = fields.String("Verb");
        KvExpiry? expiry = null;
        if (fields.String("TTL") is { Length: > 0 } ttl && KvTtl.Parse(verb, ttl, out expiry) is { } invalid) fields.Fail(invalid, "TTL");
        return new TxnKvOp(
            verb,
            new DirEntry
            {
                Key = Encoding.UTF8.GetBytes(fields.String("Key")),
                Value = fields.Bytes("Value"),
                Flags = fields.UInt64("Flags"),
                Session = fields.String("Session"),
                ModifyIndex = fields.UInt64("Index"),
            }.With(expiry));
    }

    public static TxnNodeOp Node(JsonFields fields) =>
        new(fields.String("Verb"), fields.Nested("Node", RecordInput.Node, "Node") ?? new Node());

    public static TxnServiceOp Service(JsonFields fields) => new(
        fields.String("Verb"), fields.String("Node"), fields.Nested("AgentService", AgentService, "Service") ?? new NodeService());

    public static TxnCheckOp Check(JsonFields fields) =>
        new(fields.String("Verb"), fields.Nested("HealthCheck", HealthCheck, "Check") ?? new HealthCheck());

    private static NodeService AgentService(JsonFields fields)
    {
        _ = fields.String("Namespace");
        _ = fields.String("Datacenter");
        _ = fields.String("ContentHash");
        return RecordInput.NodeService(fields);
    }

    private static HealthCheck HealthCheck(JsonFields fields)
    {
        _ = fields.String("Namespace");
        HealthCheckDefinition definition = fields.Nested("HealthCheckDefinition", Definition, "Definition") ?? HealthCheckDefinition.None;
        return new HealthCheck
        {
            Node = fields.String("Node"),
            CheckId = fields.String("CheckID"),
            Name = fields.String("Name"),
            Status = fields.String("Status"),
            Notes = fields.String("Notes"),
            Output = fields.String("Output"),
            ServiceId = fields.String("ServiceID"),
            ServiceName = fields.String("ServiceName"),
            ServiceTags = fields.Strings("ServiceTags"),
            Type = fields.String("Type"),
            Interval = fields.String("Interval"),
            Timeout = fields.String("Timeout"),
            ExposedPort = fields.Int("ExposedPort"),
            Definition = definition,
            CreateIndex = fields.UInt64("CreateIndex"),
            ModifyIndex = fields.UInt64("ModifyIndex"),
        };
    }

    /// <summary>
    /// Decodes a check definition. Only transactions accept the alternative <c>…Duration</c> field names, which take precedence.
    /// </summary>
    private static HealthCheckDefinition Definition(JsonFields fields)
    {
        HealthCheckDefinition definition = RecordInput.HealthCheckDefinition(fields.StrictDurations());
        return definition with
        {
            IntervalNs = Duration("IntervalDuration", definition.IntervalNs),
            TimeoutNs = Duration("TimeoutDuration", definition.TimeoutNs),
            DeregisterCriticalServiceAfterNs =
                Duration("DeregisterCriticalServiceAfterDuration", definition.DeregisterCriticalServiceAfterNs),
        };

        long Duration(string name, long plain) => fields.Has(name) ? fields.DurationNs(name) : plain;
    }
}
