using System.Buffers.Binary;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire.Lzw;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Gossip.Wire.Packets;

/// <summary>
/// Builds datagrams from a single or compound message: compresses it if that saves space, then adds the checksum, encryption and label.
/// Reuses its buffers and does not allocate once warm. Not thread safe; the cipher may be shared within the same thread.
/// </summary>
internal sealed class PacketWriter
{
    private const int ChecksumBytes = 5;
    private const int Headroom = WireLimits.LabelBytesMax + 2 + ChecksumBytes + CompoundHeadMax;
    private const int CompoundHeadMax = 2 + (2 * WireLimits.CompoundPartsMax);
    private const int InitialBytes = 4096;

    private readonly WireSettings _settings;
    private readonly GossipCipher? _cipher;
    private readonly LzwEncoder _lzw = new();
    private readonly WireBuffer _plain = new(InitialBytes);
    private readonly WireBuffer _compressed = new(InitialBytes);
    private readonly WireBuffer _encrypted = new(InitialBytes);
    private readonly int[] _ends = new int[WireLimits.CompoundPartsMax];
    private int _parts;

    /// <param name="cipher">The cipher for the settings' keyring; null if there is no keyring.</param>
    public PacketWriter(WireSettings settings, GossipCipher? cipher)
    {
        settings.Validate();
        _settings = settings;
        _cipher = cipher;
    }

    /// <summary>Messages in the packet so far.</summary>
    public int Parts => _parts;

    /// <summary>Begins a packet, discarding any unfinished one.</summary>
    public void Begin()
    {
        _plain.Reset(Headroom);
        _parts = 0;
    }

    public void Add(in Ping message)
    {
        SwimEncoder.Encode(message, _plain);
        EndPart();
    }

    public void Add(in IndirectPing message)
    {
        SwimEncoder.Encode(message, _plain);
        EndPart();
    }

    public void Add(in AckResp message)
    {
        SwimEncoder.Encode(message, _plain);
        EndPart();
    }

    public void Add(in NackResp message)
    {
        SwimEncoder.Encode(message, _plain);
        EndPart();
    }

    public void Add(in Suspect message)
    {
        SwimEncoder.Encode(message, _plain);
        EndPart();
    }

    public void Add(in Alive message)
    {
        SwimEncoder.Encode(message, _plain);
        EndPart();
    }

    public void Add(in Dead message)
    {
        SwimEncoder.Encode(message, _plain);
        EndPart();
    }

    /// <param name="message">The Serf type byte and body. The user message type byte is prepended.</param>
    public void AddUser(ReadOnlySpan<byte> message)
    {
        Span<byte> span = _plain.GetSpan(message.Length + 1);
        span[0] = (byte)MessageType.User;
        message.CopyTo(span[1..]);
        _plain.Advance(message.Length + 1);
        EndPart();
    }

    /// <summary>Finishes the packet. Returns false if it is empty or too large for a datagram.</summary>
    /// <param name="checksum">Whether to add the checksum header, which the target must support.</param>
    /// <param name="datagram">Valid until the next <see cref="Begin"/>.</param>
    public bool TryEnd(bool checksum, out ReadOnlyMemory<byte> datagram)
    {
        datagram = default;
        if (_parts == 0 || (_parts > 1 && !TryPrependCompoundHead())) return false;
        WireBuffer buffer = _settings.Compress && TryCompress() ? _compressed : _plain;
        if (checksum) PrependChecksum(buffer);
        if (_cipher is { HasKeys: true } && _settings.VerifyOutgoing) buffer = Encrypt(_cipher, buffer);
        if (!_settings.Label.IsEmpty) PrependLabel(buffer);
        datagram = buffer.Memory;
        return datagram.Length <= WireLimits.DatagramBytesMax;
    }

    private void EndPart()
    {
        if (_parts == WireLimits.CompoundPartsMax) throw new InvalidOperationException("more parts than a compound message counts");
        _ends[_parts++] = _plain.Length;
    }

    private bool TryPrependCompoundHead()
    {
        Span<byte> head = _plain.Prepend(2 + (2 * _parts));
        head[0] = (byte)MessageType.Compound;
        head[1] = (byte)_parts;
        int start = 0;
        for (int i = 0; i < _parts; i++)
        {
            int length = _ends[i] - start;
            if (length > ushort.MaxValue) return false;
            BinaryPrimitives.WriteUInt16BigEndian(head[(2 + (2 * i))..], (ushort)length);
            start = _ends[i];
        }

        return true;
    }

    private bool TryCompress()
    {
        int available = _plain.Length - Compression.GetSize(0);
        if (available <= 0) return false;
        _compressed.Reset(Headroom + Compression.HeadBytesMax);
        int written = _lzw.Encode(_plain.Span, _compressed.GetSpan(available)[..available]);
        if (written < 0 || Compression.GetSize(written) >= _plain.Length) return false;
        _compressed.Advance(written);
        Compression.PrependHead(_compressed, written);
        return true;
    }

    private static void PrependChecksum(WireBuffer buffer)
    {
        uint crc = Checksum.Compute(buffer.Span);
        Span<byte> head = buffer.Prepend(ChecksumBytes);
        head[0] = (byte)MessageType.HasCrc;
        BinaryPrimitives.WriteUInt32BigEndian(head[1..], crc);
    }

    private WireBuffer Encrypt(GossipCipher cipher, WireBuffer message)
    {
        _encrypted.Reset(Headroom);
        int size = GossipCipher.GetSize(message.Length, GossipCipher.CurrentVersion);
        cipher.Encrypt(message.Span, _settings.Label.Span, GossipCipher.CurrentVersion, _encrypted.GetSpan(size));
        _encrypted.Advance(size);
        return _encrypted;
    }

    private void PrependLabel(WireBuffer buffer)
    {
        Span<byte> head = buffer.Prepend(_settings.LabelBytes);
        head[0] = (byte)MessageType.HasLabel;
        head[1] = (byte)_settings.Label.Length;
        _settings.Label.Span.CopyTo(head[2..]);
    }
}
