using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Maintains upstream and downstream pairs, derived from proxy registrations and ingress gateway config entries. The rows are not stored in
/// snapshots, but the table's index is.
/// </summary>
internal static class MeshTopology
{
    /// <summary>Pairs by downstream, then upstream.</summary>
    public static readonly DerivedTable<ServicePair> Table = new();

    private const string PreparedQuery = "prepared_query";

    /// <summary>Updates the pairs for a proxy registration.</summary>
    /// <param name="stored">The registration being replaced, if any.</param>
    public static void SetProxy(StateEdit edit, ulong index, string node, NodeService proxy, NodeService? stored)
    {
        if (proxy.Kind != ServiceKinds.ConnectProxy) return;
        string caller = proxy.Proxy.DestinationServiceName;
        string reference = GetReference(node, proxy.Id);
        var called = new HashSet<string>(StringComparer.Ordinal);
        foreach (ProxyUpstream upstream in proxy.Proxy.Upstreams ?? [])
        {
            if (upstream.DestinationType == PreparedQuery || upstream.DestinationPeer.Length > 0) continue;
            ServicePair? known = edit.Get(Table, GetKey(upstream.DestinationName, caller));
            ServicePair pair = known is null
                ? new ServicePair(upstream.DestinationName, caller, [reference], index, index)
                : known with { References = [.. known.References.Union([reference])], ModifyIndex = index };
            Set(edit, index, pair);
            called.Add(upstream.DestinationName);
        }

        foreach (ProxyUpstream upstream in stored?.Proxy.Upstreams ?? [])
        {
            if (upstream.DestinationPeer.Length > 0) continue;
            // As in Consul, remove the pair even if other proxies still reference it.
            if (called.Add(upstream.DestinationName)) RemovePair(edit, index, upstream.DestinationName, caller);
        }
    }

    public static void RemoveProxy(StateEdit edit, ulong index, string node, NodeService proxy)
    {
        if (proxy.Kind != ServiceKinds.ConnectProxy) return;
        string reference = GetReference(node, proxy.Id);
        foreach (ServicePair pair in ForCaller(edit, proxy.Proxy.DestinationServiceName))
        {
            string[] others = [.. pair.References.Where(other => other != reference)];
            if (others.Length == pair.References.Count) continue;
            if (others.Length == 0) RemovePair(edit, index, pair.Called, pair.Caller);
            else edit.Set(Table, GetKey(pair.Called, pair.Caller), pair with { References = others });
        }
    }

    /// <summary>Records an ingress gateway as a downstream of a linked service.</summary>
    public static void SetGateway(StateEdit edit, ulong index, GatewayService service) =>
        Set(edit, index, new ServicePair(service.Service, service.Gateway, [], service.CreateIndex, service.ModifyIndex));

    public static void RemoveCaller(StateEdit edit, ulong index, string caller)
    {
        foreach (ServicePair pair in ForCaller(edit, caller)) edit.Remove(Table, GetKey(pair.Called, pair.Caller));
        edit.RaiseIndex(IndexNames.MeshTopology, index);
    }

    public static void RemovePair(StateEdit edit, ulong index, string called, string caller)
    {
        edit.Remove(Table, GetKey(called, caller));
        edit.RaiseIndex(IndexNames.MeshTopology, index);
    }

    private static void Set(StateEdit edit, ulong index, ServicePair pair)
    {
        edit.Set(Table, GetKey(pair.Called, pair.Caller), pair);
        edit.RaiseIndex(IndexNames.MeshTopology, index);
    }

    private static List<ServicePair> ForCaller(StateEdit edit, string caller)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(caller);
        var pairs = new List<ServicePair>();
        foreach (ByteMapEntry<ServicePair> pair in edit.Rows(Table).WithPrefix(scope.Span)) pairs.Add(pair.Value);
        return pairs;
    }

    private static string GetReference(string node, string serviceId) => $"{node}/{serviceId}".ToLowerInvariant();

    private static byte[] GetKey(string called, string caller)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(caller);
        key.AddLower(called);
        return key.ToArray();
    }
}

/// <summary>An upstream service and one of its downstreams.</summary>
/// <param name="References">The proxies that declare the upstream; empty for a gateway, whose config entry declares it.</param>
internal sealed record ServicePair(string Called, string Caller, IReadOnlyList<string> References, ulong CreateIndex, ulong ModifyIndex);
