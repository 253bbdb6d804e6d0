using System.Net.Sockets;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Datagrams;
using Consul.Fast.Net.Transport;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Platform.Linux;

internal sealed partial class LinuxSocketCalls : ISocketCalls
{
    private const int ProtocolTcp = 6;
    private const int TcpInfo = 11;
    private const int NotSentLowWater = 25;

    /// <summary><c>SIOCOUTQ</c>, the written bytes that the peer has not acknowledged.</summary>
    private const nuint OutputQueue = 0x5411;

    public bool IsEdgeTriggered => true;

    public IDescriptorTable Descriptors { get; } = new DescriptorTable();

    public ISocketEvents CreateEvents(int eventsMax) => new Epoll(eventsMax);

    public IDatagramEndpoint CreateEndpoint(Socket socket, DatagramOptions options, ILogger logger)
    {
        if (options.ReportsLocalAddress) PacketOrigin.Enable(socket);
        return options.Mode != DatagramMode.Portable && CanBatch(socket, logger)
            ? new BatchedDatagramEndpoint(socket, logger) { ReportsOrigin = options.ReportsLocalAddress }
            : new PortableDatagramEndpoint(socket, logger);
    }

    /// <summary>Linux reports twice the requested size; the other half is its own overhead.</summary>
    public int GetReceiveBufferSize(Socket socket) => socket.ReceiveBufferSize / 2;

    public void LimitUnsent(Socket socket, int bytes) =>
        socket.SetRawSocketOption(ProtocolTcp, NotSentLowWater, BitConverter.GetBytes(bytes));

    /// <summary>Reads <c>struct tcp_info</c>, which has these fields since Linux 4.6.</summary>
    /// <remarks>Its <c>tcpi_bytes_sent</c> cannot be used, because it also counts every attempt that this host failed to send.</remarks>
    public SendProgress GetSendProgress(Socket socket)
    {
        const int Acknowledged = 120, Unsent = 144;
        Span<byte> info = stackalloc byte[Unsent + sizeof(uint)];
        if (socket.GetRawSocketOption(ProtocolTcp, TcpInfo, info) < info.Length) return default;
        // In this order, an acknowledgment between the calls makes the sum too low. A sum that is too high might never be reached.
        if (Control(socket.SafeHandle, OutputQueue, out int queued) != 0) return default;
        long acknowledged = BitConverter.ToInt64(info[Acknowledged..]);
        return new SendProgress(acknowledged + queued, acknowledged, HasUnsent: BitConverter.ToUInt32(info[Unsent..]) > 0);
    }

    private static bool CanBatch(Socket socket, ILogger logger)
    {
        string? reason = NativeMessages.GetUnavailableReason(socket.SafeHandle);
        if (reason is not null) Log.DatagramBatchingUnavailable(logger, reason);
        return reason is null;
    }

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Control(SafeHandle socket, nuint request, out int value);
}
