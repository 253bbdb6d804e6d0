using System.Collections.Immutable;
using System.Security.Cryptography;

namespace Consul.Fast.Gossip.Wire.Security;

/// <summary>
/// Encrypts and decrypts with the keys of a <see cref="Keyring"/>. The format is version byte, 12-byte nonce, ciphertext, 16-byte tag.
/// Caches one cipher per key and picks up keyring changes automatically; allocates only on such changes.
/// </summary>
/// <remarks>Not thread safe, because the ciphers are stateful. Multiple instances may share a keyring.</remarks>
internal sealed class GossipCipher(Keyring keyring) : IDisposable
{
    /// <summary>The padded encryption version, written only by nodes that speak protocol version 1.</summary>
    public const byte PaddedVersion = 0;

    public const byte CurrentVersion = 1;
    public const int NonceBytes = 12;
    public const int TagBytes = 16;

    /// <summary>Bytes before the ciphertext.</summary>
    public const int HeadBytes = 1 + NonceBytes;

    /// <summary>Bytes that encryption adds to a message in the current version.</summary>
    public const int Overhead = HeadBytes + TagBytes;

    private const int Block = 16;

    /// <summary>Nonces are generated in batches, because getting 12 random bytes from the OS costs as much as getting a thousand.</summary>
    private const int NoncesPerDraw = 64;

    private readonly byte[] _nonces = new byte[NoncesPerDraw * NonceBytes];
    private int _nonceOffset = NoncesPerDraw * NonceBytes;
    private ImmutableArray<GossipKey> _keys = [];
    private AesGcm[] _ciphers = [];

    /// <summary>False if the keyring is empty, so nothing can be encrypted or decrypted.</summary>
    public bool HasKeys => !keyring.IsEmpty;

    /// <summary>Returns the encrypted size of a message.</summary>
    public static int GetSize(int messageBytes, byte version) =>
        Overhead + messageBytes + (version == PaddedVersion ? Block - (messageBytes % Block) : 0);

    /// <summary>Encrypts with the primary key and a random nonce. The keyring must not be empty.</summary>
    /// <param name="output">Must hold <see cref="GetSize"/> bytes and must not overlap the message.</param>
    /// <returns>Bytes written.</returns>
    public int Encrypt(ReadOnlySpan<byte> message, ReadOnlySpan<byte> associated, byte version, Span<byte> output)
    {
        if (_nonceOffset == _nonces.Length)
        {
            RandomNumberGenerator.Fill(_nonces);
            _nonceOffset = 0;
        }

        ReadOnlySpan<byte> nonce = _nonces.AsSpan(_nonceOffset, NonceBytes);
        _nonceOffset += NonceBytes;
        return Encrypt(message, associated, version, nonce, output);
    }

    /// <summary>Encrypts with the primary key and the given nonce, which must never be reused with the same key.</summary>
    public int Encrypt(
        ReadOnlySpan<byte> message, ReadOnlySpan<byte> associated, byte version, ReadOnlySpan<byte> nonce, Span<byte> output)
    {
        Synchronize();
        int size = GetSize(message.Length, version);
        output = output[..size];
        output[0] = version;
        nonce.CopyTo(output[1..]);
        Span<byte> body = output[HeadBytes..^TagBytes];
        Span<byte> tag = output[^TagBytes..];
        if (version != PaddedVersion)
        {
            _ciphers[0].Encrypt(nonce, message, body, tag, associated);
            return size;
        }

        byte padding = (byte)(body.Length - message.Length);
        byte[] padded = GC.AllocateUninitializedArray<byte>(body.Length);
        message.CopyTo(padded);
        padded.AsSpan(message.Length).Fill(padding);
        _ciphers[0].Encrypt(nonce, padded, body, tag, associated);
        return size;
    }

    /// <summary>
    /// Decrypts by trying each key. Returns false if no key works, the version is unknown, the payload is too short or the padding is
    /// invalid. Never throws, so a flood of foreign packets stays cheap.
    /// </summary>
    /// <param name="payload">The version byte through the tag. Used as scratch space, but left unchanged.</param>
    /// <param name="output">Must be at least as long as the ciphertext. Its contents are undefined on failure.</param>
    public bool TryDecrypt(Span<byte> payload, ReadOnlySpan<byte> associated, Span<byte> output, out int length)
    {
        Synchronize();
        length = 0;
        if (payload.IsEmpty || payload[0] > CurrentVersion) return false;
        bool isPadded = payload[0] == PaddedVersion;
        if (payload.Length < (isPadded ? Overhead + Block : Overhead)) return false;
        ReadOnlySpan<byte> nonce = payload[1..HeadBytes];
        Span<byte> body = payload[HeadBytes..^TagBytes];
        Span<byte> tag = payload[^TagBytes..];
        Span<byte> plain = output[..body.Length];
        foreach (AesGcm cipher in _ciphers)
        {
            if (!TryOpen(cipher, nonce, body, tag, associated, plain)) continue;
            length = isPadded ? Unpadded(plain) : plain.Length;
            return length >= 0;
        }

        return false;
    }

    public void Dispose()
    {
        foreach (AesGcm cipher in _ciphers) cipher.Dispose();
        _ciphers = [];
        _keys = [];
    }

    /// <summary>
    /// Decrypts without <c>AesGcm.Decrypt</c>, which throws on a tag mismatch. GCM XORs a key stream, so encrypting the ciphertext yields
    /// the plaintext, and encrypting the plaintext rewrites the same ciphertext and yields the tag to compare.
    /// </summary>
    private static bool TryOpen(
        AesGcm cipher, ReadOnlySpan<byte> nonce, Span<byte> body, ReadOnlySpan<byte> tag, ReadOnlySpan<byte> associated, Span<byte> plain)
    {
        Span<byte> computed = stackalloc byte[TagBytes];
        cipher.Encrypt(nonce, body, plain, computed);
        cipher.Encrypt(nonce, plain, body, computed, associated);
        return CryptographicOperations.FixedTimeEquals(computed, tag);
    }

    /// <summary>Returns the length without padding, or -1 if the padding is invalid.</summary>
    private static int Unpadded(ReadOnlySpan<byte> plain)
    {
        int padding = plain.IsEmpty ? 0 : plain[^1];
        bool valid = padding is >= 1 and <= Block && padding <= plain.Length && !plain[^padding..].ContainsAnyExcept((byte)padding);
        return valid ? plain.Length - padding : -1;
    }

    private void Synchronize()
    {
        ImmutableArray<GossipKey> keys = keyring.Keys;
        if (keys == _keys) return;
        var ciphers = new AesGcm[keys.Length];
        for (int i = 0; i < keys.Length; i++)
        {
            int known = _keys.IndexOf(keys[i]);
            ciphers[i] = known >= 0 ? _ciphers[known] : new AesGcm(keys[i].Bytes.Span, TagBytes);
        }

        foreach (AesGcm old in _ciphers)
        {
            if (!ciphers.Contains(old)) old.Dispose();
        }

        _keys = keys;
        _ciphers = ciphers;
    }
}
