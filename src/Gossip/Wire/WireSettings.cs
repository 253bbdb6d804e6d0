using Consul.Fast.Gossip.Wire.Security;

namespace Consul.Fast.Gossip.Wire;

/// <summary>A pool's encryption, compression and label settings. Immutable except for the keyring's contents.</summary>
internal sealed record WireSettings
{
    /// <summary>If null or empty, encryption is disabled and encrypted messages are rejected.</summary>
    public Keyring? Keyring { get; init; }

    /// <summary>If false, messages that cannot be decrypted are treated as plaintext. Used while rolling out encryption.</summary>
    public bool VerifyIncoming { get; init; } = true;

    /// <summary>If false, outgoing messages are not encrypted. Used while rolling out encryption.</summary>
    public bool VerifyOutgoing { get; init; } = true;

    /// <summary>If true, streams are always compressed, and datagrams only if that makes them smaller.</summary>
    public bool Compress { get; init; } = true;

    /// <summary>The label that every message must carry; empty for none. At most <see cref="WireLimits.LabelBytesMax"/> bytes.</summary>
    public ReadOnlyMemory<byte> Label { get; init; }

    /// <summary>True if outgoing messages are currently encrypted.</summary>
    public bool EncryptsOutgoing => VerifyOutgoing && Keyring is { IsEmpty: false };

    /// <summary>Size of the label header.</summary>
    public int LabelBytes => Label.IsEmpty ? 0 : 2 + Label.Length;

    /// <summary>Bytes that the label and encryption add to a datagram. Used to compute the space left for broadcasts.</summary>
    public int PacketOverhead => LabelBytes + (EncryptsOutgoing ? GossipCipher.Overhead : 0);

    public void Validate()
    {
        if (Label.Length > WireLimits.LabelBytesMax) throw new ArgumentException($"label is longer than {WireLimits.LabelBytesMax} bytes");
    }
}
