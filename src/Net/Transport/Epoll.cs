using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Transport;

/// <summary>An epoll instance of Linux that tells when bytes arrive at its sockets, once for each arrival.</summary>
internal sealed partial class Epoll : IDisposable
{
    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const int RemoveOperation = 2;
    private const int Interrupted = 4;
    private const uint Readable = 0x1;
    private const uint Failed = 0x8;
    private const uint HungUp = 0x10;
    private const uint PeerClosed = 0x2000;
    private const uint EdgeTriggered = 1u << 31;

    /// <summary>Where <c>struct epoll_event</c> has the caller's number: it is packed on x64 alone.</summary>
    private static readonly int TagOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventSize = TagOffset + sizeof(ulong);

    private readonly SafeFileHandle _epoll;
    private readonly SafeFileHandle _alarm;
    private readonly byte[] _events;

    /// <param name="eventsMax">Events that one wait brings.</param>
    /// <exception cref="IOException">The process has no descriptors left.</exception>
    public Epoll(int eventsMax)
    {
        // It is held still during each wait: among ordinary objects it would keep the memory around it from being given back.
        _events = GC.AllocateArray<byte>(eventsMax * EventSize, pinned: true);
        _epoll = new SafeFileHandle(Checked(Create(CloseOnExec), "epoll_create1"), ownsHandle: true);
        _alarm = new SafeFileHandle(Checked(CreateEvent(0, CloseOnExec), "eventfd"), ownsHandle: true);
        Add(_alarm, 0);
    }

    /// <param name="tag">Comes back with its events; not 0.</param>
    /// <exception cref="IOException">The system watches no more sockets.</exception>
    public void Add(SafeHandle socket, ulong tag)
    {
        Span<byte> wanted = stackalloc byte[2 * sizeof(ulong)];
        MemoryMarshal.Write(wanted, Readable | PeerClosed | EdgeTriggered);
        MemoryMarshal.Write(wanted[TagOffset..], tag);
        Checked(Control(_epoll, AddOperation, socket, wanted), "epoll_ctl");
    }

    public void Remove(SafeSocketHandle socket)
    {
        try
        {
            Checked(Control(_epoll, RemoveOperation, socket, default), "epoll_ctl");
        }
        catch (ObjectDisposedException)
        {
            // Closing either of them has done it.
        }
    }

    /// <summary>Blocks until there are events, and gives their number. One thread at a time.</summary>
    /// <param name="timeoutMs">-1 for no timeout.</param>
    public int Wait(int timeoutMs)
    {
        int count = WaitForEvents(_epoll, _events, _events.Length / EventSize, timeoutMs);
        return count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Checked(count, "epoll_wait");
    }

    /// <summary>An event of the last wait. <c>HasEnded</c>: nothing will come behind what has arrived.</summary>
    public (ulong Tag, bool HasEnded) EventAt(int index)
    {
        ReadOnlySpan<byte> one = _events.AsSpan(index * EventSize, EventSize);
        return (MemoryMarshal.Read<ulong>(one[TagOffset..]), (MemoryMarshal.Read<uint>(one) & (PeerClosed | HungUp | Failed)) != 0);
    }

    /// <summary>Ends a wait with an event whose tag is 0.</summary>
    public void Interrupt() => Checked(WriteEvent(_alarm, 1), "eventfd_write");

    public void Dispose()
    {
        _alarm.Dispose();
        _epoll.Dispose();
    }

    private static int Checked(int result, string call) =>
        result >= 0 ? result : throw new IOException($"{call}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int Create(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(SafeHandle epoll, int operation, SafeHandle socket, ReadOnlySpan<byte> wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait", SetLastError = true)]
    private static partial int WaitForEvents(SafeHandle epoll, Span<byte> events, int eventsMax, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "eventfd", SetLastError = true)]
    internal static partial int CreateEvent(uint count, int flags);

    [LibraryImport("libc", EntryPoint = "eventfd_write", SetLastError = true)]
    private static partial int WriteEvent(SafeHandle alarm, ulong count);
}
