using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Decodes the request bodies of <c>catalog/register</c> and <c>catalog/deregister</c>.</summary>
internal static class CatalogInput
{
    private const string UnknownNamespace = "json: unknown field \"Namespace\"";

    public static bool TryReadRegister(ReadOnlyMemory<byte> body, out RegisterRequest request, out string error)
    {
        request = new RegisterRequest();
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        var fields = new JsonFields(root, "structs.RegisterRequest");
        request = new RegisterRequest
        {
            Datacenter = fields.String("Datacenter"),
            Id = fields.Named("types.NodeID", "ID"),
            Node = fields.String("Node"),
            Address = fields.String("Address"),
            TaggedAddresses = fields.StringMap("TaggedAddresses"),
            NodeMeta = fields.StringMap("NodeMeta"),
            Locality = fields.Nested("Locality", RecordInput.Locality, "Locality"),
            PeerName = fields.String("PeerName"),
            Service = fields.Nested("NodeService", RecordInput.NodeService, "Service"),
            Check = fields.Nested("HealthCheck", RecordInput.HealthCheck, "Check"),
            Checks = fields.List("HealthCheck", RecordInput.HealthCheck, "Checks") is { } checks ? [.. checks.OfType<HealthCheck>()] : null,
            SkipNodeUpdate = fields.Bool("SkipNodeUpdate"),
        };
        Ignore(fields);
        error = GetError(fields);
        return error.Length == 0;
    }

    public static bool TryReadDeregister(ReadOnlyMemory<byte> body, out DeregisterRequest request, out string error)
    {
        request = new DeregisterRequest();
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        var fields = new JsonFields(root, "structs.DeregisterRequest");
        request = new DeregisterRequest
        {
            Datacenter = fields.String("Datacenter"),
            Node = fields.String("Node"),
            ServiceId = fields.String("ServiceID"),
            CheckId = fields.Named("types.CheckID", "CheckID"),
            PeerName = fields.String("PeerName"),
        };
        _ = fields.String("Address");
        Ignore(fields);
        error = GetError(fields);
        return error.Length == 0;
    }

    /// <summary>
    /// Returns the decoding error, or an empty string. Adds the Enterprise hint to the error for an unknown <c>Namespace</c> field.
    /// </summary>
    internal static string GetError(JsonFields fields) =>
        fields.Finish() is not { } error ? "" : error == UnknownNamespace ? error + HttpExchange.EnterpriseSuffix : error;

    /// <summary>Accepts and ignores these fields: the token comes from the HTTP request, and the indexes from the Raft log.</summary>
    private static void Ignore(JsonFields fields)
    {
        _ = fields.String("Token");
        _ = fields.UInt64("CreateIndex");
        _ = fields.UInt64("ModifyIndex");
    }
}
