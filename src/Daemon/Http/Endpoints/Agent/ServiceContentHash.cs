using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Consul.Fast.Daemon.Json;
using Consul.Fast.Daemon.Text;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Http.Endpoints;

/// <summary>
/// The <c>ContentHash</c> of <c>/v1/agent/service/:id</c>. It equals Consul's except for proxies, gateways and named ports:
/// a 64-bit FNV-1 hash over the type and field names of Consul's API structs and the field values.
/// </summary>
internal static class ServiceContentHash
{
    private const ulong FnvOffset = 14695981039346656037;
    private const ulong FnvPrime = 1099511628211;

    /// <summary>A missing struct hashes like the number 0.</summary>
    private static readonly ulong s_missing = HashNumber(0);

    public static string Compute(NodeService service, ApiVersion version)
    {
        ServiceWeights weights = service.Weights ?? ServiceWeights.Default;
        ulong hash = HashStruct(
            "AgentService",
            ("Kind", HashText(service.Kind)),
            ("ID", HashText(service.Id)),
            ("Service", HashText(service.Service)),
            ("Tags", (service.Tags ?? []).Aggregate(0UL, static (list, tag) => HashPair(list, HashText(tag)))),
            ("Meta", HashMap(service.Meta, HashText)),
            ("Port", HashNumber(service.Port)),
            ("Address", HashText(service.Address)),
            ("SocketPath", HashText(service.SocketPath)),
            ("TaggedAddresses", HashMap(service.TaggedAddresses, HashAddress)),
            ("Weights", HashStruct("AgentWeights", ("Passing", HashNumber(weights.Passing)), ("Warning", HashNumber(weights.Warning)))),
            ("EnableTagOverride", HashFlag(service.EnableTagOverride)),
            // These three fields are always empty in an agent's local state, but their names are part of the hash.
            ("CreateIndex", HashNumber(0)),
            ("ModifyIndex", HashNumber(0)),
            ("ContentHash", HashText("")),
            ("Proxy", ServiceKinds.IsProxy(service.Kind) ? HashJson(service) : s_missing),
            ("Connect", service.Connect.Native
                ? HashStruct("AgentServiceConnect", ("Native", HashFlag(true)), ("SidecarService", s_missing)) : s_missing));
        if (version.HashesPeerName) hash ^= HashPair(HashText("PeerName"), HashText(""));
        if (service.Ports is { } ports)
            hash ^= HashPair(HashText("Ports"), ports.Aggregate(0UL, static (list, port) => HashPair(list, HashPort(port))));
        return hash.ToString("x", CultureInfo.InvariantCulture);
    }

    /// <summary>Covers the free-form proxy configuration, whose hash in Consul depends on the Go types that it was decoded to.</summary>
    private static ulong HashJson(NodeService service)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, JsonLayout.Compact)) AgentServiceJson.Write(writer, service, datacenter: "");
        return HashBytes(buffer.WrittenSpan);
    }

    private static ulong HashAddress(ServiceAddress address) =>
        HashStruct("ServiceAddress", ("Address", HashText(address.Address)), ("Port", HashNumber(address.Port)));

    private static ulong HashPort(ServicePort port) =>
        HashStruct("ServicePort", ("Name", HashText(port.Name)), ("Port", HashNumber(port.Port)), ("Default", HashFlag(port.Default)));

    private static ulong HashStruct(string type, params ReadOnlySpan<(string Name, ulong Hash)> fields)
    {
        ulong hash = HashText(type);
        foreach ((string name, ulong value) in fields) hash ^= HashPair(HashText(name), value);
        return hash;
    }

    private static ulong HashMap<T>(SortedMap<T>? map, Func<T, ulong> hashValue)
    {
        ulong hash = 0;
        foreach ((string key, T value) in map ?? SortedMap<T>.Empty) hash ^= HashPair(HashText(key), hashValue(value));
        return hash;
    }

    private static ulong HashPair(ulong first, ulong second)
    {
        Span<byte> bytes = stackalloc byte[2 * sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, first);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[sizeof(ulong)..], second);
        return HashBytes(bytes);
    }

    private static ulong HashNumber(long number)
    {
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        return HashBytes(bytes);
    }

    private static ulong HashFlag(bool flag) => HashBytes([flag ? (byte)1 : (byte)0]);

    private static ulong HashText(string text) => HashBytes(Encoding.UTF8.GetBytes(text));

    private static ulong HashBytes(ReadOnlySpan<byte> bytes)
    {
        ulong hash = FnvOffset;
        foreach (byte value in bytes) hash = (hash * FnvPrime) ^ value;
        return hash;
    }
}
