using Consul.Fast.Daemon.Json;
using Consul.Fast.Storage.ConfigEntries;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// Decodes an intention from a request body. The servers set the timestamps, hash and indexes, so the client's values are ignored.
/// </summary>
internal static class IntentionInput
{
    public static Intention Read(JsonFields fields)
    {
        _ = fields.String("Hash");
        _ = fields.String("CreatedAt");
        _ = fields.String("UpdatedAt");
        _ = fields.Int("Precedence");
        _ = fields.String("DefaultAddr");
        _ = fields.Int("DefaultPort");
        _ = fields.UInt64("CreateIndex");
        _ = fields.UInt64("ModifyIndex");
        return new Intention
        {
            Id = fields.String("ID"),
            Description = fields.String("Description"),
            SourceNamespace = fields.String("SourceNS"),
            SourceName = fields.String("SourceName"),
            DestinationNamespace = fields.String("DestinationNS"),
            DestinationName = fields.String("DestinationName"),
            SourceType = fields.Named("structs.IntentionSourceType", "SourceType"),
            Action = fields.Named("structs.IntentionAction", "Action"),
            Permissions = fields.Rows("structs.IntentionPermission", RecordInput.IntentionPermission, "Permissions"),
            Meta = fields.StringMap("Meta"),
        };
    }
}
