using System.Runtime.CompilerServices;
using System.Text.Json;
using Consul.Fast.Daemon.Cache;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;
using Consul.Fast.Storage.Records;
using Microsoft.AspNetCore.Http;

namespace Consul.Fast.Daemon.Http;

/// <summary>What the reads of the catalog and of health have in common.</summary>
internal static class ReadAnswers
{
    /// <summary>By the list they were translated from; each list is always translated by the same rule.</summary>
    private static readonly ConditionalWeakTable<object, object> s_translated = [];

    /// <summary>Reads the shared parameters. False when the answer is set.</summary>
    public static bool TryPrepare(HttpExchange exchange, QueryRequest request) =>
        !exchange.RefusesNamespace() && exchange.TryParseQueryOptions(request);

    /// <summary>The same for a read whose path must name something.</summary>
    /// <param name="missing">Text of the 400 answer to an empty name.</param>
    public static bool TryPrepare(HttpExchange exchange, QueryRequest request, string missing)
    {
        if (!TryPrepare(exchange, request)) return false;
        if (!exchange.ArgumentIsEmpty) return true;
        exchange.Text(StatusCodes.Status400BadRequest, missing);
        return false;
    }

    /// <summary>Reads the tags that must all be present.</summary>
    public static void ReadTags(HttpExchange exchange, ServiceSpecificRequest request)
    {
        if (exchange.Query.Count == 0 || !exchange.Query.Has("tag")) return;
        IReadOnlyList<string> tags = exchange.Query.GetAll("tag");
        // Every instance is tested for every tag, so a tag that is repeated thousands of times would be expensive.
        request.ServiceTags = tags.Count == 1 ? tags : [.. tags.Distinct(StringComparer.OrdinalIgnoreCase)];
        request.TagFilter = true;
    }

    /// <summary>Reads from where the rows are to be sorted by distance; <c>_agent</c> is this agent's own node.</summary>
    public static void ReadNear(HttpExchange exchange, QueryRequest request)
    {
        if (exchange.Query.Count == 0 || exchange.Query.Get("near") is not { Length: > 0 } near) return;
        request.Source = new QuerySource(
            request.Datacenter.Length == 0 ? exchange.Options.Datacenter : request.Datacenter,
            Segment: "",
            near == "_agent" ? exchange.Options.NodeName : near,
            Ip: "");
    }

    /// <summary>
    /// Sets the metadata headers, on failure as well, and the error answer if there is one.
    /// </summary>
    /// <returns>True when there is a value to answer.</returns>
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

    /// <summary>Whether the addresses in an answer are to be those for callers from outside their datacenter.</summary>
    /// <param name="datacenter">Where the answer is from; empty for the agent's own.</param>
    public static bool IsTranslated(HttpExchange exchange, string datacenter) =>
        exchange.Options.TranslateWanAddresses && datacenter.Length > 0 && datacenter != exchange.Options.Datacenter;

    /// <summary>The rows with the addresses that the caller can use.</summary>
    /// <param name="isKept">The next request gets the same list, and is to get the same translated one.</param>
    public static IReadOnlyList<T> Translate<T>(
        HttpExchange exchange, string datacenter, IReadOnlyList<T> rows, Func<T, T> translate, bool isKept = false)
    {
        if (rows.Count == 0 || !IsTranslated(exchange, datacenter)) return rows;
        return isKept ? (T[])s_translated.GetValue(rows, rows => Translated((IReadOnlyList<T>)rows)) : Translated(rows);

        T[] Translated(IReadOnlyList<T> rows) => [.. rows.Select(translate)];
    }

    /// <summary>Whether an answer depends on more than its path, so that it is not worth keeping.</summary>
    public static bool IsNarrowed(QueryRequest request) =>
        request.Filter.Length > 0 || request.NodeMetaFilters is not null || request.Source.Node.Length > 0;

    /// <summary>
    /// What a list of instances was asked for by, so that those who ask the same share its text; null when it is not worth keeping.
    /// Rows that the agent keeps are the same objects for each next request, however they were picked.
    /// </summary>
    public static string? KeyOf(ServiceSpecificRequest request)
    {
        if (!request.UseCache)
        {
            if (!(request.Connect || request.Ingress || request.TagFilter || IsNarrowed(request))) return request.ServiceName;
            // Those who wait are woken together.
            if (request.MinQueryIndex == 0) return null;
        }

        string narrowing = CacheKeys.NarrowingOf(request);
        return narrowing.Length + request.Token.Length + request.Datacenter.Length == 0
            ? request.ServiceName : string.Join('\n', request.ServiceName, request.Datacenter, request.Token, narrowing);
    }

    /// <summary>Whether two instances consist of the same rows.</summary>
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

    /// <summary>Writes the metadata as the last members of an object.</summary>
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
