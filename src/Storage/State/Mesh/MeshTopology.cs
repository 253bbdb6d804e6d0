using Consul.Fast.Storage.Records;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>
/// Which services call which, as the registrations of proxies and the entries of ingress gateways tell. Not part of snapshots, but
/// when its index moves is.
/// </summary>
internal static class MeshTopology
{
    /// <summary>By caller, the service called.</summary>
    public static readonly GenericTable<ServicePair> Table = new();

    private const string PreparedQuery = "prepared_query";

    /// <summary>Follows the registration of a proxy.</summary>
    /// <param name="stored">The registration that it replaces.</param>
    public static void SetProxy(StateEdit edit, ulong index, string node, NodeService proxy, NodeService? stored)
    {
        if (proxy.Kind != ServiceKinds.ConnectProxy) return;
        string caller = proxy.Proxy.DestinationServiceName;
        string reference = ReferenceOf(node, proxy.Id);
        var called = new HashSet<string>(StringComparer.Ordinal);
        foreach (ProxyUpstream upstream in proxy.Proxy.Upstreams ?? [])
        {
            if (upstream.DestinationType == PreparedQuery) continue;
            ServicePair? known = edit.Get(Table, KeyOf(upstream.DestinationName, caller));
            ServicePair pair = known is null
                ? new ServicePair(upstream.DestinationName, caller, [reference], index, index)
                : known with { References = [.. known.References.Union([reference])], ModifyIndex = index };
            Set(edit, index, pair);
            called.Add(upstream.DestinationName);
        }

        foreach (ProxyUpstream upstream in stored?.Proxy.Upstreams ?? [])
        {
            // Whatever else refers to the pair, as in the reference.
            if (called.Add(upstream.DestinationName)) RemovePair(edit, index, upstream.DestinationName, caller);
        }
    }

    public static void RemoveProxy(StateEdit edit, ulong index, string node, NodeService proxy)
    {
        if (proxy.Kind != ServiceKinds.ConnectProxy) return;
        string reference = ReferenceOf(node, proxy.Id);
        foreach (ServicePair pair in OfCaller(edit, proxy.Proxy.DestinationServiceName))
        {
            string[] others = [.. pair.References.Where(other => other != reference)];
            if (others.Length == pair.References.Count) continue;
            if (others.Length == 0) RemovePair(edit, index, pair.Called, pair.Caller);
            else edit.Set(Table, KeyOf(pair.Called, pair.Caller), pair with { References = others });
        }
    }

    /// <summary>An ingress gateway calls the services it leads to.</summary>
    public static void SetGateway(StateEdit edit, ulong index, GatewayService service) =>
        Set(edit, index, new ServicePair(service.Service, service.Gateway, [], service.CreateIndex, service.ModifyIndex));

    public static void RemoveCaller(StateEdit edit, ulong index, string caller)
    {
        foreach (ServicePair pair in OfCaller(edit, caller)) edit.Remove(Table, KeyOf(pair.Called, pair.Caller));
        edit.RaiseIndex(IndexNames.MeshTopology, index);
    }

    public static void RemovePair(StateEdit edit, ulong index, string called, string caller)
    {
        edit.Remove(Table, KeyOf(called, caller));
        edit.RaiseIndex(IndexNames.MeshTopology, index);
    }

    private static void Set(StateEdit edit, ulong index, ServicePair pair)
    {
        edit.Set(Table, KeyOf(pair.Called, pair.Caller), pair);
        edit.RaiseIndex(IndexNames.MeshTopology, index);
    }

    private static List<ServicePair> OfCaller(StateEdit edit, string caller)
    {
        var scope = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        scope.AddScope(caller);
        var pairs = new List<ServicePair>();
        foreach (ByteMapEntry<ServicePair> pair in edit.Rows(Table).WithPrefix(scope.Span)) pairs.Add(pair.Value);
        return pairs;
    }

    private static string ReferenceOf(string node, string serviceId) => $"{node}/{serviceId}".ToLowerInvariant();

    private static byte[] KeyOf(string called, string caller)
    {
        var key = new KeyBuilder(stackalloc byte[KeyBuilder.StackSize]);
        key.AddScope(caller);
        key.AddLower(called);
        return key.ToArray();
    }
}

/// <summary>A service and one that calls it.</summary>
/// <param name="References">The proxies with that upstream; none for a gateway, where its entry has it.</param>
internal sealed record ServicePair(string Called, string Caller, IReadOnlyList<string> References, ulong CreateIndex, ulong ModifyIndex);
