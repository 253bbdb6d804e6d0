using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Consul.Fast.Net.Datagrams;

namespace Consul.Fast.Net.Platform.Linux;

/// <summary>
/// The native message headers for a batch's slots, built once in pinned memory. A receive resets only the fields that the kernel changed.
/// </summary>
internal sealed unsafe class MessageVector
{
    /// <summary>Maximum socket address size, rounded up for alignment.</summary>
    private const int NameStride = 32;

    private readonly DatagramBatch _batch;
    private readonly Message[] _messages;
    private readonly MessagePart[] _parts;
    private readonly byte[] _names;

    /// <summary>Control message buffers for <see cref="PacketOrigin"/>; allocated on first use.</summary>
    private byte[]? _controls;
    private bool _isForReceive;

    public MessageVector(DatagramBatch batch)
    {
        _batch = batch;
        _messages = GC.AllocateArray<Message>(batch.Capacity, pinned: true);
        _parts = GC.AllocateArray<MessagePart>(batch.Capacity, pinned: true);
        _names = GC.AllocateArray<byte>(batch.Capacity * NameStride, pinned: true);
        for (int i = 0; i < batch.Capacity; i++)
        {
            ref MessageHeader header = ref _messages[i].Header;
            header.Name = (byte*)Unsafe.AsPointer(ref _names[i * NameStride]);
            header.Parts = (MessagePart*)Unsafe.AsPointer(ref _parts[i]);
            header.PartCount = 1;
        }
    }

    /// <summary>Pointer to the pinned headers.</summary>
    public Message* Messages => (Message*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_messages));

    /// <param name="reportsOrigin">Whether the kernel reports each datagram's local destination address.</param>
    public void PrepareReceive(bool reportsOrigin)
    {
        if (_isForReceive) return;
        _isForReceive = true;
        if (reportsOrigin) _controls ??= GC.AllocateArray<byte>(_batch.Capacity * PacketOrigin.BufferBytes, pinned: true);
        for (int i = 0; i < _messages.Length; i++)
        {
            _messages[i].Header.NameLength = NameStride;
            _parts[i].Start = _batch.SlotPointer(i);
            _parts[i].Length = (nuint)_batch.SlotBytes;
            SetControl(i, reportsOrigin ? PacketOrigin.BufferBytes : 0);
        }
    }

    public void PrepareSend(bool isV6)
    {
        _isForReceive = false;
        for (int i = 0; i < _batch.Count; i++)
        {
            ref readonly Datagram datagram = ref _batch[i];
            _messages[i].Header.NameLength = (uint)WriteName(datagram.Address, isV6, Name(i));
            _parts[i].Start = _batch.SlotPointer(i);
            _parts[i].Length = (nuint)datagram.Length;
            if (datagram.Local != default) _controls ??= GC.AllocateArray<byte>(_batch.Capacity * PacketOrigin.BufferBytes, pinned: true);
            SetControl(i, _controls is null ? 0 : PacketOrigin.Write(datagram.Local, isV6, Control(i)));
        }
    }

    /// <summary>Copies the kernel's results for the received messages into the batch.</summary>
    /// <returns>The total number of bytes received.</returns>
    public long TakeReceived(int count, ref long truncated)
    {
        long bytes = 0;
        for (int i = 0; i < count; i++)
        {
            ref Message message = ref _messages[i];
            bool isTruncated = (message.Header.Flags & NativeMessages.Truncated) != 0;
            int length = (int)Math.Min(message.Length, (uint)_batch.SlotBytes);
            PeerAddress local = _controls is null ? default : PacketOrigin.Read(Control(i)[..(int)message.Header.ControlLength]);
            _batch.SetReceived(i, ReadName(Name(i), message.Header.NameLength), length, isTruncated, local);
            message.Header.NameLength = NameStride;
            if (_controls is not null) message.Header.ControlLength = PacketOrigin.BufferBytes;
            bytes += length;
            if (isTruncated) truncated++;
        }

        return bytes;
    }

    /// <summary>Writes a socket address.</summary>
    /// <param name="isV6">Whether the socket is IPv6, which requires IPv4 addresses to be mapped.</param>
    /// <returns>The length of the socket address.</returns>
    public static int WriteName(PeerAddress address, bool isV6, Span<byte> name)
    {
        // An IPv6 address on an IPv4 socket is written unchanged, so that the kernel rejects it with the correct error.
        bool asV6 = isV6 || !address.IsIPv4;
        MemoryMarshal.Write(name, asV6 ? NativeMessages.FamilyV6 : NativeMessages.FamilyV4);
        address.WriteSocketAddress(asV6, name);
        return asV6 ? PeerAddress.SocketAddressV6Bytes : PeerAddress.SocketAddressV4Bytes;
    }

    private static PeerAddress ReadName(ReadOnlySpan<byte> name, uint length)
    {
        ushort family = MemoryMarshal.Read<ushort>(name);
        bool isV6 = family == NativeMessages.FamilyV6 && length >= PeerAddress.SocketAddressV6Bytes;
        bool isV4 = family == NativeMessages.FamilyV4 && length >= PeerAddress.SocketAddressV4Bytes;
        return isV6 || isV4 ? PeerAddress.FromSocketAddress(isV6, name) : default;
    }

    private void SetControl(int index, int length)
    {
        ref MessageHeader header = ref _messages[index].Header;
        header.Control = length == 0 ? null : Unsafe.AsPointer(ref Control(index)[0]);
        header.ControlLength = (nuint)length;
    }

    private Span<byte> Control(int index) => _controls.AsSpan(index * PacketOrigin.BufferBytes, PacketOrigin.BufferBytes);

    private Span<byte> Name(int index) => _names.AsSpan(index * NameStride, NameStride);
}
