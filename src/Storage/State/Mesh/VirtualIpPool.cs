using System.Buffers.Binary;
using System.Net;
using Consul.Fast.Storage.Commands;
using Consul.Fast.Storage.Tables;

namespace Consul.Fast.Storage.State;

/// <summary>Allocates virtual IPs from 240.0.0.0/4: the lowest released address, or else the next value of a counter.</summary>
/// <remarks>Local and imported services share the pool. Given the edit of a peer's catalog, methods act on that peer's services.</remarks>
internal static class VirtualIpPool
{
    /// <summary>By service name and peer.</summary>
    public static readonly SavedTable<ServiceVirtualIp> Assigned = new(
        CommandType.ServiceVirtualIp, ("virtual IP", "virtual IPs"), ServiceVirtualIpCodec.Write, ServiceVirtualIpCodec.Read, Restore,
        static (_, row) => row.Service.ServiceName.Name + (row.Service.Peer.Length > 0 ? $" of peer {row.Service.Peer}" : ""));

    /// <summary>The counter under <see cref="CounterKey"/>, and the released addresses by offset.</summary>
    public static readonly SavedTable<FreeVirtualIp> Free = new(
        CommandType.FreeVirtualIp, ("free virtual IP", "free virtual IPs"), FreeVirtualIpCodec.Write, FreeVirtualIpCodec.Read, Restore,
        static (key, row) => row.IsCounter ? "counter" : Convert.ToHexStringLower(key));

    private const uint FirstAddress = 0xf000_0000;

    /// <summary>The offset of the last address below the broadcast address.</summary>
    private const uint MaxOffset = 0x0fff_fffe;

    private const string InvalidOffset = "a virtual IP is outside 240.0.0.0/4";

    /// <summary>Sorts after every offset.</summary>
    private static ReadOnlySpan<byte> CounterKey => [0xff];

    /// <summary>
    /// Returns whether services get virtual IPs. The counter decides, not the system metadata: earlier releases restored that metadata from
    /// snapshots of newer Consul versions, and a cluster with such servers must not apply the rules of virtual IPs.
    /// </summary>
    public static bool IsEnabled(StateEdit edit) => edit.Local.Rows(Free).Count > 0;

    public static void Enable(StateEdit edit) => RaiseCounter(edit, 0);

    public static byte[] GetKey(string service, string peer) => [.. RowKey.GetScope(service), .. RowKey.FromName(peer)];

    public static string GetAddress(ServiceVirtualIp row) => new IPAddress(BigEndian(FirstAddress + Decode(row.Offset))).ToString();

    /// <summary>Returns a service's virtual IP, and assigns one if it has none. Returns null if all addresses are taken.</summary>
    public static string? Assign(StateEdit catalog, ulong index, string service)
    {
        StateEdit edit = catalog.Local;
        byte[] key = GetKey(service, catalog.PeerName);
        if (edit.Get(Assigned, key) is { } known) return GetAddress(known);
        ByteMapRange<FreeVirtualIp> free = edit.Rows(Free).WithPrefix([]);
        if (!free.MoveNext()) return null;
        FreeVirtualIp first = free.Current.Value;
        uint offset = Decode(first.Offset) + (first.IsCounter ? 1u : 0u);
        if (offset > MaxOffset) return null;
        if (first.IsCounter) RaiseCounter(edit, offset);
        else edit.Remove(Free, BigEndian(offset));
        var name = new PeeredServiceName(new ServiceName(service), catalog.PeerName);
        var row = new ServiceVirtualIp { Service = name, Offset = Encode(offset), CreateIndex = index };
        Store(edit, index, key, row);
        return GetAddress(row);
    }

    /// <summary>Returns the peers whose service of this name has a virtual IP. The local service has the empty peer name.</summary>
    public static List<string> ListPeers(StateEdit edit, string service)
    {
        var peers = new List<string>();
        foreach (ByteMapEntry<ServiceVirtualIp> entry in edit.Rows(Assigned).WithPrefix(RowKey.GetScope(service)))
            peers.Add(entry.Value.Service.Peer);
        return peers;
    }

    /// <summary>Releases a service's virtual IP, and drops its manual IPs.</summary>
    public static void Release(StateEdit catalog, ulong index, string service) =>
        Release(catalog.Local, index, GetKey(service, catalog.PeerName));

    /// <summary>Releases what is still assigned to a peer's services. Consul leaks such addresses, and its snapshots have them.</summary>
    public static void ReleasePeer(StateEdit edit, ulong index, string peer)
    {
        var keys = new List<byte[]>();
        foreach (ByteMapEntry<ServiceVirtualIp> entry in edit.Rows(Assigned).WithPrefix([]))
        {
            if (entry.Value.Service.Peer.Equals(peer, StringComparison.OrdinalIgnoreCase)) keys.Add(entry.Key.ToArray());
        }

        foreach (byte[] key in keys) Release(edit, index, key);
    }

    /// <summary>Replaces a service's manual IPs, and removes those addresses from all other services.</summary>
    public static ManualVirtualIpsResult SetManual(StateEdit edit, ulong index, string service, IReadOnlyList<string> addresses)
    {
        byte[] key = GetKey(service, peer: "");
        if (edit.Get(Assigned, key) is not { } own) return new(Found: false, null);
        var others = new List<(byte[] Key, ServiceVirtualIp Row)>();
        foreach (ByteMapEntry<ServiceVirtualIp> entry in edit.Rows(Assigned).WithPrefix([]))
        {
            if (!ReferenceEquals(entry.Value, own) && entry.Value.ManualIps?.Intersect(addresses).Any() == true)
                others.Add((entry.Key.ToArray(), entry.Value));
        }

        foreach ((byte[] other, ServiceVirtualIp row) in others)
            Store(edit, index, other, row with { ManualIps = [.. row.ManualIps!.Except(addresses)] });
        Store(edit, index, key, own with { ManualIps = addresses });
        return new(Found: true, others.Count == 0 ? null : [.. others.Select(static other => other.Row.Service)]);
    }

    /// <returns>The error, or null.</returns>
    public static string? Restore(StateEdit edit, ServiceVirtualIp row)
    {
        if (!IsValid(row.Offset)) return InvalidOffset;
        if (row.Service.LegacyName.Length > 0) row = row with { Service = PeeredServiceName.Local(row.Service.LegacyName) };
        Store(edit, row.ModifyIndex, GetKey(row.Service.ServiceName.Name, row.Service.Peer), row);
        RaiseCounter(edit, Decode(row.Offset));
        return null;
    }

    /// <returns>The error, or null.</returns>
    public static string? Restore(StateEdit edit, FreeVirtualIp row)
    {
        if (!IsValid(row.Offset)) return InvalidOffset;
        if (!row.IsCounter) edit.Set(Free, BigEndian(Decode(row.Offset)), row);
        RaiseCounter(edit, Decode(row.Offset));
        return null;
    }

    private static void Release(StateEdit edit, ulong index, byte[] key)
    {
        if (edit.Get(Assigned, key) is not { } row) return;
        edit.Remove(Assigned, key);
        if (edit.Rules.ReusesLastVirtualIp) RemoveReleased(edit);
        edit.Set(Free, BigEndian(Decode(row.Offset)), new FreeVirtualIp(row.Offset, IsCounter: false));
        edit.RaiseIndex(IndexNames.VirtualIps, index);
    }

    private static void RemoveReleased(StateEdit edit)
    {
        foreach (ByteMapEntry<FreeVirtualIp> row in edit.Rows(Free).Freeze().All())
        {
            if (!row.Value.IsCounter) edit.Remove(Free, row.Key.ToArray());
        }
    }

    private static void Store(StateEdit edit, ulong index, byte[] key, ServiceVirtualIp row)
    {
        edit.Set(Assigned, key, row with { ModifyIndex = index });
        edit.RaiseIndex(IndexNames.VirtualIps, index);
    }

    private static void RaiseCounter(StateEdit edit, uint offset)
    {
        if (edit.Get(Free, CounterKey) is not { } counter || Decode(counter.Offset) < offset)
            edit.Set(Free, CounterKey.ToArray(), new FreeVirtualIp(Encode(offset), IsCounter: true));
    }

    private static bool IsValid(byte[]? offset) => offset is { Length: 4 or 16 } && Decode(offset) <= MaxOffset;

    private static uint Decode(ReadOnlySpan<byte> offset) => BinaryPrimitives.ReadUInt32BigEndian(offset[^sizeof(uint)..]);

    /// <summary>Encodes an offset as Consul does, as an IPv4-mapped IPv6 address.</summary>
    private static byte[] Encode(uint offset) => new IPAddress(BigEndian(offset)).MapToIPv6().GetAddressBytes();

    private static byte[] BigEndian(uint value)
    {
        byte[] bytes = new byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32BigEndian(bytes, value);
        return bytes;
    }
}
