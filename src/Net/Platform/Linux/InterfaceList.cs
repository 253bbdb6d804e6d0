using System.Net;
using System.Net.NetworkInformation;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>Lists the host's addresses. .NET's list also reads the DNS settings, and fails without <c>/etc</c>.</summary>
internal static unsafe partial class InterfaceList
{
    private const ushort IPv4 = 2, IPv6 = 10;
    private const uint Up = 0x1, Loopback = 0x8, PointToPoint = 0x10, Running = 0x40, Multicast = 0x1000;

    /// <exception cref="NetworkInformationException">The kernel does not provide the list.</exception>
    public static List<HostAddress> Read()
    {
        if (GetEntries(out Entry* first) != 0) throw new NetworkInformationException(Marshal.GetLastPInvokeError());
        // The entries of the links come first, which orders the interfaces by index.
        OrderedDictionary<string, List<HostAddress>> interfaces = [];
        for (Entry* entry = first; entry is not null; entry = entry->Next)
        {
            // An address may have a label such as "eth0:1". An interface's name has no colon.
            string name = Marshal.PtrToStringUTF8(entry->Name)!.Split(':')[0];
            interfaces.TryAdd(name, []);
            if (entry->Address is not null && *entry->Address is IPv4 or IPv6) interfaces[name].Add(Convert(name, entry));
        }

        FreeEntries(first);
        return [.. interfaces.Values.SelectMany(static addresses => addresses)];
    }

    private static HostAddress Convert(string name, Entry* entry)
    {
        int prefixLength = 0;
        foreach (byte part in GetBytes(entry->Netmask)) prefixLength += BitOperations.PopCount(part);
        return new HostAddress(name, new IPAddress(GetBytes(entry->Address)), prefixLength)
        {
            IsUp = (entry->Flags & (Up | Running)) == (Up | Running),
            IsLoopback = (entry->Flags & Loopback) != 0,
            IsPointToPoint = (entry->Flags & PointToPoint) != 0,
            SupportsMulticast = (entry->Flags & Multicast) != 0,
        };
    }

    /// <param name="address">A <c>sockaddr_in</c> or <c>sockaddr_in6</c>, which starts with its family.</param>
    private static ReadOnlySpan<byte> GetBytes(ushort* address) =>
        address is null ? [] : *address == IPv4 ? new ReadOnlySpan<byte>((byte*)address + 4, 4) : new((byte*)address + 8, 16);

    [LibraryImport("libc", EntryPoint = "getifaddrs", SetLastError = true)]
    private static partial int GetEntries(out Entry* first);

    [LibraryImport("libc", EntryPoint = "freeifaddrs")]
    private static partial void FreeEntries(Entry* first);

    /// <summary>The start of <c>struct ifaddrs</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Entry
    {
        public Entry* Next;
        public nint Name;
        public uint Flags;
        public ushort* Address;
        public ushort* Netmask;
    }
}
