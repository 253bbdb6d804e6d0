using System.Buffers.Binary;
using Consul.Fast.Gossip.Core.Messages;
using Consul.Fast.Gossip.Wire.Lzw;
using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Gossip.Wire.Streams;

/// <summary>
/// Builds stream messages: compresses them if enabled, encrypts them and prepends the label. A result is valid until the next call. Reuses
/// its buffers, except after a very large message. Not thread safe; the cipher may be shared within the same thread.
/// </summary>
internal sealed class StreamMessageWriter
{
    private const int EncryptedHeadBytes = 5;
    private const int Headroom = 2 + WireLimits.LabelBytesMax + EncryptedHeadBytes;
    private const int InitialBytes = 4096;

    private readonly WireSettings _settings;
    private readonly GossipCipher? _cipher;
    private readonly LzwEncoder _lzw = new();
    private readonly WireBuffer _plain = new(InitialBytes);
    private readonly WireBuffer _userState = new(InitialBytes);
    private readonly WireBuffer _compressed = new(InitialBytes);
    private readonly WireBuffer _encrypted = new(InitialBytes);

    /// <param name="cipher">The cipher for the settings' keyring; null if there is no keyring.</param>
    public StreamMessageWriter(WireSettings settings, GossipCipher? cipher)
    {
        settings.Validate();
        _settings = settings;
        _cipher = cipher;
    }

    /// <summary>Null if messages are sent unencrypted.</summary>
    private GossipCipher? EncryptingCipher => _cipher is { HasKeys: true } && _settings.VerifyOutgoing ? _cipher : null;

    public ReadOnlyMemory<byte> Write(in Ping message)
    {
        _plain.Reset(Headroom);
        SwimEncoder.Encode(message, _plain);
        return Wrap(isReply: false);
    }

    public ReadOnlyMemory<byte> Write(in AckResp message)
    {
        _plain.Reset(Headroom);
        SwimEncoder.Encode(message, _plain);
        return Wrap(isReply: true);
    }

    public ReadOnlyMemory<byte> Write(in ErrResp message)
    {
        _plain.Reset(Headroom);
        SwimEncoder.Encode(message, _plain);
        return Wrap(isReply: true);
    }

    /// <param name="isReply">True for a reply, which carries no label.</param>
    public ReadOnlyMemory<byte> Write(in PushPullState state, bool isReply)
    {
        Encode(state);
        return Wrap(isReply);
    }

    /// <summary>Returns the content of a push/pull, compressed if enabled, which <see cref="WriteContent"/> can send repeatedly.</summary>
    public byte[] CreateContent(in PushPullState state)
    {
        Encode(state);
        return (_settings.Compress ? Compress() : _plain).Span.ToArray();
    }

    /// <param name="content">A result of <see cref="CreateContent"/>.</param>
    public ReadOnlyMemory<byte> WriteContent(ReadOnlySpan<byte> content, bool isReply)
    {
        if (EncryptingCipher is { } cipher) return AddLabel(Encrypt(cipher, content), isReply);
        _plain.Reset(Headroom);
        content.CopyTo(_plain.GetSpan(content.Length));
        _plain.Advance(content.Length);
        return AddLabel(_plain, isReply);
    }

    /// <param name="message">The Serf type byte and body.</param>
    public ReadOnlyMemory<byte> WriteUser(ReadOnlySpan<byte> message)
    {
        _plain.Reset(Headroom);
        PushPullEncoder.EncodeUser(message, _plain);
        return Wrap(isReply: false);
    }

    private void Encode(in PushPullState state)
    {
        _userState.Reset(0);
        if (state.HasUserState) SerfEncoder.Encode(state.UserState, _userState);
        _plain.Reset(Headroom);
        _plain.Require(PushPullEncoder.GetSizeMax(state.Nodes.Span) + _userState.Length);
        PushPullEncoder.Encode(state, _userState.Span, _plain);
    }

    private ReadOnlyMemory<byte> Wrap(bool isReply)
    {
        WireBuffer buffer = _settings.Compress ? Compress() : _plain;
        return AddLabel(EncryptingCipher is { } cipher ? Encrypt(cipher, buffer.Span) : buffer, isReply);
    }

    private ReadOnlyMemory<byte> AddLabel(WireBuffer buffer, bool isReply)
    {
        if (!isReply && !_settings.Label.IsEmpty)
        {
            Span<byte> head = buffer.Prepend(_settings.LabelBytes);
            head[0] = (byte)MessageType.HasLabel;
            head[1] = (byte)_settings.Label.Length;
            _settings.Label.Span.CopyTo(head[2..]);
        }

        return buffer.Memory;
    }

    private WireBuffer Compress()
    {
        _compressed.Reset(Headroom + Compression.HeadBytesMax);
        // Try a buffer of the input size first. Few messages grow when compressed (by at most half), and large ones never do.
        int written = _lzw.Encode(_plain.Span, _compressed.GetSpan(_plain.Length));
        if (written < 0) written = _lzw.Encode(_plain.Span, _compressed.GetSpan(LzwCode.EncodedBytesMax(_plain.Length)));
        _compressed.Advance(written);
        Compression.PrependHead(_compressed, written);
        return _compressed;
    }

    private WireBuffer Encrypt(GossipCipher cipher, ReadOnlySpan<byte> message)
    {
        _encrypted.Reset(Headroom);
        int size = GossipCipher.GetSize(message.Length, GossipCipher.CurrentVersion);
        Span<byte> associated = stackalloc byte[EncryptedHeadBytes + WireLimits.LabelBytesMax];
        associated[0] = (byte)MessageType.Encrypt;
        BinaryPrimitives.WriteUInt32BigEndian(associated[1..], (uint)size);
        _settings.Label.Span.CopyTo(associated[EncryptedHeadBytes..]);
        associated = associated[..(EncryptedHeadBytes + _settings.Label.Length)];
        cipher.Encrypt(message, associated, GossipCipher.CurrentVersion, _encrypted.GetSpan(size));
        _encrypted.Advance(size);
        associated[..EncryptedHeadBytes].CopyTo(_encrypted.Prepend(EncryptedHeadBytes));
        return _encrypted;
    }
}
