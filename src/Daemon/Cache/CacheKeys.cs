using System.Globalization;
using System.Text;
using Consul.Fast.Daemon.Cache.Core;
using Consul.Fast.Daemon.Rpc;
using Consul.Fast.Daemon.Rpc.Messages;

namespace Consul.Fast.Daemon.Cache;

/// <summary>Builds the cache key for each kind of request.</summary>
internal static class CacheKeys
{
    /// <summary>Builds a key that is shared by all tokens and datacenters.</summary>
    public static CacheKey ForAll(string type, string datacenter, DatacentersRequest request) => new(type, "", "", "", "");

    public static CacheKey ForDatacenter(string type, string datacenter, DcSpecificRequest request) =>
        new(type, datacenter, request.Token, "", Narrowing(request, null));

    /// <summary>Builds a service key. Service names are case-insensitive.</summary>
    public static CacheKey ForService(string type, string datacenter, ServiceSpecificRequest request) =>
        new(type, datacenter, request.Token, request.ServiceName.ToLowerInvariant(), Narrowing(request, null));

    /// <summary>Builds a key for a query in which the case of the service name matters.</summary>
    public static CacheKey ForExactService(string type, string datacenter, ServiceSpecificRequest request) =>
        new(type, datacenter, request.Token, request.ServiceName, Narrowing(request, null));

    public static CacheKey ForServiceKind(string type, string datacenter, ServiceDumpRequest request) =>
        new(type, datacenter, request.Token, request.ServiceKind, request.UseServiceKind ? "k" : "");

    public static CacheKey ForConfigEntry(string type, string datacenter, ConfigEntryQuery request) =>
        new(type, datacenter, request.Token, request.Name, request.Kind);

    public static CacheKey ForState(string type, string datacenter, ChecksInStateRequest request)
    {
        StringBuilder? text = null;
        AddShared(ref text, request);
        return new CacheKey(type, datacenter, request.Token, request.State, text?.ToString() ?? "");
    }

    public static CacheKey ForNode(string type, string datacenter, NodeSpecificRequest request)
    {
        StringBuilder? text = null;
        AddShared(ref text, request);
        return new CacheKey(type, datacenter, request.Token, request.Node.ToLowerInvariant(), text?.ToString() ?? "");
    }

    /// <summary>Builds a prepared query key. It includes the source, which may determine the order of the instances.</summary>
    public static CacheKey ForQuery(string type, string datacenter, PreparedQueryExecuteRequest request)
    {
        StringBuilder? text = null;
        AddShared(ref text, request);
        Add(ref text, 'a', request.Source.Ip);
        Add(ref text, 'l', request.Limit.ToString(CultureInfo.InvariantCulture));
        Add(ref text, 'c', request.Connect ? "1" : "");
        return new CacheKey(type, datacenter, request.Token, request.QueryIdOrName, text!.ToString());
    }

    /// <summary>Builds an intention match key. The order of the names matters, because it is the order of the results.</summary>
    public static CacheKey ForIntentions(string type, string datacenter, IntentionQueryRequest request)
    {
        StringBuilder? text = null;
        foreach (IntentionMatchEntry entry in request.Match?.Entries ?? [])
        {
            Add(ref text, 'm', entry.Namespace, evenEmpty: true);
            Add(ref text, 'v', entry.Name, evenEmpty: true);
        }

        return new CacheKey(type, datacenter, request.Token, request.Match?.Type ?? "", text?.ToString() ?? "");
    }

    public static CacheKey ForChain(string type, string datacenter, DiscoveryChainRequest request)
    {
        StringBuilder? text = null;
        Add(ref text, 'd', request.EvaluateInDatacenter);
        Add(ref text, 'i', request.EvaluateInPartition == PartitionName.None ? "" : "default");
        Add(ref text, 'g', request.OverrideMeshGateway.Mode);
        Add(ref text, 'p', request.OverrideProtocol);
        var timeout = request.OverrideConnectTimeoutNs;
        Add(ref text, 't', timeout == 0 ? "" : timeout.ToString(CultureInfo.InvariantCulture));
        return new CacheKey(type, datacenter, request.Token, request.Name, text?.ToString() ?? "");
    }

    /// <summary>Builds a service config key. The order of the upstreams is ignored.</summary>
    public static CacheKey ForServiceConfig(string type, string datacenter, ServiceConfigRequest request)
    {
        StringBuilder? text = null;
        Add(ref text, 'm', request.Mode);
        Add(ref text, 'g', request.MeshGateway.Mode);
        IEnumerable<string> upstreams = (request.UpstreamIds ?? []).Select(static upstream => upstream.Id);
        foreach (string upstream in upstreams.Order(StringComparer.Ordinal)) Add(ref text, 'u', upstream);
        return new CacheKey(type, datacenter, request.Token, request.Name, text?.ToString() ?? "");
    }

    /// <summary>Returns the part of a response's key that selects a cluster peer, and a subset of a service's instances.</summary>
    public static string GetNarrowing(ServiceSpecificRequest request)
    {
        StringBuilder? text = null;
        Add(ref text, 'p', request.PeerName);
        return Narrowing(request, text);
    }

    private static string Narrowing(DcSpecificRequest request, StringBuilder? text)
    {
        AddShared(ref text, request);
        return text?.ToString() ?? "";
    }

    private static string Narrowing(ServiceSpecificRequest request, StringBuilder? text)
    {
        AddShared(ref text, request);
        Add(ref text, 'a', request.ServiceAddress);
        Add(ref text, 'k', request.ServiceKind);
        Add(ref text, 'c', request.Connect ? "1" : "");
        Add(ref text, 'i', request.Ingress ? "1" : "");
        Add(ref text, 'g', request.MergeCentralConfig ? "1" : "");
        if (request.RequiredTags is not { } tags) return text?.ToString() ?? "";
        // An empty tag list is a different query from no tag list.
        Add(ref text, 'n', tags.Count.ToString(CultureInfo.InvariantCulture));
        foreach (string tag in tags.Order(StringComparer.Ordinal)) Add(ref text, 't', tag, evenEmpty: true);
        return text!.ToString();
    }

    /// <summary>Adds the common query options. The source node is included, because results are cached in their sorted order.</summary>
    private static void AddShared(ref StringBuilder? text, QueryRequest request)
    {
        Add(ref text, 'f', request.Filter);
        Add(ref text, 's', request.Source.Node);
        if (request.NodeMetaFilters is not { } pairs) return;
        foreach ((string key, string value) in pairs)
        {
            Add(ref text, 'm', key, evenEmpty: true);
            Add(ref text, 'v', value, evenEmpty: true);
        }
    }

    /// <summary>Appends a length-prefixed value, so that one value cannot be mistaken for two.</summary>
    private static void Add(ref StringBuilder? text, char name, string value, bool evenEmpty = false)
    {
        if (value.Length == 0 && !evenEmpty) return;
        (text ??= new StringBuilder()).Append(name).Append(value.Length).Append(':').Append(value);
    }
}
