using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>Decodes the request body of <c>coordinate/update</c>.</summary>
internal static class CoordinateInput
{
    public static bool TryRead(ReadOnlyMemory<byte> body, out CoordinateUpdateRequest request, out string error)
    {
        request = new CoordinateUpdateRequest("", "", "", null, "");
        if (!JsonInput.TryParse(body, out JsonElement root, out error)) return false;
        var fields = new JsonFields(root, "structs.CoordinateUpdateRequest");
        request = new CoordinateUpdateRequest(
            fields.String("Datacenter"),
            fields.String("Node"),
            fields.String("Segment"),
            fields.Nested("coordinate.Coordinate", Point, "Coord"),
            fields.String("Token"));
        error = fields.Finish() ?? "";
        return error.Length == 0;
    }

    private static CoordinatePoint Point(JsonFields fields) =>
        new(fields.Doubles("Vec"), fields.Double("Error"), fields.Double("Adjustment"), fields.Double("Height"));
}
