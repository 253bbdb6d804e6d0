using System.Net.Sockets;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Datagrams;
using Microsoft.Extensions.Logging;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>A datagram endpoint that batches I/O with Linux's <c>recvmmsg</c> and <c>sendmmsg</c>.</summary>
internal sealed unsafe class BatchedDatagramEndpoint(Socket socket, ILogger logger)
    : SocketDatagramEndpoint(socket, DatagramMode.Batched, logger)
{
    /// <summary>Maximum consecutive retries after interruptions or errors left by earlier datagrams.</summary>
    private const int RetriesMax = 8;

    private readonly SafeSocketHandle _handle = socket.SafeHandle;

    /// <summary>Whether received datagrams report their local destination address.</summary>
    public bool ReportsOrigin { get; init; }

    public override DatagramStatus Send(PeerAddress to, ReadOnlySpan<byte> payload, PeerAddress from = default)
    {
        DatagramStatus status;
        try
        {
            status = SendOne(to, payload, from);
        }
        catch (ObjectDisposedException)
        {
            status = DatagramStatus.Closed;
        }

        CountSend(status, payload.Length);
        return status;
    }

    protected override int ReceiveNow(DatagramBatch batch)
    {
        MessageVector vector = CreateVector(batch);
        vector.PrepareReceive(ReportsOrigin);
        for (int retry = 0; retry < RetriesMax; retry++)
        {
            int count = NativeMessages.Receive(_handle, vector.Messages, batch.Capacity);
            if (count >= 0)
            {
                long truncated = 0;
                ReceivedBytes += vector.TakeReceived(count, ref truncated);
                TruncatedCount += truncated;
                return count;
            }

            int error = Marshal.GetLastPInvokeError();
            if (error == NativeMessages.TryAgain) return 0;
            if (error != NativeMessages.Interrupted) IgnoreError(error);
        }

        return 0;
    }

    protected override int SendNow(DatagramBatch batch, int first)
    {
        MessageVector vector = CreateVector(batch);
        if (first == 0) vector.PrepareSend(IsV6);
        int retries = 0;
        int next = first;
        try
        {
            while (next < batch.Count)
            {
                int sent = NativeMessages.Send(_handle, vector.Messages + next, batch.Count - next);
                if (sent < 0)
                {
                    int error = Marshal.GetLastPInvokeError();
                    if (error == NativeMessages.TryAgain) return next;
                    if (MayRetry(error, ref retries)) continue;
                    batch.SetStatus(next++, NativeMessages.GetStatus(error));
                }

                // sendmmsg stops at the first datagram that fails; retrying that datagram yields its error.
                for (int end = next + Math.Max(sent, 0); next < end; next++) batch.SetStatus(next, DatagramStatus.Sent);
                if (sent >= 0) retries = 0;
            }
        }
        catch (ObjectDisposedException)
        {
            for (; next < batch.Count; next++) batch.SetStatus(next, DatagramStatus.Closed);
        }

        return next;
    }

    private static MessageVector CreateVector(DatagramBatch batch) => (MessageVector)(batch.NativeState ??= new MessageVector(batch));

    private DatagramStatus SendOne(PeerAddress to, ReadOnlySpan<byte> payload, PeerAddress from)
    {
        byte* name = stackalloc byte[PeerAddress.SocketAddressV6Bytes];
        var nameBytes = new Span<byte>(name, PeerAddress.SocketAddressV6Bytes);
        nameBytes.Clear();
        int nameLength = MessageVector.WriteName(to, IsV6, nameBytes);
        byte* control = stackalloc byte[PacketOrigin.BufferBytes];
        int controlLength = PacketOrigin.Write(from, IsV6, new Span<byte>(control, PacketOrigin.BufferBytes));
        int retries = 0;
        fixed (byte* bytes = payload)
        {
            var part = new MessagePart { Start = bytes, Length = (nuint)payload.Length };
            var message = new Message
            {
                Header = new MessageHeader
                {
                    Name = name,
                    NameLength = (uint)nameLength,
                    Parts = &part,
                    PartCount = 1,
                    Control = control,
                    ControlLength = (nuint)controlLength,
                },
            };
            while (NativeMessages.Send(_handle, &message, 1) < 0)
            {
                int error = Marshal.GetLastPInvokeError();
                if (!MayRetry(error, ref retries)) return NativeMessages.GetStatus(error);
            }
        }

        return DatagramStatus.Sent;
    }

    /// <summary>
    /// Returns true if the error is unrelated to this datagram: an interruption, or an error left by an earlier datagram.
    /// </summary>
    private bool MayRetry(int error, ref int retries)
    {
        if (error is not (NativeMessages.Interrupted or NativeMessages.ConnectionRefused) || ++retries > RetriesMax) return false;
        if (error == NativeMessages.ConnectionRefused) IgnoreError(error);
        return true;
    }
}
