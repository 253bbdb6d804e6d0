using System.Net.Sockets;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>A part of a message: <c>struct iovec</c>.</summary>
internal unsafe struct MessagePart
{
    public byte* Start;
    public nuint Length;
}

/// <summary>A message's address and parts: <c>struct msghdr</c>.</summary>
internal unsafe struct MessageHeader
{
    public byte* Name;
    public uint NameLength;
    public MessagePart* Parts;
    public nuint PartCount;
    public void* Control;
    public nuint ControlLength;
    public int Flags;
}

/// <summary>An element of a batched call: <c>struct mmsghdr</c>.</summary>
internal struct Message
{
    public MessageHeader Header;
    public uint Length;
}

/// <summary>
/// Non-blocking wrappers for Linux's <c>recvmmsg</c> and <c>sendmmsg</c>. On failure they return -1, and the error is available from
/// <see cref="Marshal.GetLastPInvokeError"/>.
/// </summary>
internal static unsafe partial class NativeMessages
{
    public const int TryAgain = 11;
    public const int Interrupted = 4;
    public const int MessageTooLong = 90;
    public const int FamilyNotSupported = 97;
    public const int NetworkDown = 100;
    public const int NetworkUnreachable = 101;
    public const int ConnectionRefused = 111;
    public const int HostUnreachable = 113;
    public const int BadDescriptor = 9;

    /// <summary><c>MSG_TRUNC</c>: the received message was truncated.</summary>
    public const int Truncated = 0x20;

    public const ushort FamilyV4 = 2;
    public const ushort FamilyV6 = 10;

    private const int DontWait = 0x40;
    private const int NoSignal = 0x4000;

    /// <summary>Probes both system calls with zero messages, which has no side effects.</summary>
    /// <returns>The reason the calls are unavailable, or null if they work.</returns>
    public static string? GetUnavailableReason(SafeSocketHandle socket)
    {
        try
        {
            bool works = Receive(socket, null, 0) == 0 && Send(socket, null, 0) == 0;
            return works ? null : Marshal.GetPInvokeErrorMessage(Marshal.GetLastPInvokeError());
        }
        catch (Exception e) when (e is EntryPointNotFoundException or DllNotFoundException)
        {
            return e.Message;
        }
    }

    public static int Receive(SafeSocketHandle socket, Message* messages, int count) =>
        ReceiveMessages(socket, messages, (uint)count, DontWait, null);

    public static int Send(SafeSocketHandle socket, Message* messages, int count) =>
        SendMessages(socket, messages, (uint)count, DontWait | NoSignal);

    public static DatagramStatus GetStatus(int error) => error switch
    {
        TryAgain => DatagramStatus.WouldBlock,
        MessageTooLong => DatagramStatus.TooLong,
        FamilyNotSupported or NetworkDown or NetworkUnreachable or HostUnreachable => DatagramStatus.Unreachable,
        BadDescriptor => DatagramStatus.Closed,
        _ => DatagramStatus.Failed,
    };

    [LibraryImport("libc", EntryPoint = "recvmmsg", SetLastError = true)]
    private static partial int ReceiveMessages(SafeSocketHandle socket, Message* messages, uint count, int flags, void* timeout);

    [LibraryImport("libc", EntryPoint = "sendmmsg", SetLastError = true)]
    private static partial int SendMessages(SafeSocketHandle socket, Message* messages, uint count, int flags);
}
