using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>An edge-triggered Linux epoll instance that reports when data arrives on its sockets.</summary>
internal sealed partial class Epoll : ISocketEvents
{
    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const int RemoveOperation = 2;
    private const int Interrupted = 4;
    private const uint Readable = 0x1;
    private const uint Writable = 0x4;
    private const uint Failed = 0x8;
    private const uint HungUp = 0x10;
    private const uint PeerClosed = 0x2000;
    private const uint EdgeTriggered = 1u << 31;

    /// <summary>Offset of the user data in <c>struct epoll_event</c>, which is packed only on x64.</summary>
    private static readonly int TagOffset = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 4 : 8;
    private static readonly int EventSize = TagOffset + sizeof(ulong);

    private readonly SafeFileHandle _epoll;
    private readonly SafeFileHandle _alarm;
    private readonly byte[] _events;

    /// <param name="eventsMax">Maximum events per wait.</param>
    /// <exception cref="IOException">The process is out of file descriptors.</exception>
    public Epoll(int eventsMax)
    {
        // Use the pinned heap. The array is pinned during each wait, which on the normal heap would keep the GC from releasing the memory
        // around it.
        _events = GC.AllocateArray<byte>(eventsMax * EventSize, pinned: true);
        _epoll = new SafeFileHandle(Checked(Create(CloseOnExec), "epoll_create1"), ownsHandle: true);
        _alarm = new SafeFileHandle(Checked(CreateEvent(0, CloseOnExec), "eventfd"), ownsHandle: true);
        Add(_alarm, 0, Readable);
    }

    public void Add(Socket socket, ulong tag) => Add(socket.SafeHandle, tag, Readable);

    public void AddDuplex(Socket socket, ulong tag) => Add(socket.SafeHandle, tag, Readable | Writable);

    /// <summary>Does nothing, because every change to readiness is reported.</summary>
    public bool Request(Socket socket, SelectMode direction) => false;

    public void Remove(Socket socket)
    {
        try
        {
            Checked(Control(_epoll, RemoveOperation, socket.SafeHandle, default), "epoll_ctl");
        }
        catch (ObjectDisposedException)
        {
            // Closing the socket or the epoll instance has already removed the registration.
        }
    }

    public int Wait(int timeoutMs)
    {
        int count = WaitForEvents(_epoll, _events, _events.Length / EventSize, timeoutMs);
        return count < 0 && Marshal.GetLastPInvokeError() == Interrupted ? 0 : Checked(count, "epoll_wait");
    }

    public (ulong Tag, bool HasEnded) EventAt(int index)
    {
        ReadOnlySpan<byte> one = _events.AsSpan(index * EventSize, EventSize);
        return (MemoryMarshal.Read<ulong>(one[TagOffset..]), (MemoryMarshal.Read<uint>(one) & (PeerClosed | HungUp | Failed)) != 0);
    }

    public void Interrupt() => Checked(WriteEvent(_alarm, 1), "eventfd_write");

    public void Dispose()
    {
        _alarm.Dispose();
        _epoll.Dispose();
    }

    private void Add(SafeHandle file, ulong tag, uint directions)
    {
        Span<byte> wanted = stackalloc byte[2 * sizeof(ulong)];
        MemoryMarshal.Write(wanted, directions | PeerClosed | EdgeTriggered);
        MemoryMarshal.Write(wanted[TagOffset..], tag);
        Checked(Control(_epoll, AddOperation, file, wanted), "epoll_ctl");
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
