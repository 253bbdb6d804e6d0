using System.Buffers.Binary;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire.Lzw;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Gossip.Wire.Packets;

/// <summary>The result of reading a datagram.</summary>
internal enum PacketStatus : byte
{
    /// <summary>The datagram is valid and its messages can be read.</summary>
    Open,

    /// <summary>The datagram is empty.</summary>
    Empty,

    /// <summary>The label is wrong, missing, unexpected or malformed.</summary>
    WrongLabel,

    /// <summary>No key can decrypt the datagram, and encryption is required.</summary>
    Undecryptable,

    WrongChecksum,
}

/// <summary>Reasons why individual parts of an otherwise accepted datagram were dropped.</summary>
[Flags]
internal enum PacketErrors : byte
{
    None = 0,

    /// <summary>An empty part.</summary>
    EmptyPart = 1,

    /// <summary>A compound message that is shorter than its declared lengths.</summary>
    Truncated = 2,

    /// <summary>A message type that is unknown or not allowed over UDP.</summary>
    WrongType = 4,

    /// <summary>A compressed part that cannot be decompressed.</summary>
    Uncompressible = 8,

    /// <summary>Compressed parts that exceed the decompressed size limit.</summary>
    TooLarge = 16,

    /// <summary>Compound or compressed parts that are nested too deeply.</summary>
    TooDeep = 32,
}

/// <param name="Bytes">The type byte and body. In a user message, the Serf message starts at the second byte.</param>
internal readonly record struct PacketMessage(MessageType Type, ReadOnlyMemory<byte> Bytes);

/// <summary>
/// Unpacks datagrams into individual messages: strips the label, decrypts, verifies the checksum, then unwraps compound and compressed
/// parts. Enforces <see cref="WireLimits"/> for any input, never throws, and does not allocate once warm. Not thread safe.
/// </summary>
internal sealed class PacketReader
{
    private const int ChecksumBytes = 5;
    private readonly WireSettings _settings;
    private readonly GossipCipher? _cipher;
    private readonly LzwDecoder _lzw = new();
    private readonly byte[] _expanded = new byte[WireLimits.DatagramExpandedBytesMax];
    private readonly Frame[] _frames = new Frame[WireLimits.DatagramDepthMax];
    private byte[] _decrypted = new byte[2048];
    private ReadOnlyMemory<byte> _root;
    private bool _hasRoot;
    private int _frameCount;
    private int _expandedBytes;

    /// <param name="cipher">The cipher for the settings' keyring; null if there is no keyring.</param>
    public PacketReader(WireSettings settings, GossipCipher? cipher)
    {
        settings.Validate();
        _settings = settings;
        _cipher = cipher;
    }

    /// <summary>The errors found so far in the current datagram.</summary>
    public PacketErrors Errors { get; private set; }

    /// <summary>Starts reading a datagram, discarding the previous one. The returned messages reference its memory.</summary>
    /// <param name="datagram">Used as scratch space during decryption, but left unchanged.</param>
    public PacketStatus Open(Memory<byte> datagram)
    {
        Errors = PacketErrors.None;
        _frameCount = 0;
        _expandedBytes = 0;
        _hasRoot = false;
        if (datagram.IsEmpty) return PacketStatus.Empty;
        if (!TryRemoveLabel(ref datagram)) return PacketStatus.WrongLabel;
        ReadOnlyMemory<byte> plain = datagram;
        if (_cipher is { HasKeys: true })
        {
            if (TryDecrypt(_cipher, datagram.Span, out ReadOnlyMemory<byte> decrypted)) plain = decrypted;
            else if (_settings.VerifyIncoming) return PacketStatus.Undecryptable;
        }

        if (plain.Length >= ChecksumBytes && plain.Span[0] == (byte)MessageType.HasCrc)
        {
            uint expected = BinaryPrimitives.ReadUInt32BigEndian(plain.Span[1..]);
            plain = plain[ChecksumBytes..];
            if (Checksum.Compute(plain.Span) != expected) return PacketStatus.WrongChecksum;
        }

        _root = plain;
        _hasRoot = true;
        return PacketStatus.Open;
    }

    /// <summary>Reads the next message in datagram order. Returns false if there are no more.</summary>
    public bool TryNext(out PacketMessage message)
    {
        while (TryTake(out ReadOnlyMemory<byte> bytes, out int depth))
        {
            if (!TryExpand(ref bytes, ref depth)) continue;
            MessageType type = (MessageType)bytes.Span[0];
            switch (type)
            {
                case MessageType.Ping:
                case MessageType.IndirectPing:
                case MessageType.AckResp:
                case MessageType.Suspect:
                case MessageType.Alive:
                case MessageType.Dead:
                case MessageType.User:
                case MessageType.NackResp:
                    message = new PacketMessage(type, bytes);
                    return true;
                case MessageType.Compound:
                    Enter(bytes, depth);
                    break;
                default:
                    Errors |= PacketErrors.WrongType;
                    break;
            }
        }

        message = default;
        return false;
    }

    private bool TryRemoveLabel(ref Memory<byte> datagram)
    {
        ReadOnlySpan<byte> span = datagram.Span;
        if (span[0] != (byte)MessageType.HasLabel) return _settings.Label.IsEmpty;
        if (span.Length < 2 || span[1] == 0 || span.Length < 2 + span[1]) return false;
        if (!span.Slice(2, span[1]).SequenceEqual(_settings.Label.Span)) return false;
        datagram = datagram[(2 + span[1])..];
        return true;
    }

    private bool TryDecrypt(GossipCipher cipher, Span<byte> payload, out ReadOnlyMemory<byte> plain)
    {
        if (_decrypted.Length < payload.Length) _decrypted = new byte[Math.Max(payload.Length, WireLimits.DatagramBytesMax)];
        bool decrypted = cipher.TryDecrypt(payload, _settings.Label.Span, _decrypted, out int length);
        plain = _decrypted.AsMemory(0, length);
        return decrypted;
    }

    /// <summary>Returns the datagram itself first, then the parts of the innermost unfinished compound message.</summary>
    private bool TryTake(out ReadOnlyMemory<byte> bytes, out int depth)
    {
        if (_hasRoot)
        {
            _hasRoot = false;
            bytes = _root;
            depth = 0;
            return true;
        }

        for (; _frameCount > 0; _frameCount--)
        {
            ref Frame frame = ref _frames[_frameCount - 1];
            depth = frame.Depth;
            if (frame.TryTake(out bytes)) return true;
            if (frame.IsTruncated) Errors |= PacketErrors.Truncated;
        }

        bytes = default;
        depth = 0;
        return false;
    }

    /// <summary>Decompresses a part repeatedly until it is uncompressed. Returns false if the part is dropped.</summary>
    private bool TryExpand(ref ReadOnlyMemory<byte> bytes, ref int depth)
    {
        while (!bytes.IsEmpty && bytes.Span[0] == (byte)MessageType.Compress)
        {
            if (++depth > WireLimits.DatagramDepthMax) return Drop(PacketErrors.TooDeep);
            if (!Compression.TryRead(bytes, out ReadOnlyMemory<byte> compressed)) return Drop(PacketErrors.Uncompressible);
            LzwStatus status = _lzw.Decode(compressed.Span, _expanded.AsSpan(_expandedBytes), out int written);
            if (status == LzwStatus.TooLarge) return Drop(PacketErrors.TooLarge);
            if (status != LzwStatus.Done) return Drop(PacketErrors.Uncompressible);
            bytes = _expanded.AsMemory(_expandedBytes, written);
            _expandedBytes += written;
        }

        return !bytes.IsEmpty || Drop(PacketErrors.EmptyPart);
    }

    private void Enter(ReadOnlyMemory<byte> compound, int depth)
    {
        if (depth >= WireLimits.DatagramDepthMax || _frameCount == _frames.Length) Errors |= PacketErrors.TooDeep;
        else if (Frame.TryMake(compound, depth + 1, out Frame frame)) _frames[_frameCount++] = frame;
        else Errors |= PacketErrors.Truncated;
    }

    private bool Drop(PacketErrors error)
    {
        Errors |= error;
        return false;
    }

    /// <summary>A partially read compound message.</summary>
    private struct Frame
    {
        private ReadOnlyMemory<byte> _compound;
        private int _parts;
        private int _taken;
        private int _offset;

        public int Depth { get; private init; }

        public bool IsTruncated { get; private set; }

        /// <summary>Creates a frame. Returns false if the length table is truncated.</summary>
        public static bool TryMake(ReadOnlyMemory<byte> compound, int depth, out Frame frame)
        {
            int parts = compound.Length < 2 ? 0 : compound.Span[1];
            int offset = 2 + (2 * parts);
            frame = new Frame { _compound = compound, _parts = parts, _offset = offset, Depth = depth };
            return compound.Length >= offset;
        }

        public bool TryTake(out ReadOnlyMemory<byte> part)
        {
            part = default;
            if (_taken == _parts) return false;
            int length = BinaryPrimitives.ReadUInt16BigEndian(_compound.Span[(2 + (2 * _taken))..]);
            if (length > _compound.Length - _offset)
            {
                _taken = _parts;
                IsTruncated = true;
                return false;
            }

            part = _compound.Slice(_offset, length);
            _offset += length;
            _taken++;
            return true;
        }
    }
}
