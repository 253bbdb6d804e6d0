using System.Runtime.CompilerServices;
using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <summary>Helpers shared by the catalog and health read endpoints.</summary>
internal static class ReadAnswers
{
    /// <summary>Translated lists, keyed by their source list. A given list is always translated by the same rule.</summary>
    private static readonly ConditionalWeakTable<object, object> s_translated = [];

    /// <summary>Parses the common query parameters. Returns false if an error response has been set.</summary>
    public static bool TryPrepare(HttpExchange exchange, QueryRequest request) =>
        !exchange.RefusesNamespace() && exchange.TryParseQueryOptions(request);

    /// <summary>Parses the common query parameters for a read whose path must include a name.</summary>
    /// <param name="missing">The body of the 400 response if the name is empty.</param>
    public static bool TryPrepare(HttpExchange exchange, QueryRequest request, string missing)
    {
        if (!TryPrepare(exchange, request)) return false;
        if (!exchange.ArgumentIsEmpty) return true;
        exchange.Text(StatusCodes.Status400BadRequest, missing);
        return false;
    }

    /// <summary>Parses the <c>tag</c> parameters, all of which an instance must have.</summary>
    public static void ReadTags(HttpExchange exchange, ServiceSpecificRequest request)
    {
        if (exchange.Query.Count == 0 || !exchange.Query.Has("tag")) return;
        IReadOnlyList<string> tags = exchange.Query.GetAll("tag");
        // Every instance is tested for every tag, so a tag that is repeated thousands of times would be expensive.
        request.ServiceTags = tags.Count == 1 ? tags : [.. tags.Distinct(StringComparer.OrdinalIgnoreCase)];
        request.TagFilter = true;
    }

    /// <summary>Parses <c>near</c>, the node by whose distance the results are sorted; <c>_agent</c> is the local node.</summary>
    public static void ReadNear(HttpExchange exchange, QueryRequest request)
    {
        if (exchange.Query.Count == 0 || exchange.Query.Get("near") is not { Length: > 0 } near) return;
        request.Source = new QuerySource(
            request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter,
            Segment: "",
            near == "_agent" ? exchange.Options.NodeName : near,
            Ip: "");
    }

    /// <summary>Sets the metadata headers, even on failure, and the error response if the read failed.</summary>
    /// <returns>True if the read succeeded.</returns>
    public static bool Succeeded<T>(HttpExchange exchange, in RpcResult<T> result)
    {
        if (result.Error is { } error)
        {
            exchange.SetMeta(default, effectiveConsistency: false);
            exchange.Error(error);
            return false;
        }

        exchange.SetMeta(result.Meta, effectiveConsistency: true);
        return true;
    }

    /// <summary>Returns whether a response's addresses must be translated to WAN addresses.</summary>
    /// <param name="datacenter">The datacenter that the result comes from; empty for the local datacenter.</param>
    public static bool IsTranslated(HttpExchange exchange, string datacenter) =>
        exchange.Options.TranslateWanAddresses && datacenter.Length > 0 && datacenter != exchange.Options.Datacenter;

    /// <summary>Returns the rows, with their addresses translated if required.</summary>
    /// <param name="isKept">Whether the list is cached, in which case its translation is cached too.</param>
    public static IReadOnlyList<T> Translate<T>(
        HttpExchange exchange, string datacenter, IReadOnlyList<T> rows, Func<T, T> translate, bool isKept = false)
    {
        if (rows.Count == 0 || !IsTranslated(exchange, datacenter)) return rows;
        return isKept ? (T[])s_translated.GetValue(rows, rows => Translated((IReadOnlyList<T>)rows)) : Translated(rows);

        T[] Translated(IReadOnlyList<T> rows) => [.. rows.Select(translate)];
    }

    /// <summary>Returns whether a result depends on more than the path, so that it is not worth caching.</summary>
    public static bool IsNarrowed(QueryRequest request) =>
        request.Filter.Length > 0 || request.NodeMetaFilters is not null || request.Source.Node.Length > 0;

    /// <summary>
    /// Returns the key under which identical queries share the JSON of an instance list, or null if it is not worth caching. Rows cached by
    /// the agent are the same objects for later requests, however they were filtered.
    /// </summary>
    public static string? KeyOf(ServiceSpecificRequest request)
    {
        if (!request.UseCache)
        {
            if (!(request.Connect || request.Ingress || request.TagFilter || IsNarrowed(request))) return request.ServiceName;
            // Blocking queries are woken together, so only they benefit from sharing here.
            if (request.MinQueryIndex == 0) return null;
        }

        string narrowing = CacheKeys.NarrowingOf(request);
        return narrowing.Length + request.Token.Length + request.Datacenter.Length == 0
            ? request.ServiceName : string.Join('\n', request.ServiceName, request.Datacenter, request.Token, narrowing);
    }

    /// <summary>Returns whether two instances consist of the same row objects.</summary>
    public static bool SameRows(CheckServiceNode left, CheckServiceNode right)
    {
        if (ReferenceEquals(left, right)) return true;
        if (!ReferenceEquals(left.Node, right.Node) || !ReferenceEquals(left.Service, right.Service)) return false;
        if (left.Checks.Count != right.Checks.Count) return false;
        for (int i = 0; i < left.Checks.Count; i++)
        {
            if (!ReferenceEquals(left.Checks[i], right.Checks[i])) return false;
        }

        return true;
    }

    /// <summary>Writes the query metadata as the last properties of a JSON object.</summary>
    public static void WriteMeta(Utf8JsonWriter writer, in QueryMeta meta, string consistencyLevel)
    {
        writer.WriteNumber("Index"u8, meta.Index);
        writer.WriteNumber("LastContact"u8, meta.LastContactNs);
        writer.WriteBoolean("KnownLeader"u8, meta.KnownLeader);
        writer.WriteString("ConsistencyLevel"u8, consistencyLevel);
        writer.WriteBoolean("NotModified"u8, false);
        writer.WriteNumber("Backend"u8, 0);
    }

    public static Action<Utf8JsonWriter, IReadOnlyList<T>> ListWriter<T>(Action<Utf8JsonWriter, T> write) => (writer, list) =>
    {
        writer.WriteStartArray();
        for (int i = 0; i < list.Count; i++) write(writer, list[i]);
        writer.WriteEndArray();
    };
}
