using System.Text.Json;

namespace Consul.Fast.Daemon.Http.Endpoints;

internal static class QueryMetaJson
{
    /// <summary>Writes the query metadata as the last properties of a JSON object.</summary>
    public static void Write(Utf8JsonWriter writer, in QueryMeta meta, string consistencyLevel)
    {
        WriteUnfiltered(writer, meta, consistencyLevel);
        writer.WriteBoolean("ResultsFilteredByACLs"u8, meta.FilteredByAcls);
    }

    /// <summary>Writes only the properties of Consul 1.10, for a result that ACLs never filter.</summary>
    public static void WriteUnfiltered(Utf8JsonWriter writer, in QueryMeta meta, string consistencyLevel)
    {
        writer.WriteNumber("Index"u8, meta.Index);
        writer.WriteNumber("LastContact"u8, meta.LastContactNs);
        writer.WriteBoolean("KnownLeader"u8, meta.KnownLeader);
        writer.WriteString("ConsistencyLevel"u8, consistencyLevel);
        writer.WriteBoolean("NotModified"u8, false);
        writer.WriteNumber("Backend"u8, 0);
    }
}
